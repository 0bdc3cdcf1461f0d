// The first page, made for an incident. Its requests do not grow with the number of projects.
import type { ReactElement } from 'react';
import { useLocation } from 'wouter';
import { AcrossProjects, grantsOf } from '../api/grants';
import { useProjects, useRead, useRefusals } from '../api/queries';
import { request } from '../api/request';
import { useSession } from '../api/session';
import { createProject } from '../start/createProject';
import { Button } from '../ui/controls';
import { PageHead, Section } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';
import { LastChanges } from './LastChanges';
import { Pending } from './Pending';
import { ProjectCard } from './ProjectCard';
import { Restarts } from './Restarts';
import { useOverview } from './useOverview';
import './home.css';

export default function HomePage(): ReactElement {
  const [, navigate] = useLocation();
  const projects = useProjects();
  const overview = useOverview();
  const refusal = useRefusals()('project:project:create');
  const session = useSession();
  // The session has the grants of the time of the sign-in.
  const caller = useRead(request('get', '/auth/me')).data?.body ?? (session.kind === 'open' && session.caller);
  return (
    <>
      <PageHead title="Home" summary="What needs attention and what has changed, in all your projects.">
        <Button tone="primary" icon="plus" refusal={refusal} onClick={() => createProject(navigate)}>
          New project
        </Button>
      </PageHead>
      {projects.data?.length === 0 ? (
        <Empty title="You have no project yet">
          {refusal ? 'Ask an administrator for a role in one.' : 'Create one for each team or product.'}
        </Empty>
      ) : (
        <AcrossProjects value={caller ? grantsOf(caller) : []}>
          <Pending overview={overview} />
          {projects.data && <Restarts projects={projects.data.map(({ name }) => name)} />}
          <LastChanges />
          <Section title="Projects">
            <Loaded query={projects}>
              {(all) => (
                <ul className="cards">
                  {all.map((project) => (
                    <li key={project.name}>
                      <ProjectCard project={project} overview={overview} />
                    </li>
                  ))}
                </ul>
              )}
            </Loaded>
          </Section>
        </AcrossProjects>
      )}
    </>
  );
}
