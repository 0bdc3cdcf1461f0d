// The first values that a change altered for readers, such as `timeout_ms 2147 → 2029`.
import type { ReactElement } from 'react';
import type { Schemas } from '../api/request';
import { stepsOf } from '../json/text';
import { visible } from '../ui/Diff';
import { counted } from '../ui/format';
import { shortened } from './effect';

function ChangedValue({ value: { pointer, before, after } }: { value: Schemas['ChangedValue'] }): ReactElement {
  const [from, to] = shortened(before, after).map(visible);
  const name = visible(stepsOf(pointer).join('.'));
  // The server sends only the start of a long value.
  if (before === after) return <span>{name ? <code>{name}</code> : 'The document'} differs after its start</span>;
  return (
    <span>
      {name && <code>{name} </code>}
      {before === undefined ? name && 'added: ' : after === undefined && (name ? 'removed, was ' : 'was ')}
      {from && <code>{from}</code>}
      {from && to && ' → '}
      {to && <code className="after">{to}</code>}
    </span>
  );
}

export function ChangedValues({ effect, reader }: { effect: Schemas['ReaderEffect']; reader: string }): ReactElement {
  const { values, value_count } = effect;
  return (
    <p className="changed-values">
      {values.map((value, at) => (
        <ChangedValue key={at} value={value} />
      ))}
      {value_count > values.length && <span>and {counted(value_count - values.length, 'more value')}</span>}
      {value_count === 0 && <span>No value changed in {reader}.</span>}
    </p>
  );
}
