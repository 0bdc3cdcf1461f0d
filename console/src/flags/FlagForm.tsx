// The variants of a flag, and who gets which. A rule that the fields cannot show stays, unless the user replaces it.
import { useMutation } from '@tanstack/react-query';
import { useRef, type ReactElement } from 'react';
import { reload } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import type { ConfigSource } from '../config/source';
import { useDraft } from '../editor/draft';
import { pretty } from '../json/text';
import { Button, Copyable } from '../ui/controls';
import { Section } from '../ui/layout';
import { Failure, Notice } from '../ui/states';
import { reviewEdits } from './changes';
import { definitionOf, edited, editsOf, faultOf, keepingKill, type Definition, type Variant } from './definition';

const TARGETINGS: Record<Definition['targeting'], string> = {
  none: 'Everyone gets the default variant',
  percentages: 'Percentages of the users',
  rule: 'The rule below',
};

interface FieldsProps {
  form: Definition;
  onChange: (next: Partial<Definition>) => void;
}

function Variants({ form: { variants, targeting }, onChange }: FieldsProps): ReactElement {
  const adding = useRef<HTMLButtonElement>(null);
  const change = (at: number, next: Partial<Variant>): void =>
    onChange({ variants: variants.map((variant, index) => (index === at ? { ...variant, ...next } : variant)) });
  const choose = (at: number): void =>
    onChange({ variants: variants.map((variant, index) => ({ ...variant, isDefault: index === at })) });
  const input = (at: number, member: 'name' | 'value' | 'percent', label: string): ReactElement => (
    <input
      className="code"
      aria-label={`${label} of variant ${at + 1}`}
      inputMode={member === 'percent' ? 'numeric' : undefined}
      autoComplete="off"
      spellCheck={false}
      value={variants[at]?.[member]}
      onChange={(event) => change(at, { [member]: event.target.value })}
    />
  );
  return (
    <>
      <div className="panel">
        <table className="variants" aria-label="Variants">
          <thead>
            <tr>
              <th className="narrow">Default</th>
              <th>Name</th>
              <th>Value as JSON</th>
              {targeting === 'percentages' && <th className="narrow">Percent</th>}
              <th className="narrow">
                <span className="unseen">Actions</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {variants.map(({ isDefault = false }, at) => (
              <tr key={at}>
                <td>
                  <input
                    type="radio"
                    name="default"
                    aria-label={`Variant ${at + 1} is the default`}
                    checked={isDefault}
                    onChange={() => choose(at)}
                  />
                </td>
                <td>{input(at, 'name', 'Name')}</td>
                <td>{input(at, 'value', 'Value')}</td>
                {targeting === 'percentages' && <td>{input(at, 'percent', 'Percent')}</td>}
                <td className="actions">
                  <Button
                    tone="quiet"
                    icon="close"
                    aria-label={`Remove variant ${at + 1}`}
                    refusal={isDefault && 'Choose another default variant first.'}
                    onClick={() => {
                      onChange({ variants: variants.toSpliced(at, 1) });
                      adding.current?.focus();
                    }}
                  />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <div>
        <Button
          ref={adding}
          icon="plus"
          onClick={() => onChange({ variants: [...variants, { name: '', value: '', percent: '0' }] })}
        >
          Add a variant
        </Button>
      </div>
    </>
  );
}

function Targeting({ form, saved, onChange }: FieldsProps & { saved: Definition }): ReactElement {
  const offered: Definition['targeting'][] = ['none', 'percentages'];
  if (saved.targeting === 'rule') offered.push('rule');
  return (
    <fieldset>
      <legend>Who gets which variant</legend>
      <div className="row targeting">
        {offered.map((targeting) => (
          <label key={targeting} className="choice">
            <input
              type="radio"
              name="targeting"
              checked={targeting === form.targeting}
              onChange={() => onChange({ targeting })}
            />
            {TARGETINGS[targeting]}
          </label>
        ))}
      </div>
      {form.targeting === 'percentages' && (
        <small>
          The <code>targetingKey</code> of a context decides, so each user keeps a variant. A context without one gets
          the default variant.
        </small>
      )}
    </fieldset>
  );
}

interface Props {
  place: ConfigPlace;
  source: ConfigSource;
  /** The effective document. */
  document: string;
  refusal?: string;
}

export function FlagForm({ place, source, document, refusal }: Props): ReactElement {
  const { project, environment, key } = place;
  const { draft, setDraft } = useDraft<{ origin: Definition; form: Definition }>(
    `${project} flag ${environment}/${key}`,
  );
  const saved = definitionOf(document);
  const { origin, form } = draft ?? { origin: saved, form: saved };
  const [fault, isStale] = [faultOf(form), JSON.stringify(origin) !== JSON.stringify(saved)];
  const edits = fault ? [] : editsOf(origin, form);
  const loss = !isStale && saved.targeting === 'rule' && form.targeting !== 'rule' && (
    <Notice tone="warn">This change removes the hand-written rule from {environment}.</Notice>
  );
  const opening = useMutation({
    mutationFn: () =>
      reviewEdits(place, source, keepingKill(document, edits), {
        title: `Change ${key} in ${environment}`,
        submit: `Save to ${environment}`,
        done: `${key} is saved in ${environment}.`,
        note: loss,
        onConflict: () => void reload(),
        onDone: () => setDraft(undefined),
      }),
  });
  const change = (next: Partial<Definition>): void => {
    opening.reset();
    setDraft({ origin, form: { ...form, ...next } });
  };
  const blocker =
    refusal ?? fault ?? (isStale ? 'Merge the other change first.' : edits.length === 0 && 'Change something first.');
  return (
    <Section title="Variants and targeting">
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (!blocker && !opening.isPending) opening.mutate();
        }}
      >
        <fieldset className="stack" disabled={!!refusal}>
          <Variants form={form} onChange={change} />
          <Targeting form={form} saved={origin} onChange={change} />
        </fieldset>
        {loss}
        {saved.targeting === 'rule' && <Copyable label="Rule" text={pretty(saved.rule ?? '')} />}
        {isStale && (
          <Notice tone="warn">
            <div className="row">
              This flag was changed while you were editing. Where you both changed a value, a merge keeps yours.
              <Button
                refusal={fault}
                onClick={() => setDraft({ origin: saved, form: definitionOf(edited(document, edits)) })}
              >
                Merge into my draft
              </Button>
            </div>
          </Notice>
        )}
        {opening.error && <Failure error={opening.error} />}
        <footer className="row">
          <span className="muted" role="status">
            {fault}
          </span>
          {draft && <Button onClick={() => setDraft(undefined)}>Discard draft</Button>}
          <Button type="submit" tone="primary" refusal={blocker} aria-busy={opening.isPending}>
            Review
          </Button>
        </footer>
      </form>
    </Section>
  );
}
