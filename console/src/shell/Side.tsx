// The navigation beside the pages. A project without configs shows only the pages of its first steps.
import { useState, type ReactElement, type ReactNode } from 'react';
import { Link, useLocation } from 'wouter';
import {
  CHECKING,
  INBOX_MAX,
  POLL_MS,
  useInbox,
  useProjects,
  useProposals,
  useRead,
  useReadyRequests,
  useRefusals,
} from '../api/queries';
import { request } from '../api/request';
import { Button } from '../ui/controls';
import { Icon } from '../ui/Icon';
import { FIRST_PAGES, OWN_PAGES, PLATFORM_PAGES, projectGroups, projectPages, type Destination } from './navigation';

interface Page {
  items: unknown[];
  next_page_token: string;
}

function Count({ count, isCut }: { count: number; isCut: boolean }): ReactNode {
  if (count === 0) return null;
  return (
    <span className="count">
      {count}
      {isCut && '+'}
    </span>
  );
}

function InboxCount(): ReactElement {
  const lists = [useInbox(), useProposals(), useReadyRequests()].map(({ data }) => data?.body.items ?? []);
  return <Count count={lists.flat().length} isCut={lists.some(({ length }) => length >= INBOX_MAX)} />;
}

function useOpenAlerts(project: string): Page | undefined {
  const call = request('get', '/projects/{project}/alerts', { path: { project }, query: { state: 'open' } });
  return useRead(call, POLL_MS).data?.body;
}

function AlertCount({ project }: { project: string }): ReactElement {
  const page = useOpenAlerts(project);
  return <Count count={page?.items.length ?? 0} isCut={!!page?.next_page_token} />;
}

const isAt = (here: string, { path, also }: Destination): boolean =>
  here === path || !!also?.some((start) => here.startsWith(start));

function Links({ title, pages, project }: { title: string; pages: Destination[]; project?: string }): ReactElement {
  const [here] = useLocation();
  const refusals = useRefusals({ project });
  return (
    <nav aria-label={title}>
      <span>{title}</span>
      {pages.map((page) => {
        const { name, icon, path, needs, counts } = page;
        const refusal = needs && refusals(needs);
        return refusal && refusal !== CHECKING ? (
          <a key={path} role="link" tabIndex={0} aria-disabled title={refusal}>
            <Icon name={icon} />
            {name}
            <Icon name="lock" />
          </a>
        ) : (
          <Link key={path} href={path} aria-current={isAt(here, page) ? 'page' : undefined}>
            <Icon name={icon} />
            {name}
            {counts === 'inbox' && <InboxCount />}
            {counts === 'alerts' && project && <AlertCount project={project} />}
          </Link>
        );
      })}
    </nav>
  );
}

function ProjectLinks({ project }: { project: string }): ReactNode {
  const [here] = useLocation();
  const [showsAll, setShowsAll] = useState(false);
  const isReadable = useProjects().data?.some(({ name }) => name === project);
  const details = useRead(isReadable ? request('get', '/projects/{project}', { path: { project } }) : undefined);
  const alerts = useOpenAlerts(project);
  const first = projectPages(project).filter(({ name }) => FIRST_PAGES.includes(name));
  const groups = Object.entries(projectGroups(project));
  const isStarting = here === `/projects/${project}/start`;
  const isElsewhere = groups.some(([, pages]) =>
    pages.some((one) => !FIRST_PAGES.includes(one.name) && isAt(here, one)),
  );
  if ((!isStarting && details.data?.body.usage?.documents !== 0) || showsAll || isElsewhere || alerts?.items.length)
    return groups.map(([title, pages]) => <Links key={title} title={title} pages={pages} project={project} />);
  return (
    <>
      <Links title="Project" pages={first} project={project} />
      <Button
        tone="quiet"
        icon="plus"
        onClick={() => {
          setShowsAll(true);
          // The button goes away.
          document.querySelector<HTMLElement>('.side a')?.focus();
        }}
      >
        Show all pages
      </Button>
    </>
  );
}

export function Side({ project }: { project?: string }): ReactElement {
  return (
    <div className="side">
      <Links title="For you" pages={OWN_PAGES} />
      {project && <ProjectLinks key={project} project={project} />}
      <Links title="Platform" pages={PLATFORM_PAGES} />
    </div>
  );
}
