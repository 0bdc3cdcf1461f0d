// What surrounds every page: the bar with search and account, and the navigation.
import { useEffect, useRef, useState, type ReactElement, type ReactNode } from 'react';
import { Link, useLocation } from 'wouter';
import { SuspensionNotice } from '../access/suspension';
import { useLive } from '../api/events';
import { usePolicies, useProjects } from '../api/queries';
import { signOut, useSession } from '../api/session';
import { Button, ProtectedEnvironments } from '../ui/controls';
import { showDialog, tell } from '../ui/dialogs';
import { Icon } from '../ui/Icon';
import { Failure } from '../ui/states';
import { Palette } from './Palette';
import { Side } from './Side';

document.documentElement.dataset.theme = localStorage.getItem('theme') ?? '';

function switchTheme(): void {
  const { dataset } = document.documentElement;
  const isDark = dataset.theme ? dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  dataset.theme = isDark ? 'light' : 'dark';
  localStorage.setItem('theme', dataset.theme);
}

export function Frame({ project, children }: { project?: string; children: ReactNode }): ReactElement {
  const [path, navigate] = useLocation();
  const session = useSession();
  const isLive = useLive(project);
  const projects = useProjects().data;
  const policies = usePolicies(project).data ?? [];
  const main = useRef<HTMLElement>(null);
  // The pages of the last project stay at hand on the pages of the platform.
  const [last, setLast] = useState(project ?? sessionStorage.getItem('project') ?? undefined);
  if (project && project !== last) setLast(project);
  const shown = project ?? projects?.find(({ name }) => name === last)?.name;
  useEffect(() => {
    if (shown) sessionStorage.setItem('project', shown);
  }, [shown]);
  useEffect(() => {
    const open = (event: KeyboardEvent): void => {
      if (event.key !== 'k' || !(event.ctrlKey || event.metaKey) || document.querySelector('dialog')) return;
      event.preventDefault();
      showDialog(<Palette project={shown} />);
    };
    window.addEventListener('keydown', open);
    return () => window.removeEventListener('keydown', open);
  }, [shown]);
  useEffect(() => {
    main.current?.scrollTo(0, 0);
    document.querySelector('.side [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, [path]);
  const caller = session.kind === 'open' ? session.caller : undefined;
  const names = [...new Set([...(shown ? [shown] : []), ...(projects ?? []).map(({ name }) => name)])].sort();
  const leave = (): void =>
    void signOut().catch((error: Error) => tell('You are still signed in', <Failure error={error} />));
  return (
    <div className="frame">
      <header className="bar">
        <button className="button skip" onClick={() => main.current?.focus()}>
          Skip to the content
        </button>
        <Link href="/" className="brand" aria-label="Guardian">
          <img src="icon.svg" alt="" />
          <span>Guardian</span>
        </Link>
        {shown && (
          <select aria-label="Project" value={shown} onChange={(event) => navigate(`/projects/${event.target.value}`)}>
            {names.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        )}
        {project && <span className={isLive ? 'live on' : 'live'}>{isLive ? 'Live' : 'Not live'}</span>}
        <button
          className="button find push"
          aria-keyshortcuts="Control+K Meta+K"
          onClick={() => showDialog(<Palette project={shown} />)}
        >
          <Icon name="search" />
          <span>Search keys and values</span>
          <kbd aria-hidden="true">{/Mac|iP/.test(navigator.platform) ? '⌘ K' : 'Ctrl K'}</kbd>
        </button>
        <Button tone="quiet" icon="theme" aria-label="Switch between light and dark" onClick={switchTheme} />
        <Link href="/account" className="button quiet account">
          <Icon name="user" />
          <span className="unseen">Account of </span>
          <span>{caller && ('user' in caller ? caller.user.name : caller.api_key.name)}</span>
        </Link>
        <Button tone="quiet" onClick={leave}>
          Sign out
        </Button>
      </header>
      <Side project={shown} />
      <main ref={main} tabIndex={0}>
        {project && <SuspensionNotice project={project} />}
        <ProtectedEnvironments value={policies.map(({ environment }) => environment)}>{children}</ProtectedEnvironments>
      </main>
    </div>
  );
}
