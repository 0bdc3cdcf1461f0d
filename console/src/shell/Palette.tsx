// The command palette: finds keys, values and pages.
import { useQuery } from '@tanstack/react-query';
import { useEffect, useId, useState, type ReactElement, type ReactNode } from 'react';
import { useLocation } from 'wouter';
import { pagesOf, useProjects } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { masked } from '../json/secret';
import { EnvironmentBadge } from '../ui/controls';
import { Dialog, closeDialog } from '../ui/dialogs';
import { Icon } from '../ui/Icon';
import { Failure } from '../ui/states';
import { useDebounced } from '../ui/useDebounced';
import { configHref } from './links';
import { OWN_PAGES, PLATFORM_PAGES, projectPages } from './navigation';

const RESULTS_MAX = 30;
/** Outside a project, the palette searches this many projects. */
const PROJECTS_MAX = 10;

interface Entry {
  to: string;
  content: ReactNode;
}

function entriesOf(project: string, item: Schemas['SearchItem'], showsProject: boolean): Entry[] {
  const entry = (environments: string[], at?: string, preview?: string): Entry => ({
    // The last environment is the one nearest to production.
    to: configHref({ project, environment: environments.at(-1) ?? '', key: item.key }, { at }),
    content: (
      <>
        <code>
          {showsProject && `${project}: `}
          {item.key}
        </code>
        <code className="muted clipped">
          {at} {preview}
        </code>
        <span className="row">
          {environments.slice(-4).map((name) => (
            <EnvironmentBadge key={name} name={name} />
          ))}
        </span>
      </>
    ),
  });
  const values = item.matches
    .slice(0, 3)
    .map((match) => entry(match.environments, match.pointer, masked(match.preview)));
  return item.key_matches ? [entry(item.environments)] : values;
}

async function search(projects: string[], q: string, signal: AbortSignal): Promise<Entry[]> {
  const found: Entry[] = [];
  for (const project of projects) {
    const call = request('get', '/projects/{project}/search', {
      path: { project },
      query: { q, page_size: RESULTS_MAX },
    });
    for await (const page of pagesOf(call)) {
      found.push(...page.body.items.flatMap((item) => entriesOf(project, item, projects.length > 1)));
      if (found.length >= RESULTS_MAX || signal.aborted) return found;
    }
  }
  return found;
}

export function Palette({ project }: { project?: string }): ReactElement {
  const [, navigate] = useLocation();
  const id = useId();
  const [text, setText] = useState('');
  const [index, setIndex] = useState(0);
  const [isChosen, setChosen] = useState(false);
  const projects = useProjects();
  const names = (projects.data ?? []).map(({ name }) => name);
  const scope = project ? [project] : names.slice(0, PROJECTS_MAX);
  const typed = text.trim();
  const settled = useDebounced(typed, isChosen ? 0 : 150);
  const results = useQuery({
    queryKey: ['search', scope, settled],
    queryFn: ({ signal }) => search(scope, settled, signal),
    enabled: settled !== '',
    gcTime: 0,
  });
  const isSearching = typed !== '' && (typed !== settled || results.isPending || (!project && projects.isPending));
  const pages = [
    ...(project ? projectPages(project) : []),
    ...OWN_PAGES,
    ...PLATFORM_PAGES,
    ...names.map((name) => ({ name: `Project ${name}`, icon: 'folder' as const, path: `/projects/${name}` })),
  ]
    .filter(({ name }) => name.toLowerCase().includes(typed.toLowerCase()))
    .slice(0, RESULTS_MAX)
    .map(({ name, icon, path }) => ({
      to: path,
      content: (
        <>
          <Icon name={icon} />
          {name}
        </>
      ),
    }));
  const found = (typed && results.data) || [];
  const entries = [...found, ...pages];
  // Enter may come before the results, and then waits for them.
  const target = isChosen && !isSearching ? (entries[index]?.to ?? '') : undefined;
  useEffect(() => {
    if (target === undefined) return;
    setChosen(false);
    if (!target) return;
    closeDialog();
    navigate(target);
  }, [target, navigate]);
  useEffect(() => {
    document.getElementById(`${id}-${index}`)?.scrollIntoView({ block: 'nearest' });
  }, [id, index]);
  const where = project ?? (names.length > PROJECTS_MAX ? `the first ${PROJECTS_MAX} projects` : 'your projects');
  return (
    <Dialog title="Search" kind="palette">
      <input
        role="combobox"
        aria-label="Search keys, values and pages"
        aria-expanded={entries.length > 0}
        aria-controls={id}
        aria-activedescendant={entries[index] && `${id}-${index}`}
        placeholder="Search keys, values and pages"
        maxLength={200}
        value={text}
        onChange={(event) => {
          setText(event.target.value);
          setIndex(0);
        }}
        onKeyDown={(event) => {
          const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.key];
          if (step === undefined) return;
          event.preventDefault();
          if (step === 0) setChosen(true);
          else if (entries.length > 0) setIndex((index + step + entries.length) % entries.length);
        }}
      />
      {results.error && <Failure error={results.error} />}
      <ul role="listbox" id={id} aria-label="Results" hidden={entries.length === 0}>
        {entries.map(({ to, content }, at) => (
          <li
            key={at}
            id={`${id}-${at}`}
            role="option"
            aria-selected={at === index}
            onClick={() => {
              closeDialog();
              navigate(to);
            }}
          >
            {content}
          </li>
        ))}
      </ul>
      <p className="muted" role="status">
        {isSearching
          ? `Searching ${where}…`
          : found.length >= RESULTS_MAX
            ? 'These are the first results. Type more to narrow them.'
            : entries.length === 0
              ? `Nothing in ${where} contains this text.`
              : `Searches ${where}. Arrows choose, Enter opens, Escape closes.`}
      </p>
    </Dialog>
  );
}
