// The input for a secret. It never shows what is typed.
import type { ReactElement } from 'react';
import { KindSelect } from '../editor/Control';
import { entryOf, kindOf, type Entry, type Kind } from '../editor/entry';
import { TextBox, type TextBoxProps } from '../editor/TextBox';
import { isSealed } from '../json/secret';
import { ANY, type Shape } from '../json/shape';
import { compact } from '../json/text';

const KINDS: Kind[] = ['string', 'number', 'json'];

interface Props extends Omit<TextBoxProps, 'value' | 'onValue'> {
  /** What the value is called. */
  name: string;
  entry: Entry;
  shape: Shape;
  onEntry: (entry: Entry) => void;
}

/** A secret has no list of choices, so only the type of its schema counts. */
function demanded({ type }: Shape): Kind | undefined {
  return type === 'boolean' ? 'json' : kindOf({ ...ANY, type });
}

/** The entry for a secret with this JSON text. Ciphertext hides its type: without a schema, the user has to choose. */
export function secretEntry(text: string | undefined, shape: Shape): Entry {
  if (text === undefined || isSealed(text)) return { kind: demanded(shape), typed: '' };
  const { kind, typed } = entryOf(text, ANY);
  if (text === '""') return { kind: demanded(shape) ?? kind, typed };
  return kind && KINDS.includes(kind) ? { kind, typed } : { kind: 'json', typed: compact(text) };
}

export function SecretInput({ name, entry, shape, onEntry, ...rest }: Props): ReactElement {
  const { kind, typed } = entry;
  return (
    <div className="typed">
      <TextBox {...rest} isHidden value={typed} onValue={(value) => onEntry({ kind, typed: value })} />
      {(!kind || kind !== demanded(shape)) && <KindSelect name={name} entry={entry} kinds={KINDS} onEntry={onEntry} />}
    </div>
  );
}
