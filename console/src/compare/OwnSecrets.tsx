// A promotion leaves secrets out, so the target's schema may refuse it. This asks for the target's own secrets, and
// writes them with the part of the config that they are in.
import { useId, useState, type ReactElement } from 'react';
import { CONFIG, RawJson, request, type ConfigPlace, type Schemas } from '../api/request';
import { readLayer, readSource, writableLayer, type ConfigSource, type Layer } from '../config/source';
import { jsonOf, type Entry } from '../editor/entry';
import { useShape } from '../editor/useShape';
import { sealedValues } from '../json/secret';
import { ANY, shapeAt, type Shape } from '../json/shape';
import { compact, setAt, stepsOf, textAt } from '../json/text';
import { review } from '../review/Review';
import { writeCommands } from '../secrets/commands';
import { SecretInput, secretEntry } from '../secrets/SecretInput';
import { Button } from '../ui/controls';
import { Dialog, Form, IncompleteForm, closeDialog } from '../ui/dialogs';
import { valueName } from '../ui/format';
import { Notice } from '../ui/states';
import type { Promotion } from './outcome';

interface Lack {
  /** The config in the target. */
  place: ConfigPlace;
  target: ConfigSource;
  /** The effective document of the source. */
  promoted: Layer;
  /** The secrets of the source that the target lacks. */
  pointers: string[];
}

/** The first refused config whose missing secret may be the cause. */
export async function findLack(
  project: string,
  { from, to, keys }: Promotion,
  failures: Schemas['DocumentFailure'][],
): Promise<Lack | undefined> {
  for (const { key, errors } of failures.filter((one) => one.environment === to && keys.includes(one.key))) {
    const around = errors.filter(({ keyword }) => ['required', 'anyOf', 'oneOf'].includes(keyword));
    if (around.length === 0) continue;
    const place = { project, environment: to, key };
    const [promoted, target] = await Promise.all([readLayer({ ...place, environment: from }), readSource(place)]);
    const pointers = [...sealedValues(promoted?.text ?? '').keys()].filter(
      (pointer) => textAt(target.effective?.text ?? '', stepsOf(pointer)) === undefined,
    );
    const isCause = (pointer: string): boolean => around.some((error) => pointer.startsWith(`${error.pointer}/`));
    if (promoted && pointers.some(isCause)) return { place, target, promoted, pointers };
  }
  return undefined;
}

/** The target's layer with the secrets, and with the objects around them that it lacks. A missing value is left out. */
function layerWith({ target, promoted, pointers }: Lack, values: Map<string, string | undefined>): string {
  const filled = pointers.reduce((text, one) => setAt(text, stepsOf(one), values.get(one)), promoted.text);
  const present = target.effective?.text;
  if (present === undefined) return filled;
  return pointers.reduce((layer, pointer) => {
    const steps = stepsOf(pointer);
    const absent = steps.findIndex((_, at) => (textAt(present, steps.slice(0, at + 1)) ?? 'null') === 'null');
    const path = steps.slice(0, absent + 1);
    return values.has(pointer) ? setAt(layer, path, textAt(filled, path)) : layer;
  }, writableLayer(target).text);
}

interface FieldProps {
  pointer: string;
  entry: Entry;
  shape: Shape;
  onEntry: (entry: Entry) => void;
}

function SecretField({ pointer, ...input }: FieldProps): ReactElement {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{valueName(pointer)}</label>
      <SecretInput id={id} name={valueName(pointer)} {...input} />
      {input.shape.description && <small>{input.shape.description}</small>}
    </div>
  );
}

export function OwnSecrets({ lack, promotion: { from, keys } }: { lack: Lack; promotion: Promotion }): ReactElement {
  const { place, target, promoted, pointers } = lack;
  const { project, environment: to, key } = place;
  const schema = target.effective?.meta.schema ?? promoted.meta.schema ?? undefined;
  const root = useShape(project, schema).data ?? ANY;
  const [typed, setTyped] = useState<Record<string, Entry>>({});
  const fields = pointers.map((pointer) => {
    const shape = shapeAt(root, stepsOf(pointer));
    const kind = typed[pointer]?.kind ?? secretEntry(undefined, shape).kind;
    return { pointer, shape, entry: { kind, typed: typed[pointer]?.typed ?? '' } };
  });
  const action = async (): Promise<void> => {
    const values = new Map<string, string | undefined>();
    for (const { pointer, entry } of fields.filter((one) => one.entry.typed)) {
      const { text, fault } = jsonOf(entry);
      if (fault) throw new IncompleteForm(`${valueName(pointer)}: ${fault}`);
      values.set(pointer, text);
    }
    if (values.size === 0) throw new IncompleteForm(`Type the secret that ${to} needs.`);

    const { mode, precondition: headers } = writableLayer(target);
    const secrets = [...values.keys()];
    const content = new RawJson(compact(layerWith(lack, values)));
    const binding = schema && !target.effective?.meta.schema ? { name: schema.name } : undefined;
    const isAll = !target.effective && keys.length === 1;
    review({
      title: `${target.effective ? 'Change' : 'Create'} ${key} in ${to}`,
      submit: `Save to ${to}`,
      done: `${key} is saved in ${to}.${isAll ? '' : ' Promote again for the rest.'}`,
      call: () => request('put', CONFIG, { path: place, headers, body: { content, mode, schema: binding, secrets } }),
      commands: writeCommands(place, target, { pointers: secrets, shape: root, hasSecrets: true }),
    });
  };
  return (
    <Dialog title={`${to} needs its own secrets for ${key}`}>
      <Form submit="Review" beside={<Button onClick={closeDialog}>Cancel</Button>} action={action}>
        <p>
          A promotion never copies a secret, and the schema refuses <code>{key}</code> without one. Type the values for{' '}
          {to}, and leave out those that it does not need.
        </p>
        {fields.map((one) => (
          <SecretField key={one.pointer} {...one} onEntry={(entry) => setTyped({ ...typed, [one.pointer]: entry })} />
        ))}
        <Notice>
          {target.effective
            ? `This adds only the secrets and the objects that they are in, with the values of ${from}.`
            : `This creates ${key} in ${to}, with all other values that ${from} gets.`}
          {(target.effective || keys.length > 1) && ' Promote again afterwards, for the other differences.'}
        </Notice>
      </Form>
    </Dialog>
  );
}
