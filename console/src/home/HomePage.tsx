// The first page, made for an incident. Its requests do not grow with the number of projects.
import type { ReactElement } from 'react';
import { useLocation } from 'wouter';
import { Changes } from '../activity/Changes';
import { AcrossProjects, grantsOf } from '../api/grants';
import { POLL_MS, usePaged, useProjects, useRead, useRefusals } from '../api/queries';
import { request } from '../api/request';
import { useSession } from '../api/session';
import { hasCode } from '../api/transport';
import { createProject } from '../start/createProject';
import { Button } from '../ui/controls';
import { PageHead, PagedList, Section } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';
import { Pending } from './Pending';
import { ProjectCard } from './ProjectCard';
import { useOverview } from './useOverview';
import './home.css';

const CHANGES_STEP = 10;

function LastChanges(): ReactElement {
  const call = request('get', '/activity', { query: { include: 'values', page_size: CHANGES_STEP } });
  const list = usePaged(call, { pollMs: POLL_MS });
  return (
    <Section title="Last changes">
      {hasCode(list.query.error, 'forbidden') ? (
        <Empty title="You may not read configs" />
      ) : (
        <PagedList
          list={list}
          empty={<Empty title="Nothing has changed yet">The changes of all your projects appear here.</Empty>}
        >
          {(changes) => <Changes changes={changes} />}
        </PagedList>
      )}
    </Section>
  );
}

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
