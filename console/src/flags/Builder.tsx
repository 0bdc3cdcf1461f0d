// Who gets which variant: ordered rules, and then the fallback. JsonLogic that the fields cannot show is only displayed.
import { useRef, type ReactElement, type ReactNode } from 'react';
import type { ConfigPlace } from '../api/request';
import { Button, Field, Select } from '../ui/controls';
import { Notice } from '../ui/states';
import { Conditions, Written } from './ConditionFields';
import { BLANK, USER, type Condition } from './conditions';
import { mayBeUndecided, offVariantIn, onlyVariantOf, resultsOf, withRule, type Definition } from './definition';
import {
  CODE,
  SPLIT,
  isSplit,
  percentOf,
  resultFault,
  withPercent,
  type Result,
  type Rule,
  type Variant,
} from './rules';
import { IN_CODE } from './words';

const USERS: Condition = { ...BLANK, attribute: USER, operator: 'in' };
const SEGMENT: Condition = { ...BLANK, operator: 'in segment' };

type Option = [value: string, text: string];

export const CODE_OPTION: Option = [CODE, IN_CODE];
export const variantOptions = (variants: Variant[]): Option[] => variants.map(({ id, name }) => [id, name]);

interface ResultProps {
  label: string;
  result: Result;
  variants: Variant[];
  /** The options other than variants and percentages. */
  others?: Option[];
  onChange: (next: Result) => void;
}

function ResultFields({ label, result, variants, others = [], onChange }: ResultProps): ReactElement {
  if (result.written) return <Written label="Hand-written result" text={result.written} />;
  const unchosen: Option[] = result.choice ? [] : [['', 'Choose…']];
  const fault = isSplit(result) && resultFault(result, variants);
  return (
    <div className="filters result">
      <Select
        label={label}
        options={[...variantOptions(variants), [SPLIT, 'percentages of the users'], ...others, ...unchosen]}
        value={result.choice}
        onChange={(event) => onChange({ ...result, choice: event.target.value })}
      />
      {isSplit(result) &&
        variants.map(({ id, name }) => (
          <Field
            key={id}
            label={`% ${name}`}
            className="percent"
            inputMode="numeric"
            aria-invalid={!!fault}
            value={percentOf(result, id)}
            onChange={(event) => onChange(withPercent(result, variants, id, event.target.value))}
          />
        ))}
      {fault && <p className="refused whole">{fault}</p>}
    </div>
  );
}

interface RuleProps {
  flag: ConfigPlace;
  rule: Rule;
  name: string;
  variants: Variant[];
  onChange: (next: Rule) => void;
  /** The buttons that move and remove it. */
  children: ReactNode;
}

function RuleFields({ flag, rule, name, variants, onChange, children }: RuleProps): ReactElement {
  const { conditions, written, result } = rule;
  return (
    <div className="panel flag-rule" role="group" aria-label={name}>
      <div className="row">
        <h3>{name}</h3>
        {conditions.length > 1 && <small>All conditions must hold.</small>}
        <div className="row push">{children}</div>
      </div>
      {written ? (
        <Written label="Hand-written condition" text={written} />
      ) : (
        <Conditions flag={flag} conditions={conditions} onChange={(next) => onChange({ ...rule, conditions: next })} />
      )}
      <ResultFields
        label="These users get"
        result={result}
        variants={variants}
        onChange={(next) => onChange({ ...rule, result: next })}
      />
    </div>
  );
}

export interface FieldsProps {
  form: Definition;
  onChange: (next: Partial<Definition>) => void;
}

