// The projects that the caller may read, with the trouble of each.
import { useState, type ReactElement } from 'react';
import { Link, useLocation } from 'wouter';
import { useProjects, useRefusals } from '../api/queries';
import { ProjectMarks } from '../attention/ProjectMarks';
import { createProject } from '../start/createProject';
import { Badge, Button, When } from '../ui/controls';
import { PageHead } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';

/** Each project takes two requests, so only so many are checked at a time. */
const CHECKED_STEP = 24;

export function ProjectsPage(): ReactElement {
  const [, navigate] = useLocation();
  const projects = useProjects();
  const refusal = useRefusals()('project:project:create');
  const [checked, setChecked] = useState(CHECKED_STEP);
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
              {all.map(({ name, display_name, created_at, suspension }, at) => (
                <li key={name}>
                  <Link className="panel" href={`/projects/${name}`}>
                    <strong>
                      {display_name || name} {suspension && <Badge tone="warn">suspended</Badge>}
                    </strong>
                    <span className="muted">
                      <code>{name}</code> · created <When at={created_at} />
                    </span>
                    <ProjectMarks project={name} isChecked={at < checked} />
                  </Link>
                </li>
              ))}
            </ul>
          )
        }
      </Loaded>
      {checked < (projects.data?.length ?? 0) && (
        <div>
          <Button onClick={() => setChecked(checked + CHECKED_STEP)}>Check more projects for alerts</Button>
        </div>
      )}
    </>
  );
}
