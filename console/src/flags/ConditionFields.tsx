// The fields of the conditions of a rule or a segment.
import { useRef, type ReactElement, type ReactNode } from 'react';
import type { ConfigPlace } from '../api/request';
import { pretty } from '../json/text';
import { SegmentChoice } from '../segments/SegmentChoice';
import { Button, Field, Select, TextArea } from '../ui/controls';
import { counted } from '../ui/format';
import {
  BLANK,
  OPERATORS,
  attributeFault,
  detectedType,
  holdsWithout,
  linesOf,
  typeOf,
  valueFault,
} from './conditions';
import type { Condition, Operator, ValueType } from './conditions';

const TYPES: Record<ValueType, string> = { text: 'Text', number: 'Number', boolean: 'Boolean' };
/** These convert types. They are offered only where a rule has them already. */
const LOOSE = ['==', '!='];
const SEPARATORS = /[,;\t]/g;

export function Written({ label, text }: { label: string; text: string }): ReactElement {
  return (
    <div className="written">
      <small>This is hand-written, and stays as it is. To change it, choose Open in the editor.</small>
      <pre role="group" aria-label={label} tabIndex={0}>
        {pretty(text)}
      </pre>
    </div>
  );
}

export const listHint = (list: string): string =>
  `${counted(linesOf(list).length, 'value')}, one on each line. Empty lines and spaces around a value do not count.`;

export function SplitOffer({ list, onChange }: { list: string; onChange: (next: string) => void }): ReactNode {
  if (!linesOf(list).some((line) => line.search(SEPARATORS) >= 0)) return null;
  return (
    <div className="row whole">
      <small>A line with commas, semicolons or tabs counts as one value.</small>
      <Button onClick={() => onChange(list.replace(SEPARATORS, '\n'))}>Split into lines</Button>
    </div>
  );
}

interface PartProps {
  condition: Condition;
  onChange: (next: Partial<Condition>) => void;
}

function TypeField({ condition, onChange }: PartProps): ReactElement {
  const detected = detectedType(condition);
  const isText = typeOf(condition) === 'text';
  const other = detected === 'number' ? 'a number' : 'a boolean';
  return (
    <>
      <Select
        label="Type"
        options={[['auto', `Automatic: ${TYPES[detected]}`], ...Object.entries(TYPES)]}
        value={condition.type}
        onChange={(event) => onChange({ type: event.target.value as Condition['type'] })}
      />
      {detected !== 'text' && !LOOSE.includes(condition.operator) && (
        <small className="whole">
          If the application sends {isText ? other : 'this as text'}, choose the type{' '}
          {TYPES[isText ? detected : 'text']}.
        </small>
      )}
    </>
  );
}

function ValueFields({ condition, onChange }: PartProps): ReactElement {
  const { attribute, operator, value } = condition;
  const { takes } = OPERATORS[operator];
  // A field that is still empty is not marked. The form says that it is missing.
  const faults = [attribute && attributeFault(condition), value && valueFault(condition)];
  const isList = takes === 'list';
  return (
    <>
      {(isList || takes === 'value') && <TypeField condition={condition} onChange={onChange} />}
      {/* An input would join the lines of a paste. */}
      <div className={isList ? 'operand whole' : 'operand'}>
        <TextArea
          label={isList ? 'Values' : 'Value'}
          hint={isList ? listHint(value) : undefined}
          rows={isList || value.includes('\n') ? 4 : 1}
          aria-invalid={!!faults[1]}
          value={value}
          onChange={(event) => onChange({ value: event.target.value })}
        />
      </div>
      {faults.some(Boolean) && <p className="refused whole">{faults.filter(Boolean).join(' ')}</p>}
      {isList && <SplitOffer list={value} onChange={(next) => onChange({ value: next })} />}
      {!isList && !faults[1] && value !== value.trim() && (
        <small className="whole">The value starts or ends with a space, which counts.</small>
      )}
      {condition.isLenient && (
        <div className="row whole">
          <small>
            {isList
              ? 'In this condition, the number 0 matches any text, and 7 matches 007.'
              : 'In this condition, an empty text and false count as 0, and true as 1.'}
          </small>
          <Button onClick={() => onChange({})}>{isList ? 'Compare as text' : 'Match only numbers'}</Button>
        </div>
      )}
      {holdsWithout(condition) && <small className="whole">A context without this attribute also matches.</small>}
    </>
  );
}

function ConditionFields({ flag, condition, onChange }: PartProps & { flag?: ConfigPlace }): ReactElement {
  const { attribute, operator, value } = condition;
  const isSegment = OPERATORS[operator].takes === 'segment';
  const operators = Object.entries(OPERATORS).filter(
    ([name, { takes }]) => name === operator || (takes === 'segment' ? flag : !LOOSE.includes(name)),
  );
  const choose = (next: Operator): void =>
    onChange({ operator: next, value: (OPERATORS[next].takes === 'segment') === isSegment ? value : '' });
  return (
    <>
      {!isSegment && (
        <Field
          label="Attribute"
          className="code"
          placeholder="email"
          aria-invalid={!!attribute && !!attributeFault(condition)}
          value={attribute}
          onChange={(event) => onChange({ attribute: event.target.value })}
        />
      )}
      <Select
        label={isSegment ? 'The user' : 'Comparison'}
        options={operators.map(([name, form]) => [name, form.label])}
        value={operator}
        onChange={(event) => choose(event.target.value as Operator)}
      />
      {isSegment && flag ? (
        <SegmentChoice flag={flag} name={value} onChange={(name) => onChange({ value: name })} />
      ) : (
        <ValueFields condition={condition} onChange={onChange} />
      )}
    </>
  );
}

interface Props {
  /** Absent in a segment, which cannot use other segments. */
  flag?: ConfigPlace;
  conditions: Condition[];
  onChange: (next: Condition[]) => void;
}

export function Conditions({ flag, conditions, onChange }: Props): ReactElement {
  const adding = useRef<HTMLButtonElement>(null);
  const replace = (at: number, next: Condition): void =>
    onChange(conditions.with(at, { ...next, isLenient: undefined, copy: undefined }));
  const remove = (at: number): void => {
    onChange(conditions.toSpliced(at, 1));
    adding.current?.focus();
  };
  return (
    <>
      {conditions.map((condition, at) => (
        <div key={at} className="condition" role="group" aria-label={`Condition ${at + 1}`}>
          <ConditionFields
            flag={flag}
            condition={condition}
            onChange={(next) => replace(at, { ...condition, ...next })}
          />
          {conditions.length > 1 && (
            <Button tone="quiet" icon="close" aria-label={`Remove condition ${at + 1}`} onClick={() => remove(at)} />
          )}
        </div>
      ))}
      <div>
        <Button ref={adding} tone="quiet" icon="plus" onClick={() => onChange([...conditions, BLANK])}>
          Add a condition
        </Button>
      </div>
    </>
  );
}
