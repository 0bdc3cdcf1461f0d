// Organisations: projects with shared members.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { mayHave, usePaged, useProjects, useRefusals } from '../api/queries';
import { CREATE_ONLY, request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { useQueryString } from '../shell/links';
import { NameField } from '../start/NameField';
import { Button, Checkbox, Field, Select } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { PagedTable, Section } from '../ui/layout';
import { Empty } from '../ui/states';
import { Confirmed } from './confirm';
import { Members } from './Members';

const ONE = '/organisations/{organisation}';

function edit(current?: Schemas['Organisation']): void {
  ask({
    title: current ? `Organisation ${current.name}` : 'New organisation',
    submit: 'Save the organisation',
    done: 'The organisation is saved.',
    content: (
      <>
        <NameField fixed={current?.name} />
        <Field label="Display name" name="display" required defaultValue={current?.display_name} />
        <Checkbox
          label="Its users need a second factor"
          name="factor"
          defaultChecked={current?.second_factor_required}
        />
      </>
    ),
    action: ({ text }) =>
      send(
        request('put', ONE, {
          path: { organisation: text('name') },
          headers: current ? undefined : CREATE_ONLY,
          body: { display_name: text('display'), second_factor_required: text('factor') !== '' },
        }),
      ),
  });
}

function Projects({ organisation, refusal }: { organisation: string; refusal?: string }): ReactElement {
  const names = (useProjects().data ?? []).map(({ name }) => name);
  const add = (): void =>
    ask({
      title: `Add a project to ${organisation}`,
      submit: 'Add',
      done: 'The project is added.',
      content: <Select label="Project" name="project" options={names} />,
      action: ({ text }) =>
        send(request('put', `${ONE}/projects/{project}`, { path: { organisation, project: text('project') } })),
    });
  return (
    <Section
      title={`Projects of ${organisation}`}
      actions={
        <Button refusal={refusal} onClick={add}>
          Add a project
        </Button>
      }
    >
      <PagedTable
        label="Projects of the organisation"
        list={usePaged(request('get', `${ONE}/projects`, { path: { organisation } }))}
        empty={
          <Empty title="The organisation has no projects">
            Its members get their roles in each project that you add.
          </Empty>
        }
        columns={{
          Project: ({ project }) => <Link href={`/projects/${project}`}>{project}</Link>,
          Actions: ({ project }) => (
            <Confirmed
              verb="Remove"
              what={project}
              consequence="The members of the organisation lose their roles in this project."
              refusal={refusal}
              call={request('delete', `${ONE}/projects/{project}`, { path: { organisation, project } })}
            />
          ),
        }}
      />
    </Section>
  );
}

export function Organisations(): ReactElement {
  const { get, link } = useQueryString();
  const refusal = useRefusals()('platform:organisation:write');
  const list = usePaged(request('get', '/organisations'));
  const organisation = get('organisation');
  return (
    <>
      <Section
        title="Organisations"
        actions={
          <Button tone="primary" icon="plus" refusal={refusal} onClick={() => edit()}>
            New organisation
          </Button>
        }
      >
        <PagedTable
          label="Organisations"
          list={list}
          empty={
            <Empty title="There are no organisations yet">
              An organisation gives its members a role in all of its projects.
            </Empty>
          }
          columns={{
            Organisation: ({ name, display_name }) => (
              <>
                <Link href={link({ organisation: name })}>{name}</Link>
                <small>{display_name}</small>
              </>
            ),
            'Second factor': (one) => (one.second_factor_required ? 'Required' : 'Optional'),
            Actions: (one) => (
              <>
                <Button aria-label={`Change ${one.name}`} refusal={refusal} onClick={() => edit(one)}>
                  Change
                </Button>
                <Confirmed
                  verb="Delete"
                  what={one.name}
                  consequence="Its members lose their roles. Its projects stay."
                  refusal={refusal}
                  call={request('delete', ONE, { path: { organisation: one.name } })}
                />
              </>
            ),
          }}
        />
      </Section>
      {mayHave(list, organisation) && (
        <>
          <Projects organisation={organisation} refusal={refusal} />
          <Members scope={{ organisation }} />
        </>
      )}
    </>
  );
}
