// The webhooks of a project, and one webhook with its attempts.
import type { ReactElement } from 'react';
import { Link, useLocation } from 'wouter';
import { useAction } from '../api/action';
import { POLL_MS, reload, usePaged, useRead, useRefusals, type Refusals } from '../api/queries';
import { request, type ApiRequest, type Schemas } from '../api/request';
import { send } from '../api/session';
import { useQueryString } from '../shell/links';
import { At, Badge, Button, EnvironmentBadges, When } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { announce, ask } from '../ui/dialogs';
import { sentence } from '../ui/format';
import { Facts, PageHead, PagedTable, Section } from '../ui/layout';
import { Empty, Failure, Loaded, Notice } from '../ui/states';
import { WEBHOOK, WEBHOOKS, changeWebhook, createWebhook, rotateSecret, skipEvent, type Webhook } from './edit';
import { stuckEvent } from './stuck';

const WRITE = 'project:webhook:write';

type Attempt = Schemas['WebhookAttempt'];

interface Props {
  project: string;
  webhook: Webhook;
  refusals: Refusals;
}

function State({ state }: Webhook): ReactElement {
  return <Badge tone={state === 'enabled' ? 'good' : state === 'failing' ? 'warn' : 'bad'}>{state}</Badge>;
}

const eventsOf = ({ events }: Webhook): ReactElement | string =>
  events.length > 0 ? <code>{events.join(', ')}</code> : 'All';
const environmentsOf = ({ environments }: Webhook): ReactElement | string =>
  environments.length > 0 ? <EnvironmentBadges names={environments} /> : 'All';
const outcomeOf = ({ status, error }: Attempt): string => (status ? `status ${status}` : (error ?? 'no response'));

function Attempts({ project, webhook, refusals }: Props): ReactElement {
  const refusal = refusals(WRITE);
  const path = { project, webhook: webhook.id };
  const list = usePaged(request('get', `${WEBHOOK}/attempts`, { path }), { pollMs: POLL_MS });
  const sending = useAction({ mutationFn: (call: ApiRequest<Attempt>) => send(call), onSettled: reload });
  const last = sending.data?.body;
  const stuck = stuckEvent(list.items);
  const test = (
    <Button
      icon="send"
      refusal={refusal}
      aria-busy={sending.isPending}
      onClick={() => sending.mutate(request('post', `${WEBHOOK}/test`, { path }))}
    >
      Send a test
    </Button>
  );
  return (
    <Section
      title="Attempts"
      summary="The newest first. A failed event is tried again, and later events wait for it."
      actions={test}
    >
      {sending.error && <Failure error={sending.error} />}
      {last && (
        <Notice tone={last.delivered ? 'good' : 'warn'}>
          <code>{last.event_type}</code> was {last.delivered ? 'delivered' : 'not delivered'}: {outcomeOf(last)}.
        </Notice>
      )}
      <PagedTable
        label="Attempts"
        list={list}
        empty={<Empty title="Nothing was sent yet">Send a test to see whether the endpoint answers.</Empty>}
        columns={{
          Event: ({ event_type, event_id, cause }) => (
            <>
              <code>{event_type}</code> {cause === 'redelivery' && <Badge>redelivery</Badge>}
              <small>{event_id}</small>
            </>
          ),
          Result: (attempt) => (
            <>
              <Badge tone={attempt.delivered ? 'good' : 'bad'}>{attempt.delivered ? 'delivered' : 'failed'}</Badge>{' '}
              {outcomeOf(attempt)}
            </>
          ),
          When: ({ created_at }) => <When at={created_at} />,
          Duration: ({ duration_ms }) => `${duration_ms.toLocaleString('en')} ms`,
          // Tests and gaps are not in the audit chain, from which an event is sent again.
          Actions: ({ event_id, event_type, cause }) => (
            <>
              {!event_type.startsWith('webhook.') && (
                <Button
                  aria-label={`Redeliver ${event_id}`}
                  refusal={refusal}
                  onClick={() => sending.mutate(request('post', `${WEBHOOK}/redeliver`, { path, body: { event_id } }))}
                >
                  Redeliver
                </Button>
              )}{' '}
              {cause === 'event' && event_id === stuck && (
                <Button
                  aria-label={`Skip ${event_id}`}
                  refusal={refusals(WRITE, 'change')}
                  onClick={() => skipEvent(project, webhook, event_id)}
                >
                  Skip
                </Button>
              )}
            </>
          ),
        }}
      />
    </Section>
  );
}

