// The maximum age of the secret values of a project, and the values that are older.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { CHECKING, useRead, useRefusals } from '../api/queries';
import { request } from '../api/request';
import { send } from '../api/session';
import { configHref } from '../shell/links';
import { Button, EnvironmentBadge, Field, When } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { counted, valueName } from '../ui/format';
import { Section, Table } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';

const SECRET_POLICY = '/projects/{project}/secret-policy';

function change(project: string, days?: number | null): void {
  ask({
    title: 'Maximum age of secret values',
    submit: 'Save the maximum age',
    done: 'The maximum age is saved.',
    content: (
      <Field
        label="Days"
        name="days"
        type="number"
        min={1}
        max={36_500}
        defaultValue={days ?? ''}
        hint="Empty for none."
      />
    ),
    action: ({ text }) => {
      const body = { max_age_days: text('days') ? Number(text('days')) : null };
      return send(request('put', SECRET_POLICY, { path: { project }, body }));
    },
  });
}

export function SecretAge({ project }: { project: string }): ReactElement {
  const refusals = useRefusals({ project });
  const hidden = refusals('project:project:read');
  const policy = useRead(hidden ? undefined : request('get', SECRET_POLICY, { path: { project } }));
  if (hidden && hidden !== CHECKING) return <Section title="Age of secret values" summary={hidden} />;
  return (
    <Loaded query={policy}>
      {({ body: { max_age_days: days, overdue = [] } }) => (
        <Section
          title="Age of secret values"
          summary={
            days
              ? `A value that is older than ${counted(days, 'day')} opens an alert.`
              : 'Set a maximum age to get an alert when a value is due for rotation.'
          }
          actions={
            <Button refusal={refusals('project:project:write')} onClick={() => change(project, days)}>
              Set the maximum age
            </Button>
          }
        >
          <Table
            label="Overdue secret values"
            items={overdue}
            empty={!!days && <Empty title="No value is overdue in the configs that you may read" />}
            columns={{
              Environment: ({ environment }) => <EnvironmentBadge name={environment} />,
              Config: ({ environment, key }) => (
                <Link href={configHref({ project, environment, key })}>
                  <code>{key}</code>
                </Link>
              ),
              'Overdue value': ({ pointer }) => <code>{valueName(pointer)}</code>,
              Written: ({ written_at }) => <When at={written_at} />,
            }}
          />
        </Section>
      )}
    </Loaded>
  );
}
