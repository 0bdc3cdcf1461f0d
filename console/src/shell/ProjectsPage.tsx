// The projects that the caller may read.
import type { ReactElement } from 'react';
import { Link, useLocation } from 'wouter';
import { useProjects, useRefusals } from '../api/queries';
import { createProject } from '../start/createProject';
import { Badge, Button, When } from '../ui/controls';
import { PageHead } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';

export function ProjectsPage(): ReactElement {
  const [, navigate] = useLocation();
  const [projects, refusal] = [useProjects(), useRefusals()('project:project:create')];
  return (
    <>
      <PageHead title="Projects" summary="Each project has its own environments, schemas, members and quotas.">
        <Button tone="primary" icon="plus" refusal={refusal} onClick={() => createProject(navigate)}>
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
