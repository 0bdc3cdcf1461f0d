// The input for a secret. It never shows what is typed, and gives JSON text.
import { useState, type AriaAttributes, type ChangeEvent, type ReactElement } from 'react';
import { compact, parse } from '../json/text';
import './secrets.css';

const KINDS = { text: 'Text', lines: 'Lines', json: 'JSON' };

interface Entry {
  /** Until the user chooses or types, the schema decides. */
  kind?: keyof typeof KINDS;
  typed: string;
}

interface Props extends AriaAttributes {
  id: string;
  /** What the value is called. */
  name: string;
  /** The plaintext as JSON text, if there is any. */
  text?: string;
  /** The JSON Schema type, if it is known. */
  type?: string;
  placeholder?: string;
  required?: boolean;
  /** Gets nothing while the input is empty or invalid. */
  onText: (text?: string) => void;
}

function entryOf(text = '""'): Entry {
  if (!text.startsWith('"')) return { kind: 'json', typed: compact(text) };
  const typed = String(JSON.parse(text));
  return { kind: !typed ? undefined : typed.includes('\n') ? 'lines' : 'text', typed };
}

function jsonOf({ kind, typed }: Entry): string | undefined {
  if (!typed) return undefined;
  if (kind !== 'json') return JSON.stringify(typed);
  return parse(typed).fault ? undefined : compact(typed);
}

export function SecretInput({ name, text, type = 'string', onText, ...rest }: Props): ReactElement {
  const [state, setEntry] = useState(() => entryOf(text));
  const entry: Entry = { ...state, kind: state.kind ?? (type === 'string' ? 'text' : 'json') };
  const [isPasted, setPasted] = useState(false);
  const [last, setLast] = useState(text);
  if (text !== last) {
    setLast(text);
    // The value came from outside, as in a merge.
    if (compact(text ?? '""') !== (jsonOf(entry) ?? '""')) setEntry(entryOf(text));
  }
  const change = (next: Partial<Entry>): void => {
    setEntry({ ...entry, ...next });
    onText(jsonOf({ ...entry, ...next }));
  };
  const fault = entry.typed && jsonOf(entry) === undefined ? 'This is not JSON, so it would not be saved.' : '';
  const control = {
    ...rest,
    spellCheck: false,
    value: entry.typed,
    onChange: ({ target }: ChangeEvent<HTMLInputElement | HTMLTextAreaElement>) => change({ typed: target.value }),
  };
  return (
    <>
      <div className="secret-input">
        {entry.kind === 'lines' ? (
          <textarea {...control} rows={4} autoComplete="off" autoFocus={isPasted} />
        ) : (
          <input
            {...control}
            ref={(element) => element?.setCustomValidity(fault)}
            type="password"
            // With `off`, browsers would fill in the user's own password.
            autoComplete="new-password"
            onPaste={(event) => {
              // A password field would drop the line breaks of a private key, unseen.
              const pasted = event.clipboardData.getData('text');
              if (entry.kind !== 'text' || !pasted.trim().includes('\n')) return;
              event.preventDefault();
              setPasted(true);
              change({ kind: 'lines', typed: pasted });
            }}
          />
        )}
        <select
          aria-label={`Type of ${name}`}
          value={entry.kind}
          onChange={({ target }) => change({ kind: target.value as Entry['kind'] })}
        >
          {Object.entries(KINDS).map(([kind, label]) => (
            <option key={kind} value={kind}>
              {label}
            </option>
          ))}
        </select>
      </div>
      {fault && <p className="refused">{fault}</p>}
    </>
  );
}
