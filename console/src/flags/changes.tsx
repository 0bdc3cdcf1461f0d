// The changes to a flag. Each is a write of the environment's own layer, through the review.
import { useMutation } from '@tanstack/react-query';
import type { ReactElement } from 'react';
import { CONFIG, RawJson, request, type ConfigPlace } from '../api/request';
import { send } from '../api/session';
import { checkUnused, readBase, readSource, type ConfigSource } from '../config/source';
import { textAt } from '../json/text';
import { review, type Change } from '../review/Review';
import { FLAG_SCHEMA, isBuiltIn } from '../schemas/builtIn';
import { Button, Field, Select } from '../ui/controls';
import { ask, tell } from '../ui/dialogs';
import { Failure, Notice } from '../ui/states';
import { definitionOf, edited, editedLayer, isEnabled, isOn, switched, type Edit } from './definition';
import { killOf, killRule, offVariantOf } from './kill';

export const OFF_MEANS = 'Applications use the default value in their code.';

/** The variants that a new flag starts with, by the type of its values. The first one is the default. */
const TYPES: Record<string, object> = {
  Boolean: { on: true, off: false },
  Text: { a: 'a', b: 'b' },
  Number: { a: 1, b: 2 },
  Object: { a: {}, b: {} },
};

/** The document that a merging layer is applied to. Without the right to read it, the effective one stands in. */
async function readBelow(place: ConfigPlace, effective: string): Promise<string> {
  const { base } = (await send(request('get', '/projects/{project}/environments/{environment}', { path: place }))).body;
  return (base && (await readBase({ ...place, environment: base }))) || effective;
}

/** Opens the review of edits to a flag as it is in `source`. */
export async function reviewEdits(
  place: ConfigPlace,
  { effective, own, precondition: headers }: ConfigSource,
  edits: Edit[],
  change: Omit<Change, 'call'>,
): Promise<void> {
  if (!effective || !isBuiltIn(effective.meta.schema))
    throw new Error(`${place.key} is no longer a flag in ${place.environment}.`);
  const mode = own && own.meta.mode !== 'merge' ? 'replace' : 'merge';
  const layer =
    mode === 'merge'
      ? editedLayer(await readBelow(place, effective.text), own?.text ?? '{}', edits)
      : edited(own?.text ?? effective.text, edits);
  const call = request('put', CONFIG, { path: place, headers, body: { content: new RawJson(layer), mode } });
  review({ ...change, call: () => call });
}

/** Opens the review of a kill, or of its end. A flag that cannot be killed is disabled. */
async function reviewSwitch(place: ConfigPlace, next: 'on' | 'off'): Promise<void> {
  const { key, environment } = place;
  const source = await readSource(place);
  const { effective, own } = source;
  const text = effective?.text ?? '{}';
  const kill = killOf(text);
  const change = {
    title: `Turn ${key} ${next} in ${environment}`,
    submit: `Turn ${next}`,
    done: `${key} is ${next} in ${environment}.`,
  };
  const hasCopy = own?.meta.mode === 'merge' && killOf(own.text)?.isInherited;
  if (next === 'on' && hasCopy) {
    const inheriting = { ...own, text: edited(own.text, [[['targeting'], undefined]]) };
    const done = `${key} has the rule of its base again in ${environment}.`;
    return reviewEdits(place, { ...source, own: inheriting }, [switched(true)], { ...change, done });
  }
  if (next === 'on') {
    const restoring: Edit[] = kill ? [[['targeting'], kill.kept]] : [];
    return reviewEdits(place, source, [switched(true), ...restoring], change);
  }
  const variant = kill?.variant ?? offVariantOf(text);
  if (!variant || effective?.meta.secrets?.length) {
    const note = (
      <Notice tone="warn">
        This flag has {variant ? 'secrets' : 'no off variant'}, so it is disabled. {OFF_MEANS}
      </Notice>
    );
    return reviewEdits(place, source, [switched(false)], { ...change, note });
  }
  const isInherited = hasCopy || !own || (own.meta.mode === 'merge' && !textAt(own.text, ['targeting']));
  const rule = killRule({ variant, kept: definitionOf(text).rule, isInherited });
  const note = (
    <Notice>
      Everyone gets the variant <code>{variant}</code>, and the rule is kept. If another environment overrides the rule,
      turn the flag off there first.
    </Notice>
  );
  return reviewEdits(place, source, [switched(true), [['targeting'], rule]], { ...change, note });
}

/** Shows the saved state. A click opens the review of the other one. */
export function Switch({ place, text, refusal }: { place: ConfigPlace; text: string; refusal?: string }): ReactElement {
  const { key } = place;
  const on = isOn(text);
  const opening = useMutation({
    mutationFn: () => reviewSwitch(place, on ? 'off' : 'on'),
    onError: (error) => tell(`${key} is not changed`, <Failure error={error} />),
  });
  return (
    <Button
      role="switch"
      aria-checked={on}
      aria-label={key}
      aria-busy={opening.isPending}
      refusal={refusal}
      onClick={() => opening.isPending || opening.mutate()}
    >
      <span className="track" />
      <span aria-hidden="true">{on ? 'On' : isEnabled(text) ? 'Killed' : 'Off'}</span>
    </Button>
  );
}

export function askForFlag(
  { project, environment }: Omit<ConfigPlace, 'key'>,
  environments: string[],
  onDone: (place: ConfigPlace) => void,
): void {
  ask({
    title: 'New flag',
    submit: 'Review',
    content: (
      <>
        <Field
          label="Key"
          name="key"
          required
          hint="Applications ask for the flag by this key, such as new-checkout."
        />
        <Select label="Values" name="type" options={Object.keys(TYPES)} />
        <Select label="Create in" name="environment" defaultValue={environment} options={environments} />
        <p className="muted">The flag starts off. A flag in a base reaches every environment above it.</p>
      </>
    ),
    action: async ({ text }) => {
      const place = { project, environment: text('environment'), key: text('key').trim() };
      await checkUnused(place);
      const variants = TYPES[text('type')] ?? {};
      const content = { state: 'DISABLED', variants, defaultVariant: Object.keys(variants)[0] };
      const body = { content, schema: { name: FLAG_SCHEMA.name } };
      review({
        title: `Create ${place.key} in ${place.environment}`,
        submit: 'Create flag',
        done: `${place.key} is created in ${place.environment}.`,
        message: `Create the flag ${place.key}`,
        call: () => request('put', CONFIG, { path: place, headers: { 'If-None-Match': '*' }, body }),
        onDone: () => onDone(place),
      });
    },
  });
}
