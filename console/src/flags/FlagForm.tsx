// The variants of a flag, and who gets which. Its draft survives a reload, and a change by someone else.
import { useRef, type ReactElement } from 'react';
import { useAction } from '../api/action';
import { reload } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import type { ConfigSource } from '../config/source';
import { Badge, Button } from '../ui/controls';
import { Section } from '../ui/layout';
import { Failure } from '../ui/states';
import { Builder, type FieldsProps } from './Builder';
import { Outcome, WrittenLoss, reviewEdits } from './changes';
import { definitionOf, faultOf, isOn, isUsed, keepingKill, type Definition } from './definition';
import type { FlagDraft } from './draft';
import { killOf } from './kill';
import { edited } from './layer';
import { merged } from './merge';
import { MergeOffer } from './parts';
import { CODE, idOf, type Variant } from './rules';
import { flagInWords, stateOf } from './words';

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
  draft: FlagDraft;
  refusal?: string;
}

export function FlagForm({ place, source, draft, refusal }: Props): ReactElement {
  const { environment, key } = place;
  const { document, origin, form, isStale, isUnsaved, isTouched } = draft;
  const saved = definitionOf(document);
  const fault = faultOf(form);
  const merge = isStale && !fault ? merged(origin, form, document) : undefined;
  const loss = <WrittenLoss environment={environment} draft={draft} />;
  const opening = useAction({
    mutationFn: () =>
      reviewEdits(place, source, keepingKill(document, form), {
        title: `Change ${key} in ${environment}`,
        submit: `Save to ${environment}`,
        done: `${key} is saved in ${environment}.`,
        note: (
          <>
            {loss}
            <Outcome after={edited(document, keepingKill(document, form))} />
          </>
        ),
        onConflict: () => void reload(),
        onDone: draft.discard,
      }),
  });
  const change = (next: Partial<Definition>): void => {
    opening.reset();
    draft.set({ ...form, ...next });
  };
  const blocker = refusal ?? draft.obstacle ?? (!isUnsaved && 'Change something first.');
  return (
    <Section
      title="Variants and targeting"
      actions={isUnsaved && <Badge tone="warn">unsaved changes</Badge>}
      summary={!isOn(document) && `The flag is ${stateOf(document).toLowerCase()}. This applies once you turn it on.`}
    >
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (!blocker) opening.mutate();
        }}
      >
        <fieldset className="stack" disabled={!!refusal}>
          <Variants form={form} onChange={change} killed={idOf(saved.variants, killOf(document)?.variant)} />
          <Builder flag={place} isLive={isOn(document)} form={form} onChange={change} />
        </fieldset>
        {loss}
        {isStale && (
          <MergeOffer
            place={place}
            noun="flag"
            theirs={flagInWords(document)}
            hasConflict={merge?.hasConflict}
            refusal={fault}
            onMerge={() => merge && draft.set(merge.form, document)}
          />
        )}
        {opening.error && <Failure error={opening.error} />}
        <footer className="row">
          <span className="muted" role="status">
            {fault}
          </span>
          {isTouched && <Button onClick={draft.discard}>Discard draft</Button>}
          <Button type="submit" tone="primary" refusal={blocker} aria-busy={opening.isPending}>
            Review
          </Button>
        </footer>
      </form>
    </Section>
  );
}
