// The fields of one condition.
import type { ReactElement } from 'react';
import { Button, Field, Select, TextArea } from '../ui/controls';
import { counted } from '../ui/format';
import {
  OPERATORS,
  attributeFault,
  holdsWithout,
  valueFault,
  valuesOf,
  type Condition,
  type Operator,
} from './conditions';

const TYPES: [Condition['type'], string][] = [
  ['text', 'Text'],
  ['number', 'Number'],
  ['boolean', 'True or false'],
];
/** These convert types. They are offered only where a rule has them already. */
const LOOSE = ['==', '!='];
const SEPARATORS = /[,;\t]/g;

interface Props {
  condition: Condition;
  label: string;
  onChange: (next: Condition) => void;
  /** Absent for the only condition of a rule. */
  onRemove?: () => void;
}

export function ConditionFields({ condition, label, onChange, onRemove }: Props): ReactElement {
  const { attribute, operator, type, value } = condition;
  const { takes } = OPERATORS[operator];
  const values = valuesOf(condition);
  const change = (next: Partial<Condition>): void => onChange({ ...condition, isLenient: undefined, ...next });
  // A field that is still empty is not marked. The form says that it is missing.
  const faults = [attribute && attributeFault(condition), value && valueFault(condition)];
  const operators = Object.entries(OPERATORS).filter(([name]) => name === operator || !LOOSE.includes(name));
  const isList = takes === 'list';
  return (
    <div className="condition" role="group" aria-label={label}>
      <Field
        label="Attribute"
        className="code"
        placeholder="email"
        aria-invalid={!!faults[0]}
        value={attribute}
        onChange={(event) => change({ attribute: event.target.value })}
      />
      <Select
        label="Comparison"
        options={operators.map(([name, form]) => [name, form.label])}
        value={operator}
        onChange={(event) => change({ operator: event.target.value as Operator })}
      />
      {(isList || takes === 'value') && (
        <Select
          label="Type"
          options={TYPES}
          value={type}
          onChange={(event) => change({ type: event.target.value as Condition['type'] })}
        />
      )}
      {/* An input would join the lines of a paste. */}
      <div className={isList ? 'operand whole' : 'operand'}>
        <TextArea
          label={isList ? 'Values' : 'Value'}
          hint={
            isList
              ? `${counted(values.length, 'value')}, one on each line. Empty lines and spaces around a value do not count.`
              : undefined
          }
          rows={isList || value.includes('\n') ? 4 : 1}
          aria-invalid={!!faults[1]}
          value={value}
          onChange={(event) => change({ value: event.target.value })}
        />
      </div>
      {onRemove && <Button tone="quiet" icon="close" aria-label={`Remove ${label.toLowerCase()}`} onClick={onRemove} />}
      {faults.some(Boolean) && <p className="refused whole">{faults.filter(Boolean).join(' ')}</p>}
      {isList && values.some((one) => one.search(SEPARATORS) >= 0) && (
        <div className="row whole">
          <small>A line with commas, semicolons or tabs counts as one value.</small>
          <Button onClick={() => change({ value: value.replace(SEPARATORS, '\n') })}>Split into lines</Button>
        </div>
      )}
      {!isList && !faults[1] && value !== value.trim() && (
        <small className="whole">The value starts or ends with a space, which counts.</small>
      )}
      {condition.isLenient && (
        <div className="row whole">
          <small>In this condition, an empty text and false count as 0, and true as 1.</small>
          <Button onClick={() => change({})}>Match only numbers</Button>
        </div>
      )}
      {holdsWithout(condition) && <small className="whole">A context without this attribute also matches.</small>}
    </div>
  );
}