function Details({ project, webhook, refusals }: Props): ReactElement {
  const refusal = refusals(WRITE, 'change');
  const [, navigate] = useLocation();
  const { id, reason, failing_since, previous_secret_expires_at: previous } = webhook;
  const path = { project, webhook: id };
  const isDisabled = webhook.state === 'disabled';
  const switching = useAction({
    mutationFn: (enabled: boolean) => send(request('patch', WEBHOOK, { path, body: { enabled } })),
    onSuccess: (_, enabled) => announce(`The webhook is ${enabled ? 'enabled' : 'disabled'}.`),
    onSettled: reload,
  });
  const remove = (): void =>
    ask({
      title: `Delete webhook ${id}?`,
      submit: 'Delete',
      tone: 'danger',
      done: 'The webhook is deleted.',
      content: <p>Events that it has not received yet are never sent. To pause it, disable it instead.</p>,
      action: () => send(request('delete', WEBHOOK, { path })).then(() => navigate(`/projects/${project}/webhooks`)),
    });
  return (
    <>
      <PageHead title={`Webhook ${id}`} beside={<State {...webhook} />} summary={<code>{webhook.url}</code>}>
        <Button tone="danger" refusal={refusals(WRITE)} onClick={remove}>
          Delete
        </Button>
        <Button refusal={refusals(WRITE)} onClick={() => rotateSecret(project, webhook)}>
          Rotate secret
        </Button>
        <Button
          refusal={isDisabled ? refusal : refusals(WRITE)}
          aria-busy={switching.isPending}
          onClick={() => switching.mutate(isDisabled)}
        >
          {isDisabled ? 'Enable' : 'Disable'}
        </Button>
        <Button tone="primary" refusal={refusal} onClick={() => changeWebhook(project, webhook)}>
          Change
        </Button>
      </PageHead>
      {switching.error && <Failure error={switching.error} />}
      {isDisabled ? (
        <Notice tone="warn">
          {reason && sentence(reason)} Once it is enabled, it continues with the first event that it missed.
        </Notice>
      ) : (
        failing_since && (
          <Notice tone="warn">
            Deliveries have failed since <At time={failing_since} />. After three days, the webhook is disabled.
          </Notice>
        )
      )}
      <Facts
        facts={{
          Events: eventsOf(webhook),
          Environments: environmentsOf(webhook),
          Format: webhook.format,
          Created: <When at={webhook.created_at} />,
          ...(previous && new Date(previous) > new Date() && { 'Previous secret ends': <When at={previous} /> }),
        }}
      />
      <Attempts project={project} webhook={webhook} refusals={refusals} />
    </>
  );
}

function One({ project, id, refusals }: { project: string; id: number; refusals: Refusals }): ReactElement {
  const read = useRead(request('get', WEBHOOK, { path: { project, webhook: id } }), POLL_MS);
  return (
    <>
      {!read.data && <PageHead title={`Webhook ${id}`} />}
      <Loaded query={read}>{({ body }) => <Details project={project} webhook={body} refusals={refusals} />}</Loaded>
    </>
  );
}

function List({ project, refusal }: { project: string; refusal?: string }): ReactElement {
  const { link } = useQueryString();
  const call = request('get', WEBHOOKS, { path: { project } });
  return (
    <>
      <PageHead
        title="Webhooks"
        summary="Endpoints that get the events of this project: signed, in order, and at least once."
      >
        <CopyAs call={call} />
        <Button tone="primary" icon="plus" refusal={refusal} onClick={() => createWebhook(project)}>
          New webhook
        </Button>
      </PageHead>
      <PagedTable
        label="Webhooks"
        list={usePaged(call, { pollMs: POLL_MS })}
        empty={
          <Empty title="This project has no webhooks yet">
            Tell a chat about change requests, or start a pipeline when a config changes.
          </Empty>
        }
        columns={{
          Endpoint: ({ id, url }) => (
            <Link href={link({ id })}>
              <code>{url}</code>
            </Link>
          ),
          Events: eventsOf,
          Environments: environmentsOf,
          State: (webhook) => <State {...webhook} />,
        }}
      />
    </>
  );
}

export default function WebhooksPage({ project }: { project: string }): ReactElement {
  const id = Number(useQueryString().get('id'));
  const refusals = useRefusals({ project });
  return id ? (
    <One key={id} project={project} id={id} refusals={refusals} />
  ) : (
    <List project={project} refusal={refusals(WRITE, 'change')} />
  );
}
