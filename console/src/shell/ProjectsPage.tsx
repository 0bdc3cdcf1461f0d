// The projects that the caller may read.
import type { ReactElement } from 'react';
import { Link, useLocation } from 'wouter';
import { useProjects, useRefusals } from '../api/queries';
import { request } from '../api/request';
import { send } from '../api/session';
import { Badge, Button, Field, When } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { PageHead } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';

export function ProjectsPage(): ReactElement {
  const [, navigate] = useLocation();
  const [projects, refusal] = [useProjects(), useRefusals()('project:project:create')];
  const create = (): void =>
    ask({
      title: 'New project',
      submit: 'Create project',
      done: 'The project is created.',
      content: (
        <>
          <Field
            label="Name"
            name="name"
            required
            hint="Lower-case letters, digits and hyphens. It is part of every URL."
          />
          <Field label="Display name" name="display" />
        </>
      ),
      action: async ({ text }) => {
        await send(
          request('post', '/projects', { body: { name: text('name'), display_name: text('display') || undefined } }),
        );
        navigate(`/projects/${text('name')}`);
      },
    });
  return (
    <>
      <PageHead title="Projects" summary="Each project has its own environments, schemas, members and quotas.">
        <Button tone="primary" icon="plus" refusal={refusal} onClick={create}>
          New project
        </Button>
      </PageHead>
      <Loaded query={projects}>
        {(all) =>
          all.length === 0 ? (
            <Empty title="You have no project yet">
              {refusal ? 'Ask an administrator for a role in one.' : 'Create one for each team or product.'}
            </Empty>
          ) : (
            <ul className="cards">
              {all.map(({ name, display_name, created_at, suspension }) => (
                <li key={name}>
                  <Link className="panel" href={`/projects/${name}`}>
                    <strong>
                      {display_name || name} {suspension && <Badge tone="warn">suspended</Badge>}
                    </strong>
                    <span className="muted">
                      <code>{name}</code> · created <When at={created_at} />
                    </span>
                  </Link>
                </li>
              ))}
            </ul>
          )
        }
      </Loaded>
    </>
  );
}
