// The changes to a flag. Each is a write of the environment's own layer, through the review.
import { useMutation } from '@tanstack/react-query';
import type { ReactElement } from 'react';
import { CONFIG, RawJson, request, type ConfigPlace } from '../api/request';
import { send } from '../api/session';
import { checkUnused, readBase, readSource, type ConfigSource } from '../config/source';
import { review, type Change } from '../review/Review';
import { FLAG_SCHEMA, isBuiltIn } from '../schemas/builtIn';
import { Button, Field, Select } from '../ui/controls';
import { ask, tell } from '../ui/dialogs';
import { Failure, Notice } from '../ui/states';
import { edited, editedLayer, switched, type Edit } from './definition';

export const OFF_MEANS = 'While a flag is off, applications use the default value in their code.';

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

/** Shows the saved state. A click opens the review of the other one. */
export function Switch({ place, on, refusal }: { place: ConfigPlace; on: boolean; refusal?: string }): ReactElement {
  const [{ key, environment }, next] = [place, on ? 'off' : 'on'];
  const opening = useMutation({
    mutationFn: async () =>
      reviewEdits(place, await readSource(place), [switched(!on)], {
        title: `Turn ${key} ${next} in ${environment}`,
        submit: `Turn ${next}`,
        done: `${key} is ${next} in ${environment}.`,
        note: on && <Notice>{OFF_MEANS}</Notice>,
      }),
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
      <span aria-hidden="true">{on ? 'On' : 'Off'}</span>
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