function Undecided({ form, onChange }: FieldsProps): ReactElement {
  const { variants, undecided } = form;
  const splits = resultsOf(form).filter(isSplit);
  const isTrue = variants.some(({ id, value }) => id === undecided && value.trim() === 'true');
  return (
    <>
      <div className="filters">
        <Select
          label={splits.length > 0 ? `Contexts without a ${USER} get` : 'If a hand-written rule chooses nothing'}
          options={[...variantOptions(variants), CODE_OPTION]}
          value={undecided}
          onChange={(event) => onChange({ undecided: event.target.value })}
        />
      </div>
      <small>
        This is the flag’s default variant.{' '}
        {splits.length > 0 && `Percentages place each user by the ${USER}, so they cannot place a context without one.`}
      </small>
      {isTrue && splits.some((split) => Number(percentOf(split, undecided)) < 100) && (
        <Notice tone="warn">
          Where percentages decide, every context without a {USER} gets <code>true</code>, however small the share is.
        </Notice>
      )}
    </>
  );
}

function EqualResults({ form, onChange }: FieldsProps): ReactNode {
  const only = onlyVariantOf(form);
  const off = offVariantIn(form);
  if (!only) return null;
  return (
    <Notice tone="warn">
      <div className="row">
        Everyone gets {only.name}, whether a rule matches or not.
        {off && off !== only && (
          <Button onClick={() => onChange({ fallback: { choice: off.id } })}>Give everyone else {off.name}</Button>
        )}
      </div>
    </Notice>
  );
}

interface BuilderProps extends FieldsProps {
  flag: ConfigPlace;
  /** Whether the saved flag is on. */
  isLive: boolean;
}

export function Builder({ flag, isLive, form, onChange }: BuilderProps): ReactElement {
  const { variants, rules, fallback } = form;
  const adding = useRef<HTMLButtonElement>(null);
  const add = (condition: Condition): void => onChange(withRule(form, condition, isLive));
  const mover = (rule: Rule, at: number, to: number, word: string): ReactElement => (
    <Button
      tone="quiet"
      aria-label={`${word}: move rule ${at + 1}`}
      refusal={!rules[to] && `It is the ${to < at ? 'first' : 'last'} rule.`}
      onClick={() => onChange({ rules: rules.toSpliced(at, 1).toSpliced(to, 0, rule) })}
    >
      {word}
    </Button>
  );
  return (
    <>
      {rules.length > 0 && <p className="muted">The first rule that matches a user decides.</p>}
      {rules.map((rule, at) => (
        <RuleFields
          key={rule.id}
          flag={flag}
          name={`Rule ${at + 1}`}
          rule={rule}
          variants={variants}
          onChange={(next) => onChange({ rules: rules.with(at, next) })}
        >
          {mover(rule, at, at - 1, 'Up')}
          {mover(rule, at, at + 1, 'Down')}
          <Button
            tone="quiet"
            aria-label={`Remove rule ${at + 1}`}
            onClick={() => {
              onChange({ rules: rules.toSpliced(at, 1) });
              adding.current?.focus();
            }}
          >
            Remove
          </Button>
        </RuleFields>
      ))}
      <div className="row">
        <Button ref={adding} icon="plus" onClick={() => add(BLANK)}>
          Add a rule
        </Button>
        <Button icon="user" onClick={() => add(USERS)}>
          Add a list of users
        </Button>
        <Button icon="user" onClick={() => add(SEGMENT)}>
          Add a segment
        </Button>
      </div>
      <div className="panel flag-rule" role="group" aria-label="Fallback">
        <div className="row">
          <h3>Fallback</h3>
          {fallback.written && (
            <div className="push">
              <Button
                tone="quiet"
                onClick={() => {
                  onChange({ fallback: { choice: form.undecided } });
                  adding.current?.focus();
                }}
              >
                Remove the hand-written fallback
              </Button>
            </div>
          )}
        </div>
        <ResultFields
          label={rules.length > 0 ? 'Everyone else gets' : 'Everyone gets'}
          result={fallback}
          variants={variants}
          others={[CODE_OPTION]}
          onChange={(next) => onChange({ fallback: next })}
        />
        <EqualResults form={form} onChange={onChange} />
        {mayBeUndecided(form) && <Undecided form={form} onChange={onChange} />}
      </div>
    </>
  );
}
