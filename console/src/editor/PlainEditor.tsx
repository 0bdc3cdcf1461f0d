// The editor of a config that is a text. It changes no character that the user has not touched.
import { EditorState, Prec, type Extension } from '@codemirror/state';
import { EditorView, keymap } from '@codemirror/view';
import { useState, type ReactElement } from 'react';
import { ANY } from '../json/shape';
import { Button } from '../ui/controls';
import { hasBareLineFeed, usesCrlf, withCrlf, withLf } from './endings';
import TextEditor from './TextEditor';

/** CodeMirror's own command would turn the tabs of the indentation into spaces, and drop the spaces at the cursor. */
function breakLine(view: EditorView): boolean {
  const { from } = view.state.selection.main;
  const line = view.state.doc.lineAt(from);
  const ending = line.text.endsWith('\r') && from < line.to ? '\r\n' : '\n';
  const indentation = /^[ \t]*/.exec(line.text.slice(0, from - line.from))?.[0] ?? '';
  view.dispatch(view.state.replaceSelection(ending + indentation), { scrollIntoView: true, userEvent: 'input' });
  return true;
}

/** What is typed at the end of a line goes before its carriage return, which belongs to the ending. */
function typeBeforeReturn(view: EditorView, from: number, to: number, insert: string): boolean {
  if (from !== to || from === 0 || view.state.sliceDoc(from - 1, from + 1) !== '\r\n') return false;
  const at = from - 1;
  view.dispatch({ changes: { from: at, insert }, selection: { anchor: at + insert.length }, userEvent: 'input.type' });
  return true;
}

const EXACT: Extension = [
  EditorState.lineSeparator.of('\n'),
  Prec.high(keymap.of([{ key: 'Enter', run: breakLine, shift: breakLine }])),
  EditorView.inputHandler.of(typeBeforeReturn),
];
const CRLF: Extension = [EXACT, EditorView.clipboardInputFilter.of(withLf)];

interface Props {
  text: string;
  isSelected: boolean;
  onChange: (text: string) => void;
}

export default function PlainEditor({ text, isSelected, onChange }: Props): ReactElement {
  const [isCrlf, setCrlf] = useState(() => usesCrlf(text));
  // A merge may bring a text with other endings.
  if (isCrlf && hasBareLineFeed(text)) setCrlf(false);
  return (
    <>
      <TextEditor
        key={String(isCrlf)}
        label="Text"
        plain={isCrlf ? CRLF : EXACT}
        json={isCrlf ? withLf(text) : text}
        shape={ANY}
        isSelected={isSelected}
        onChange={(typed = '') => onChange(isCrlf ? withCrlf(typed) : typed)}
      />
      {text.includes('\r\n') && (
        <div className="row">
          <small>
            {isCrlf
              ? 'The lines of this text end with CRLF, and so do those that you add.'
              : 'Some lines of this text end with CRLF.'}
          </small>
          <Button onClick={() => onChange(withLf(text))}>End all lines with LF</Button>
        </div>
      )}
    </>
  );
}
