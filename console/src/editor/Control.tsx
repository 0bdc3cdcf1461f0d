// The input for one value, and the choice of its type. Both show an entry, and give the next one.
import type { AriaAttributes, ReactElement } from 'react';
import type { Shape } from '../json/shape';
import { NUMBER, compact } from '../json/text';
import { DateControl, DateTimeControl } from './DateControl';
import { KIND_NAMES, detected, type Entry, type Kind } from './entry';
import { TextBox } from './TextBox';

interface Props extends AriaAttributes {
  id: string;
  /** What the value is called. */
  name: string;
  entry: Entry;
  shape: Shape;
  onEntry: (entry: Entry) => void;
}

/** JSON as a choice shows it. Text keeps its quotes if it could be mistaken for another type. */
function worded(choice: string): string {
  const text = choice.startsWith('"') ? String(JSON.parse(choice)) : '';
  return text && detected(text) === 'string' && !NUMBER.test(text) ? text : choice;
}

export function Control({ name, entry, shape, onEntry, ...rest }: Props): ReactElement {
  const { kind, typed } = entry;
  const onValue = (value: string): void => onEntry({ kind, typed: value });
  if (kind === 'boolean' || shape.choices) {
    const [choices, value] = shape.choices
      ? [[...new Set([...shape.choices, typed].map(compact))], compact(typed)]
      : [['true', 'false'], typed];
    return (
      <select {...rest} value={value} onChange={(event) => onValue(event.target.value)}>
        {!choices.includes(value) && <option value={value}>Choose…</option>}
        {choices.map((choice) => (
          <option key={choice} value={choice}>
            {worded(choice)}
          </option>
        ))}
      </select>
    );
  }
  if (kind === 'string' && shape.type === 'string') {
    const dated = { ...rest, name, entry, onEntry };
    if (shape.format === 'date') return <DateControl {...dated} />;
    if (shape.format === 'date-time') return <DateTimeControl {...dated} />;
  }
  if (kind === 'null') return <input {...rest} readOnly value="null" />;
  return (
    <TextBox
      {...rest}
      inputMode={kind === 'number' ? 'decimal' : undefined}
      isCode={kind === 'json'}
      value={typed}
      onValue={onValue}
    />
  );
}

interface KindProps {
  /** What the value is called. */
  name: string;
  entry: Entry;
  kinds: Kind[];
  onEntry: (entry: Entry) => void;
}

/** What was typed stays when the type changes. */
export function KindSelect({ name, entry: { kind, typed }, kinds, onEntry }: KindProps): ReactElement {
  return (
    <select
      className="kind"
      aria-label={`Type of ${name}`}
      value={kind ?? ''}
      onChange={({ target }) => onEntry({ kind: target.value as Kind, typed })}
    >
      {!kind && (
        <option value="" disabled>
          Choose a type
        </option>
      )}
      {[...new Set([...kinds, ...(kind ? [kind] : [])])].map((one) => (
        <option key={one} value={one}>
          {one === 'auto' && typed ? `Auto: ${KIND_NAMES[detected(typed)].toLowerCase()}` : KIND_NAMES[one]}
        </option>
      ))}
    </select>
  );
}
