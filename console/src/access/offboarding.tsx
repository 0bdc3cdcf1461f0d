// The offboarding of a user: a preview in which credentials can be handed over, and then the result.
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useState, type ReactElement } from 'react';
import { reload } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { Badge, Button, Checkbox } from '../ui/controls';
import { Dialog, Form, closeDialog, showDialog, tell } from '../ui/dialogs';
import { counted, sentence, withLocalTimes } from '../ui/format';
import { Table } from '../ui/layout';
import { Empty, Loaded, Notice, WarningNotices } from '../ui/states';
import { showOnce } from './ShownOnce';

const OFFBOARDING = '/users/{user}/offboarding';

type Item = Schemas['OffboardingItem'];

/** Kinds whose id names their project or scope. */
const PLACED = ['role', 'api_key', 'join_token', 'trust_rule', 'webhook', 'change_request', 'approval'];

const kindOf = ({ kind }: Item): string => kind.replaceAll('_', ' ').replace('api', 'API');

function ItemName(item: Item): ReactElement {
  return (
    <>
      <Badge>{kindOf(item)}</Badge> {withLocalTimes(item.name)}
      {PLACED.includes(item.kind) && (
        <small>
          <code>{item.id}</code>
        </small>
      )}
      {item.reason && <small>{sentence(withLocalTimes(item.reason))}</small>}
    </>
  );
}

function Effect({ effect, instances, obstacle }: Item): ReactElement {
  return (
    <>
      {sentence(withLocalTimes(effect))}
      {instances.length > 0 && (
        <details>
          <summary>{counted(instances.length, 'instance')}</summary>
          {instances.join(', ')}
        </details>
      )}
      {obstacle && <Notice tone="warn">{sentence(obstacle)}</Notice>}
    </>
  );
}

function Result({ items, complete, warnings }: Schemas['Offboarding']): ReactElement {
  return (
    <>
      {!complete && (
        <Notice tone="warn">
          The offboarding is not complete. Remove any obstacle and repeat it. Choose again what you hand over.
        </Notice>
      )}
      <Table
        label="Not done"
        items={items.filter(({ done }) => !done)}
        columns={{ 'Not done': ItemName, Obstacle: ({ obstacle }) => obstacle && sentence(obstacle) }}
      />
      <WarningNotices texts={warnings} />
      <Table
        label="Done"
        items={items.filter(({ done }) => done)}
        columns={{
          Item: ItemName,
          Effect,
          Result: ({ action }) => <Badge tone="good">{action === 'hand_over' ? 'handed over' : 'revoked'}</Badge>,
        }}
      />
    </>
  );
}

function showResult(email: string, result: Schemas['Offboarding']): void {
  const title = result.complete ? `${email} is offboarded` : `${email} may still have access`;
  const secrets = result.items.flatMap(({ id, name, secret }) => (secret ? [`${name} (${id})\n${secret}`] : []));
  if (secrets.length === 0) return tell(title, <Result {...result} />, 'wide');
  showOnce({
    title,
    label: 'New secrets',
    text: secrets.join('\n\n'),
    about: 'The old secrets no longer work.',
    below: <Result {...result} />,
    kind: 'wide',
  });
}

function Preview({ user }: { user: Schemas['User'] }): ReactElement {
  const [kept, setKept] = useState<string[]>([]);
  const options = { path: { user: user.id }, body: { hand_over: kept } };
  const preview = useQuery({
    queryKey: ['dry run', OFFBOARDING, options],
    queryFn: () => send(request('post', `${OFFBOARDING}/preview`, options)),
    placeholderData: keepPreviousData,
    gcTime: 0,
  });
  const offboard = async (): Promise<void> => {
    showResult(user.email, (await send(request('post', OFFBOARDING, options))).body);
    void reload();
  };
  return (
    <Loaded query={preview}>
      {({ body: { items, warnings } }) => (
        <Form submit="Offboard" tone="danger" action={offboard} beside={<Button onClick={closeDialog}>Cancel</Button>}>
          <p>Each item is revoked, unless you hand it over to yourself. This cannot be undone.</p>
          <Table
            label="Access of the user"
            items={items}
            empty={<Empty title="The user has no access left" />}
            columns={{
              Item: ItemName,
              Effect,
              Actions: (item) =>
                item.can_hand_over && (
                  <Checkbox
                    label="Hand over"
                    aria-label={`Hand over the ${kindOf(item)} ${item.name}`}
                    checked={kept.includes(item.id)}
                    onChange={({ target }) =>
                      setKept(target.checked ? [...kept, item.id] : kept.filter((id) => id !== item.id))
                    }
                  />
                ),
            }}
          />
          <WarningNotices texts={warnings} />
        </Form>
      )}
    </Loaded>
  );
}

export function askToOffboard(user: Schemas['User']): void {
  showDialog(
    <Dialog title={`Offboard ${user.email}?`} kind="wide">
      <Preview user={user} />
    </Dialog>,
  );
}
