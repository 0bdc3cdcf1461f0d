// The command palette: finds pages, and keys and values in all projects, those of the current one first.
import { useQuery } from '@tanstack/react-query';
import { useEffect, useEffectEvent, useId, useState, type ReactElement, type ReactNode } from 'react';
import { useLocation } from 'wouter';
import { useProjects } from '../api/queries';
import { useActor } from '../api/session';
import { EnvironmentBadge } from '../ui/controls';
import { Dialog, closeDialog } from '../ui/dialogs';
import { counted } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Failure } from '../ui/states';
import { useDebounced } from '../ui/useDebounced';
import { configHref } from './links';
import { OWN_PAGES, PLATFORM_PAGES, projectPages } from './navigation';
import { originOf, rowsOf, searchOthers, searchProject, type MatchRow, type SearchResult } from './search';

const BADGES_MAX = 4;
const KEYS = 'Arrows choose, Enter opens, Escape closes.';

interface Entry {
  href: () => Promise<string> | string;
  content: ReactNode;
}

/** The last query, with which the palette opens again for the same user. */
let last = { actor: '', text: '' };

function entryOf(row: MatchRow): Entry {
  const { place, environments, pointer, line, text } = row;
  const hidden = environments.slice(BADGES_MAX);
  return {
    href: async () => configHref(await originOf(row), { at: pointer, line }),
    content: (
      <>
        <code>
          <span className="muted">{place.project}: </span>
          {place.key}
        </code>
        <code className="muted clipped">{text}</code>
        <span className="row">
          {environments.slice(0, BADGES_MAX).map((name) => (
            <EnvironmentBadge key={name} name={name} />
          ))}
          {hidden.length > 0 && <small title={hidden.join(', ')}>+{hidden.length}</small>}
        </span>
      </>
    ),
  };
}

function summaryOf(results: SearchResult[]): string {
  const items = results.flatMap((result) => result.items);
  const projects = new Set(items.map(({ project }) => project)).size;
  const found = `${counted(items.length, 'config')} in ${counted(projects, 'project')}`;
  if (results.some(({ isCut }) => isCut))
    return `These are only the first ${found}. Type more, or use guardian search --all-projects.`;
  return items.length > 0 ? `Found in ${found}. ${KEYS}` : 'No config of your projects contains this text.';
}

export function Palette({ project }: { project?: string }): ReactElement {
  const [, navigate] = useLocation();
  const id = useId();
  const actor = useActor();
  const [text, setText] = useState(last.actor === actor ? last.text : '');
  useEffect(() => {
    last = { actor, text };
  }, [actor, text]);
  const [index, setIndex] = useState(0);
  const [isChosen, setChosen] = useState(false);
  const projects = useProjects();
  const names = (projects.data ?? []).map(({ name }) => name);
  const typed = text.trim();
  const settled = useDebounced(typed, isChosen ? 0 : 150);
  const options = { enabled: settled !== '', gcTime: 0 };
  const own = useQuery({
    ...options,
    queryKey: ['search', 'own', project, settled],
    queryFn: ({ signal }) => (project ? searchProject(project, settled, signal) : { items: [], isCut: false }),
  });
  const others = useQuery({
    ...options,
    queryKey: ['search', 'others', project, settled],
    queryFn: ({ signal }) => searchOthers(project, settled, signal),
  });
  const isSearching = typed !== '' && (typed !== settled || own.isPending || others.isPending || projects.isPending);
  const error = own.error ?? others.error;
  const pages = [
    ...(project ? projectPages(project) : []),
    ...OWN_PAGES,
    ...PLATFORM_PAGES,
    ...names.map((name) => ({ name: `Project ${name}`, icon: 'folder' as const, path: `/projects/${name}` })),
  ]
    .filter(({ name }) => name.toLowerCase().includes(typed.toLowerCase()))
    .map(({ name, icon, path }) => ({
      href: () => path,
      content: (
        <>
          <Icon name={icon} />
          {name}
        </>
      ),
    }));
  const results = typed && !own.isPending ? [own.data, others.data] : [];
  const [near = [], far = []] = results.map((result) => result?.items.flatMap(rowsOf).map(entryOf));
  // The matches of other projects may be hundreds, so they follow the pages.
  const entries = [...near, ...pages, ...far];
  // Enter may come before the results, and then waits until its row is certain.
  const hasOwn = typed === settled && !own.isPending && !projects.isPending;
  const isCertain = !isSearching || (hasOwn && index < entries.length);
  const open = async (entry?: Entry): Promise<void> => {
    const target = await entry?.href();
    // The user may have closed the palette meanwhile.
    if (!target || !document.getElementById(id)) return;
    closeDialog();
    navigate(target);
  };
  const openChosen = useEffectEvent(() => void open(entries[index]));
  const isDue = isChosen && isCertain;
  useEffect(() => {
    if (!isDue) return;
    setChosen(false);
    openChosen();
  }, [isDue]);
  useEffect(() => {
    document.getElementById(`${id}-${index}`)?.scrollIntoView({ block: 'nearest' });
  }, [id, index]);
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
        onFocus={({ target }) => target.select()}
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
      {error && <Failure error={error} />}
      <ul role="listbox" id={id} aria-label="Results" hidden={entries.length === 0}>
        {entries.map((entry, at) => (
          <li key={at} id={`${id}-${at}`} role="option" aria-selected={at === index} onClick={() => void open(entry)}>
            {entry.content}
          </li>
        ))}
      </ul>
      <p className="muted" role="status">
        {isSearching
          ? 'Searching all your projects…'
          : error
            ? 'The search has failed, so results may be missing.'
            : typed
              ? summaryOf(results.flatMap((result) => result ?? []))
              : `Searches all your projects. ${KEYS}`}{' '}
        Secret values are not searched.
      </p>
    </Dialog>
  );
}
