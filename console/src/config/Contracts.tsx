// The contracts of a config: what each of its consumers can read.
import type { ReactElement } from 'react';
import { Confirmed } from '../access/confirm';
import { POLL_MS, useAll, useRead, useRefusals } from '../api/queries';
import { CONFIG, RawJson, request, type ConfigPlace } from '../api/request';
import { send } from '../api/session';
import { inferSchema } from '../json/infer';
import { compact, parse, pretty } from '../json/text';
import { Badge, Button, Checkbox, Copyable, Field, TextArea, When } from '../ui/controls';
import { ask, tell } from '../ui/dialogs';
import { actorName } from '../ui/format';
import { Section, Table } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';

const CONTRACT = `${CONFIG}/contracts/{consumer}` as const;
/** A larger document does not suggest a schema. */
const INFERRED_BYTES_MAX = 32 * 1024;

function register(place: ConfigPlace, document?: string): void {
  const first = document && document.length <= INFERRED_BYTES_MAX ? inferSchema([document]) : '{}';
  ask({
    title: `Register a contract for ${place.key}`,
    submit: 'Register',
    done: 'The contract is in force.',
    content: (
      <>
        <Field
          label="Consumer"
          name="consumer"
          required
          hint="With its release, such as proxy-2.4. It replaces a contract of that name."
        />
        <TextArea label="JSON Schema of what it can read" name="schema" required rows={12} defaultValue={first} />
        <Checkbox
          name="permanent"
          defaultChecked
          label="Keep it until it is deleted, and apply it to the environments that inherit from this one"
        />
        <small>Otherwise it holds only here, and is retired after 24 hours without a live instance.</small>
      </>
    ),
    action: async ({ text }) => {
      const { fault } = parse(text('schema'));
      if (fault) throw new Error(`The schema is not JSON. ${fault.message}`);
      const body = { schema: new RawJson(compact(text('schema'))), permanent: text('permanent') !== '' };
      await send(request('put', CONTRACT, { path: { ...place, consumer: text('consumer').trim() }, body }));
    },
  });
}

function ContractSchema({ place, consumer }: { place: ConfigPlace; consumer: string }): ReactElement {
  return (
    <div className="documents">
      <Loaded query={useRead(request('get', CONTRACT, { path: { ...place, consumer } }))}>
        {(reply) => <Copyable label="Schema" text={pretty(reply.raw('schema') ?? 'true')} />}
      </Loaded>
    </div>
  );
}

/** `document` is the effective one, from which a first schema is inferred. */
export function Contracts({ place, document }: { place: ConfigPlace; document?: string }): ReactElement {
  const { project, environment, key } = place;
  const call = request('get', '/projects/{project}/environments/{environment}/contracts', {
    path: { project, environment },
    query: { key },
  });
  const contracts = useAll(call, POLL_MS);
  const refusals = useRefusals(place);
  return (
    <Section
      title="Contracts"
      summary="Guardian refuses a change that one of these consumers cannot read."
      actions={
        <Button icon="plus" refusal={refusals('config:contract:write')} onClick={() => register(place, document)}>
          Register a contract
        </Button>
      }
    >
      <Loaded query={contracts}>
        {(items) => (
          <Table
            label="Contracts"
            items={items}
            empty={
              <Empty title="This config has no contracts">
                A contract is a schema of what one release of a consumer can read. Its pipeline usually registers it.
              </Empty>
            }
            columns={{
              Consumer: ({ consumer, environment: owner }) => (
                <>
                  <code>{consumer}</code>
                  {owner !== environment && <small>Inherited from {owner}</small>}
                </>
              ),
              State: ({ suspended }) => (
                <>
                  <Badge tone={suspended ? 'warn' : 'good'}>{suspended ? 'suspended' : 'in force'}</Badge>
                  {suspended && <small>Until a document satisfies it again</small>}
                </>
              ),
              Retired: ({ permanent }) => (permanent ? 'Never' : 'After 24 hours without a live instance'),
              Registered: ({ updated_at, updated_by }) => (
                <>
                  <When at={updated_at} />
                  <small>{actorName(updated_by, {})}</small>
                </>
              ),
              Actions: ({ consumer, environment: owner }) => (
                <>
                  <Button
                    aria-label={`Show the schema of ${consumer}`}
                    onClick={() =>
                      tell(`The contract of ${consumer}`, <ContractSchema place={place} consumer={consumer} />)
                    }
                  >
                    Schema
                  </Button>
                  <Confirmed
                    verb="Delete"
                    what={`the contract of ${consumer}`}
                    consequence="Changes that this consumer cannot read are accepted from then on."
                    refusal={
                      owner === environment
                        ? refusals('config:contract:write', 'change')
                        : `The contract is inherited. Delete it in ${owner}.`
                    }
                    call={request('delete', CONTRACT, { path: { ...place, consumer } })}
                  />
                </>
              ),
            }}
          />
        )}
      </Loaded>
    </Section>
  );
}
