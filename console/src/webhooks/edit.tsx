// The dialogs that create and change a webhook, and rotate its secret. A secret is shown once.
import type { ReactElement } from 'react';
import { Overlap } from '../access/Overlap';
import { showOnce } from '../access/ShownOnce';
import { useEnvironments } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { Checkbox, Field, Select } from '../ui/controls';
import { ask, type FormValues } from '../ui/dialogs';
import { listed } from '../ui/format';

export type Webhook = Schemas['Webhook'];

export const WEBHOOKS = '/projects/{project}/webhooks';
export const WEBHOOK = '/projects/{project}/webhooks/{webhook}';

const FAMILIES = [
  'config.*',
  'schema.*',
  'environment.*',
  'policy.*',
  'change.*',
  'rollout.*',
  'contract.*',
  'alert.*',
  'instance.*',
  'join_token.*',
  'trust_rule.*',
];

function Choices({
  legend,
  name,
  all,
  chosen,
}: {
  legend: string;
  name: string;
  all: string[];
  chosen: string[];
}): ReactElement {
  return (
    <fieldset>
      <legend>{legend}</legend>
      <div className="choices short">
        {all.map((one) => (
          <Checkbox
            key={one}
            name={name}
            value={one}
            defaultChecked={chosen.includes(one)}
            label={<code>{one}</code>}
          />
        ))}
      </div>
    </fieldset>
  );
}

function Fields({ project, webhook }: { project: string; webhook?: Webhook }): ReactElement {
  const { url, format, events = [], environments = [] } = webhook ?? {};
  const known = useEnvironments(project).map(({ name }) => name);
  return (
    <>
      <Field
        label="URL"
        name="url"
        type="url"
        required
        maxLength={2000}
        defaultValue={url}
        hint="An address that is not public must be in the setting egress.allow."
      />
      <Select
        label="Format"
        name="format"
        defaultValue={format}
        options={[
          ['standard', 'Standard Webhooks'],
          ['slack', 'A message for Slack'],
        ]}
      />
      <Choices legend="Only these events" name="events" all={FAMILIES} chosen={events} />
      <Field
        label="And these single events"
        name="types"
        defaultValue={events.filter((type) => !FAMILIES.includes(type)).join(', ')}
        hint="Such as change.propose, change.apply. If you choose no event, all are sent."
      />
      <Choices
        legend="Only these environments"
        name="environments"
        all={[...new Set([...known, ...environments])]}
        chosen={environments}
      />
    </>
  );
}

function bodyOf({ text, all }: FormValues): Pick<Webhook, 'url' | 'format' | 'events' | 'environments'> {
  const events = [...new Set([...all('events'), ...(listed(text('types')) ?? [])])];
  if (!/^https?:\/\/[!-~]+$/.test(text('url')))
    throw new Error('The URL must begin with http:// or https://, and have only ASCII characters and no spaces.');
  return { url: text('url'), format: text('format') as Webhook['format'], events, environments: all('environments') };
}

function showSecret({ id, secret }: Webhook): void {
  showOnce({
    title: `The secret of webhook ${id}`,
    label: 'Secret',
    text: secret ?? '',
    about: 'The endpoint verifies each message with it, using any library for Standard Webhooks.',
  });
}

export function createWebhook(project: string): void {
  ask({
    title: 'New webhook',
    submit: 'Create webhook',
    content: <Fields project={project} />,
    action: async (values) =>
      showSecret((await send(request('post', WEBHOOKS, { path: { project }, body: bodyOf(values) }))).body),
  });
}

export function changeWebhook(project: string, webhook: Webhook): void {
  ask({
    title: `Change webhook ${webhook.id}`,
    submit: 'Save the webhook',
    done: 'The webhook is saved.',
    content: <Fields project={project} webhook={webhook} />,
    action: (values) => {
      // Only what was edited is sent, so that a concurrent change to another field stays.
      const form = (value: unknown): string => JSON.stringify([value].flat().sort());
      const edited = Object.entries(bodyOf(values)).filter(
        ([name, value]) => form(value) !== form(webhook[name as keyof Webhook]),
      );
      const body: Schemas['WebhookChange'] = Object.fromEntries(edited);
      // An empty list alone would keep its filter.
      const widened = { all_events: body.events?.length === 0, all_environments: body.environments?.length === 0 };
      return send(request('patch', WEBHOOK, { path: { project, webhook: webhook.id }, body: { ...body, ...widened } }));
    },
  });
}

export function rotateSecret(project: string, { id, previous_secret_expires_at }: Webhook): void {
  ask({
    title: `Rotate the secret of webhook ${id}`,
    submit: 'Rotate',
    content: (
      <Overlap label="The present secret stops signing" previousEnd={previous_secret_expires_at} holders="Receivers" />
    ),
    action: async ({ text }) => {
      const query = { overlap_seconds: Number(text('overlap')) };
      showSecret((await send(request('post', `${WEBHOOK}/rotate`, { path: { project, webhook: id }, query }))).body);
    },
  });
}

export function skipEvent(project: string, { id }: Webhook, event_id: string): void {
  ask({
    title: `Skip ${event_id}?`,
    submit: 'Skip the event',
    tone: 'danger',
    done: 'The event is skipped.',
    content: <p>The endpoint does not get this event, and later events no longer wait for it.</p>,
    action: () => send(request('post', `${WEBHOOK}/skip`, { path: { project, webhook: id }, body: { event_id } })),
  });
}
