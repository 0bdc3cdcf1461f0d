// The settings of a project: its display name, its environments, and its deletion.
import type { ReactElement } from 'react';
import { useLocation } from 'wouter';
import { CHECKING, useEnvironmentList, useEnvironments, useProjects, useRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { askForEnvironment } from '../matrix/environments';
import { Badge, Button, EnvironmentBadge, Field } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { Facts, PageHead, Section } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';
import { deleteEnvironment, deleteProject } from './deletion';
import { changeInheritance } from './inheritance';
import './settings.css';

function rename(project: string, present: string): void {
  ask({
    title: 'Change the display name',
    submit: 'Save the name',
    done: 'The display name is saved.',
    content: (
      <Field
        label="Display name"
        name="name"
        defaultValue={present}
        maxLength={200}
        hint={`Applications and links keep using ${project}.`}
      />
    ),
    action: ({ text }) =>
      send(request('patch', '/projects/{project}', { path: { project }, body: { display_name: text('name').trim() } })),
  });
}

function EnvironmentRow({ one, all }: { one: Schemas['Environment']; all: Schemas['Environment'][] }): ReactElement {
  const { project, name, base } = one;
  const refusals = useRefusals({ project, environment: name });
  const heirs = all.filter((other) => other.base === name).map((other) => other.name);
  const obstacle = heirs.length > 0 && `It is the base of ${heirs.join(', ')}. Change that first.`;
  return (
    <li className="row">
      <EnvironmentBadge name={name} />
      {one.abstract && <Badge>only a base</Badge>}
      <span className="muted">{base ? `inherits from ${base}` : 'inherits nothing'}</span>
      {one.secrets_withheld && <Badge tone="warn">without its secrets</Badge>}
      <span className="row push">
        <Button
          aria-label={`Change ${name}`}
          refusal={refusals('project:environment:write')}
          onClick={() => changeInheritance(one, all)}
        >
          Change
        </Button>
        <Button
          tone="danger"
          aria-label={`Delete ${name}`}
          refusal={refusals('project:environment:delete') ?? obstacle}
          onClick={() => deleteEnvironment(one)}
        >
          Delete
        </Button>
      </span>
    </li>
  );
}

export default function SettingsPage({ project }: { project: string }): ReactElement {
  const [, navigate] = useLocation();
  const refusals = useRefusals({ project });
  const list = useEnvironmentList(project);
  const environments = useEnvironments(project);
  const found = useProjects().data?.find(({ name }) => name === project);
  const unread = !list.data && (list.error?.message ?? CHECKING);
  return (
    <>
      <PageHead title="Settings" summary="The name and the environments of this project." />
      <Section
        title="Project"
        actions={
          <Button
            refusal={refusals('project:project:write')}
            onClick={() => rename(project, found?.display_name ?? '')}
          >
            Change the display name
          </Button>
        }
      >
        <Facts
          facts={{ Name: <code>{project}</code>, ...(found && { 'Display name': found.display_name || 'None' }) }}
        />
      </Section>
      <Section
        title="Environments"
        summary="An environment with a base gets all configs of that base, and stores only what differs."
        actions={
          <Button
            icon="plus"
            refusal={refusals('project:environment:write') ?? unread}
            onClick={() => askForEnvironment(project, environments)}
          >
            New environment
          </Button>
        }
      >
        <Loaded query={list}>
          {() =>
            environments.length === 0 ? (
              <Empty title="This project has no environments">Choose New environment. Configs live in one.</Empty>
            ) : (
              <ul className="panel environment-list" aria-label="Environments">
                {environments.map((one) => (
                  <EnvironmentRow key={one.name} one={one} all={environments} />
                ))}
              </ul>
            )
          }
        </Loaded>
      </Section>
      <Section
        title="Deletion"
        summary="Deleting the project removes its configs, their history and its API keys for good."
        actions={
          <Button
            tone="danger"
            refusal={refusals('project:project:delete') ?? unread}
            onClick={() => deleteProject(project, environments, () => navigate('/'))}
          >
            Delete the project
          </Button>
        }
      />
    </>
  );
}
