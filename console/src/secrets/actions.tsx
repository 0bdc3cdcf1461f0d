// Replaces one value, or makes it secret or plain. Each is a write of the environment's own layer, through the review.
import { useId, useState, type ReactElement } from 'react';
import { CONFIG, RawJson, request, type ConfigPlace } from '../api/request';
import { readSource, writableLayer, type ConfigSource } from '../config/source';
import { jsonOf, type Entry } from '../editor/entry';
import { useShape } from '../editor/useShape';
import { ANY, shapeAt } from '../json/shape';
import { compact, setAt, stepsOf, textAt } from '../json/text';
import { review, type Change } from '../review/Review';
import { Button } from '../ui/controls';
import { Dialog, Form, ask, closeDialog, showDialog } from '../ui/dialogs';
import { valueName } from '../ui/format';
import { Notice } from '../ui/states';
import { writeCommands } from './commands';
import { SecretInput, secretEntry } from './SecretInput';

interface Target {
  place: ConfigPlace;
  source: ConfigSource;
  pointer: string;
  /** The environment whose layer has the value. */
  owner: string;
}

type Verb = 'Replace' | 'Make secret' | 'Make plain';

interface Write extends Pick<Change, 'submit' | 'done' | 'message' | 'onDone'> {
  verb: Verb;
  /** The new value as JSON text. */
  value?: string;
}

/** An action with its object, such as "Make /password secret". */
const phrase = (verb: Verb, pointer: string): string => verb.replace(/^\w+/, (word) => `${word} ${valueName(pointer)}`);

function reviewWrite({ place, source, pointer }: Target, { verb, value, ...change }: Write): void {
  const { text, mode, precondition: headers } = writableLayer(source);
  const content = new RawJson(compact(value ? setAt(text, stepsOf(pointer), value) : text));
  const body = { content, mode, ...(verb === 'Make plain' ? { unseal: [pointer] } : { secrets: [pointer] }) };
  review({
    ...change,
    title: `${phrase(verb, pointer)}: ${place.key} in ${place.environment}`,
    call: () => request('put', CONFIG, { path: place, headers, body }),
    commands: writeCommands(place, source, { pointers: [pointer], shape: ANY, hasSecrets: true }),
  });
}

/** `exposed` is the JSON text of a value that was made secret a moment ago. */
function Replacement({ exposed, ...target }: Target & { exposed?: string }): ReactElement {
  const { place, source, pointer, owner } = target;
  const id = useId();
  const [typed, setTyped] = useState<Entry>();
  const root = useShape(place.project, source.effective?.meta.schema ?? undefined);
  const shape = shapeAt(root.data ?? ANY, stepsOf(pointer));
  const entry = { kind: typed?.kind ?? secretEntry(exposed, shape).kind, typed: typed?.typed ?? '' };
  const action = async (): Promise<void> => {
    const { text: value, fault } = jsonOf(entry);
    if (fault) throw new Error(fault);
    if (value === 'null') throw new Error('A secret cannot be null. Remove its field in the editor instead.');
    const words = { submit: `Save to ${place.environment}`, done: 'The secret is replaced.' };
    // Making the value secret has changed the config.
    const latest = exposed ? await readSource(place) : source;
    reviewWrite({ ...target, source: latest }, { verb: 'Replace', value, ...words });
  };
  return (
    <Dialog title={phrase('Replace', pointer)}>
      <Form
        submit="Review"
        beside={<Button onClick={closeDialog}>{exposed ? 'Later' : 'Cancel'}</Button>}
        action={action}
      >
        {exposed && (
          <Notice tone="warn">
            The value is secret now, but everyone who may read this config could see it, and backups have it. Replace it
            with a new value, and revoke the old one where it was issued.
          </Notice>
        )}
        <div className="field">
          <label htmlFor={id}>New value</label>
          <SecretInput id={id} name="the new value" required entry={entry} shape={shape} onEntry={setTyped} />
          <small>{shape.description} The review shows neither the old nor the new value.</small>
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

/** Offers the next step too, unless the change is only proposed. */
function seal(target: Target): void {
  const { place, source, pointer } = target;
  const exposed = textAt(source.effective?.text ?? '', stepsOf(pointer));
  const here = location.href;
  const offer = (latest: ConfigSource): void => {
    if (location.href === here && latest.effective?.meta.secrets?.includes(pointer))
      showDialog(<Replacement {...target} exposed={exposed} />);
  };
  reviewWrite(target, {
    verb: 'Make secret',
    submit: 'Make secret',
    done: 'The value is secret. Replace it next.',
    message: phrase('Make secret', pointer),
    // If this read fails, the confirmation has named the next step, and the page has its button.
    onDone: () => void readSource(place).then(offer, () => undefined),
  });
}

/** Asks first, because the review has the plaintext. */
function unseal(target: Target): void {
  ask({
    title: `${phrase('Make plain', target.pointer)}?`,
    submit: 'Review',
    content: (
      <Notice tone="warn">
        The review may show the value. Once the change is saved, or its request is applied, everyone who may read this
        config can see it, and it stays in the history and in backups as plaintext.
      </Notice>
    ),
    action: async () =>
      reviewWrite(target, { verb: 'Make plain', submit: 'Make plain', done: 'The value is no longer a secret.' }),
  });
}

interface Props extends Target {
  isSecret: boolean;
  /** Why the caller may not change the config, and why not read its secrets. */
  refusals: { write?: string; reveal?: string };
}

export function SecretActions({ isSecret, refusals, ...target }: Props): ReactElement {
  const action = (verb: Verb, onClick: () => void, refusal?: string | false): ReactElement => (
    <Button
      tone={verb === 'Replace' ? undefined : 'quiet'}
      aria-label={`${verb}${verb === 'Replace' ? '' : ':'} ${valueName(target.pointer)}`}
      refusal={refusals.write ?? refusal}
      onClick={onClick}
    >
      {verb}
    </Button>
  );
  const inherited = target.owner !== target.place.environment && `The value is inherited. Do this in ${target.owner}.`;
  if (!isSecret) return action('Make secret', () => seal(target), inherited);
  return (
    <>
      {action('Replace', () => showDialog(<Replacement {...target} />))}
      {action('Make plain', () => unseal(target), refusals.reveal ?? inherited)}
    </>
  );
}
