// An input that keeps every character. Browsers drop the line breaks that are pasted into an input, and turn the
// carriage returns of a text area into line feeds. So this one grows, and shows a sign for each carriage return.
import {
  useLayoutEffect,
  useRef,
  useState,
  type AriaAttributes,
  type ClipboardEvent,
  type KeyboardEvent,
  type ReactElement,
} from 'react';
import { Button } from '../ui/controls';
import './text-box.css';

const ROWS_MAX = 12;

export interface TextBoxProps extends AriaAttributes {
  id: string;
  value: string;
  placeholder?: string;
  required?: boolean;
  inputMode?: 'decimal';
  /** Whether the text is a secret. */
  isHidden?: boolean;
  /** Whether the text is JSON, in which line breaks mean nothing. */
  isCode?: boolean;
  onValue: (value: string) => void;
}

type Box = HTMLInputElement | HTMLTextAreaElement;

/** The sign for a carriage return: `↵`, unless the text has that itself. */
function signFor(text: string): string {
  let code = 0x21b5;
  while (text.includes(String.fromCharCode(code))) code += 1;
  return String.fromCharCode(code);
}

export function TextBox({ value, isHidden, isCode, onValue, ...rest }: TextBoxProps): ReactElement {
  const element = useRef<Box>(null);
  const caret = useRef<number>(undefined);
  const sign = signFor(value);
  const lines = value.split('\n').length;
  // A password field stays a text area once it was one, and so keeps the focus.
  const [isArea, setArea] = useState(!isHidden);
  if (!isArea && lines > 1) setArea(true);

  /** Replaces the selection. The sign has the length of what it stands for. */
  const insert = (text: string): void => {
    const from = element.current?.selectionStart ?? 0;
    const to = element.current?.selectionEnd ?? 0;
    caret.current = from + text.length;
    onValue(value.slice(0, from) + text + value.slice(to));
  };
  const rescue = (event: { preventDefault: () => void }, text: string): void => {
    if (!text.includes('\r') && !text.includes(sign) && (isArea || !text.includes('\n'))) return;
    event.preventDefault();
    insert(text);
  };
  /** The clipboard gets carriage returns, not their signs. */
  const onCopy = (event: ClipboardEvent<Box>): void => {
    const text = value.slice(event.currentTarget.selectionStart ?? 0, event.currentTarget.selectionEnd ?? 0);
    if (isHidden || !text.includes('\r')) return;
    event.preventDefault();
    event.clipboardData.setData('text/plain', text);
    if (event.type === 'cut') insert('');
  };
  useLayoutEffect(() => {
    const box = element.current;
    if (caret.current !== undefined) {
      box?.focus();
      box?.setSelectionRange(caret.current, caret.current);
      caret.current = undefined;
    }
    // The event of React with this name comes after the browser has changed the line breaks.
    const onInput = (event: Event): void => {
      if (event instanceof InputEvent && event.inputType === 'insertText') rescue(event, event.data ?? '');
    };
    box?.addEventListener('beforeinput', onInput);
    return () => box?.removeEventListener('beforeinput', onInput);
  });
  const onKeyDown = (event: KeyboardEvent<Box>): void => {
    if (event.key !== 'Enter' || event.nativeEvent.isComposing) return;
    if (event.shiftKey) rescue(event, '\n');
    else if (lines === 1 && !isCode) {
      event.preventDefault();
      event.currentTarget.form?.requestSubmit();
    }
  };
  const Tag = isArea ? 'textarea' : 'input';
  return (
    <div className="text-box">
      <Tag
        {...rest}
        // With `off`, browsers would fill in the user's own password.
        {...(isArea
          ? { rows: Math.min(ROWS_MAX, lines), wrap: 'off', autoComplete: 'off' }
          : { type: 'password', autoComplete: 'new-password' })}
        ref={(box: Box | null) => void (element.current = box)}
        className={isHidden ? 'concealed' : undefined}
        spellCheck={false}
        autoCapitalize="off"
        autoCorrect="off"
        value={value.replaceAll('\r', sign)}
        onChange={({ target }) => onValue(target.value.replaceAll(sign, '\r'))}
        onPaste={(event) => rescue(event, event.clipboardData.getData('text/plain'))}
        onDrop={(event) => rescue(event, event.dataTransfer.getData('text/plain'))}
        onCopy={onCopy}
        onCut={onCopy}
        onKeyDown={onKeyDown}
      />
      {!isCode && value.includes('\r') && (
        <small>
          It has carriage returns{!isHidden && ` (${sign})`}.
          <Button tone="quiet" onClick={() => onValue(value.replaceAll('\r', ''))}>
            Remove them
          </Button>
        </small>
      )}
      {!isCode && value.endsWith('\n') && (
        <small>
          It ends with a line break.
          <Button tone="quiet" onClick={() => onValue(value.replace(/\r?\n$/, ''))}>
            Remove it
          </Button>
        </small>
      )}
    </div>
  );
}
