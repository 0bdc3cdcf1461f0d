// Replaces, seals or unseals one value. Each is a write of the environment's own layer, through the review.
import { useId, useState, type ReactElement } from 'react';
import { CONFIG, RawJson, request, type ConfigPlace } from '../api/request';
import { writableLayer, type ConfigSource } from '../config/source';
import { useShape } from '../editor/useShape';
import { ANY, shapeAt } from '../json/shape';
import { compact, setAt, stepsOf } from '../json/text';
import { review, type Change } from '../review/Review';
import { Button } from '../ui/controls';
import { Dialog, Form, ask, closeDialog, showDialog } from '../ui/dialogs';
import { valueName } from '../ui/format';
import { Notice } from '../ui/states';
import { writeCommands } from './commands';
import { SecretInput } from './SecretInput';

interface Target {
  place: ConfigPlace;
  source: ConfigSource;
  pointer: string;
  /** The environment whose layer has the value. */
  owner: string;
}

interface Write extends Pick<Change, 'submit' | 'done' | 'message'> {
  verb: 'Replace' | 'Seal' | 'Unseal';
  /** The new value as JSON text. */
  value?: string;
}

function reviewWrite({ place, source, pointer }: Target, { verb, value, ...change }: Write): void {
  const { text, mode, precondition: headers } = writableLayer(source);
  const content = new RawJson(compact(value ? setAt(text, stepsOf(pointer), value) : text));
  const body = { content, mode, ...(verb === 'Unseal' ? { unseal: [pointer] } : { secrets: [pointer] }) };
  review({
    ...change,
    title: `${verb} ${valueName(pointer)} of ${place.key} in ${place.environment}`,
    call: () => request('put', CONFIG, { path: place, headers, body }),
    commands: writeCommands(place, source, { pointers: [pointer], shape: ANY, hasSecrets: true }),
  });
}

function Replacement(target: Target): ReactElement {
  const { place, source, pointer, owner } = target;
  const [id, [value, setValue]] = [useId(), useState<string>()];
  const shape = useShape(place.project, source.effective?.meta.schema ?? undefined);
  const { type, description } = shapeAt(shape.data ?? ANY, stepsOf(pointer));
  const words = { submit: `Save to ${place.environment}`, done: 'The secret is replaced.' };
  return (
    <Dialog title={`Replace ${valueName(pointer)}`}>
      <Form
        submit="Review"
        beside={<Button onClick={closeDialog}>Cancel</Button>}
        action={async () => reviewWrite(target, { verb: 'Replace', value, ...words })}
      >
        <div className="field">
          <label htmlFor={id}>New value</label>
          <SecretInput id={id} name="the new value" required text={value} type={type} onText={setValue} />
          <small>{description} The review shows neither the old nor the new value.</small>
        </div>
        {owner !== place.environment && (
          <Notice>
            {place.environment} gets a secret of its own. That of {owner} stays as it is.
          </Notice>
        )}
      </Form>
    </Dialog>
  );
}

function seal(target: Target): void {
  const message = `Seal ${valueName(target.pointer)}`;
  reviewWrite(target, { verb: 'Seal', submit: 'Seal', done: 'The value is sealed. Rotate it next.', message });
}

/** Asks first, because the review has the plaintext. */
function unseal(target: Target): void {
  ask({
    title: `Unseal ${valueName(target.pointer)}?`,
    submit: 'Review',
    content: (
      <Notice tone="warn">
        The review may show the value. Once the change is saved, or its request is applied, everyone who may read this
        config can see it, and it stays in the history and in backups as plaintext.
      </Notice>
    ),
    action: async () =>
      reviewWrite(target, { verb: 'Unseal', submit: 'Unseal', done: 'The value is no longer a secret.' }),
  });
}

interface Props extends Target {
  isSecret: boolean;
  /** Why the caller may not change the config, and why not read its secrets. */
  refusals: { write?: string; reveal?: string };
}

export function SecretActions({ isSecret, refusals, ...target }: Props): ReactElement {
  const action = (verb: Write['verb'], onClick: () => void, refusal?: string | false): ReactElement => (
    <Button
      tone={verb === 'Replace' ? undefined : 'quiet'}
      aria-label={`${verb} ${valueName(target.pointer)}`}
      refusal={refusals.write ?? refusal}
      onClick={onClick}
    >
      {verb}
    </Button>
  );
  const inherited = target.owner !== target.place.environment && `The value is inherited. Do this in ${target.owner}.`;
  if (!isSecret) return action('Seal', () => seal(target), inherited);
  return (
    <>
      {action('Replace', () => showDialog(<Replacement {...target} />))}
      {action('Unseal', () => unseal(target), refusals.reveal ?? inherited)}
    </>
  );
}
