// The variants of a flag, and who gets which. Its draft survives a reload, and a change by someone else.
import { useMutation } from '@tanstack/react-query';
import { useRef, type ReactElement } from 'react';
import { reload } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import type { ConfigSource } from '../config/source';
import { useDraft } from '../editor/draft';
import { Button } from '../ui/controls';
import { counted } from '../ui/format';
import { Section } from '../ui/layout';
import { Failure, Notice } from '../ui/states';
import { Builder, type FieldsProps } from './Builder';
import { Outcome, reviewEdits } from './changes';
import { definitionOf, editsOf, faultOf, isOn, isUsed, keepingKill, merged, writtenParts } from './definition';
import type { Definition } from './definition';
import { killOf } from './kill';
import { edited } from './layer';
import { CODE, idOf, type Variant } from './rules';
import { stateOf } from './words';

function Variants({ form, onChange, killed }: FieldsProps & { killed?: string }): ReactElement {
  const { variants, undecided } = form;
  const adding = useRef<HTMLButtonElement>(null);
  const input = (variant: Variant, at: number, part: 'name' | 'value', label: string): ReactElement => (
    <input
      className="code"
      aria-label={`${label} of variant ${at + 1}`}
      autoComplete="off"
      spellCheck={false}
      value={variant[part]}
      onChange={(event) => onChange({ variants: variants.with(at, { ...variant, [part]: event.target.value }) })}
    />
  );
  const remove = ({ id }: Variant): void => {
    onChange({ variants: variants.filter((one) => one.id !== id), undecided: undecided === id ? CODE : undecided });
    adding.current?.focus();
  };
  // An id is never used again: saved percentages may still name a removed variant.
  const add = (): void => {
    const id = String(Math.max(Date.now(), ...variants.map((one) => Number(one.id) + 1)));
    onChange({ variants: [...variants, { id, name: '', value: '' }] });
  };
  return (
    <>
      <div className="panel">
        <table className="variants" aria-label="Variants">
          <thead>
            <tr>
              <th>Variant</th>
              <th>Value as JSON</th>
              <th className="narrow">
                <span className="unseen">Actions</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {variants.map((variant, at) => (
              <tr key={variant.id}>
                <td>{input(variant, at, 'name', 'Name')}</td>
                <td>{input(variant, at, 'value', 'Value')}</td>
                <td className="actions">
                  <Button
                    tone="quiet"
                    icon="close"
                    aria-label={`Remove variant ${at + 1}`}
                    refusal={
                      (variant.id === killed || isUsed(form, variant.id)) &&
                      'Some users get this variant. Give them another one first.'
                    }
                    onClick={() => remove(variant)}
                  />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <div>
        <Button ref={adding} icon="plus" onClick={add}>
          Add a variant
        </Button>
      </div>
    </>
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
  const { draft, setDraft } = useDraft<{ origin: string; form: Definition }>(
    `${project} flag rules ${environment}/${key}`,
  );
  const saved = definitionOf(document);
  const { origin, form } = draft ?? { origin: document, form: saved };
  const fault = faultOf(form);
  const isStale = origin !== document && JSON.stringify(definitionOf(origin)) !== JSON.stringify(saved);
  const merge = isStale && !fault ? merged(origin, form, document) : undefined;
  const lost = isStale ? 0 : writtenParts(saved).length - writtenParts(form).length;
  const loss = lost > 0 && (
    <Notice tone="warn">
      This change removes {counted(lost, 'hand-written part')} of the rules from {environment}.
    </Notice>
  );
  const opening = useMutation({
    mutationFn: () =>
      reviewEdits(place, source, keepingKill(document, form), {
        title: `Change ${key} in ${environment}`,
        submit: `Save to ${environment}`,
        done: `${key} is saved in ${environment}.`,
        note: loss && (
          <>
            {loss}
            <Outcome after={edited(document, keepingKill(document, form))} />
          </>
        ),
        onConflict: () => void reload(),
        onDone: () => setDraft(undefined),
      }),
  });
  const change = (next: Partial<Definition>): void => {
    opening.reset();
    setDraft({ origin, form: { ...form, ...next } });
  };
  const blocker =
    refusal ??
    fault ??
    (isStale ? 'Merge the other change first.' : editsOf(document, form).length === 0 && 'Change something first.');
  return (
    <Section
      title="Variants and targeting"
      summary={!isOn(document) && `The flag is ${stateOf(document).toLowerCase()}. This applies once you turn it on.`}
    >
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (!blocker && !opening.isPending) opening.mutate();
        }}
      >
        <fieldset className="stack" disabled={!!refusal}>
          <Variants form={form} onChange={change} killed={idOf(saved.variants, killOf(document)?.variant)} />
          <Builder form={form} onChange={change} />
        </fieldset>
        {loss}
        {isStale && (
          <Notice tone="warn">
            <div className="row">
              This flag was changed while you were editing.{' '}
              {merge?.replacesRules
                ? 'You both changed the rules. Yours would replace theirs; to see theirs, discard your draft.'
                : 'Where you both changed a value, a merge keeps yours.'}
              <Button refusal={fault} onClick={() => merge && setDraft({ origin: document, form: merge.form })}>
                {merge?.replacesRules ? 'Replace their rules with mine' : 'Merge into my draft'}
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
