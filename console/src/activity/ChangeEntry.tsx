// One change in a list: its values, who, when and why, and on request its differences.
import { useQuery } from '@tanstack/react-query';
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import type { ConfigPlace, Schemas } from '../api/request';
import { Passage } from '../changes/Passage';
import { readLayer } from '../config/source';
import { InWords } from '../review/InWords';
import { meaningOf, type Meaning } from '../review/meaning';
import { isBuiltIn } from '../schemas/builtIn';
import { configHref, useQueryString } from '../shell/links';
import { ProjectLink } from '../shell/ProjectLink';
import { Button, EnvironmentBadge, When } from '../ui/controls';
import { Diff } from '../ui/Diff';
import { author } from '../ui/format';
import { Loaded } from '../ui/states';
import { ChangedValues } from './ChangedValues';
import { difference } from './difference';
import { verbOf } from './effect';
import './activity.css';

/** The differences that a revision made to the document which an environment gets. */
async function differences(place: ConfigPlace, revision: number): Promise<{ lines: string; meaning?: Meaning }> {
  const [before, after] = await Promise.all([revision - 1, revision].map((at) => readLayer(place, { revision: at })));
  const meaning = isBuiltIn((after ?? before)?.meta.schema) ? meaningOf(before?.text, after?.text) : undefined;
  return { lines: difference(before?.text, after?.text), meaning };
}

function Differences({ place, revision }: { place: ConfigPlace; revision: number }): ReactElement {
  const text = useQuery({
    queryKey: ['differences', place, revision],
    queryFn: () => differences(place, revision),
    staleTime: Infinity,
  });
  return (
    <Loaded query={text}>
      {({ lines, meaning }) =>
        lines ? (
          <InWords meaning={meaning}>
            <Diff text={lines} />
          </InWords>
        ) : (
          <p className="muted">The document of {place.environment} stayed the same.</p>
        )
      }
    </Loaded>
  );
}

interface Props {
  project: string;
  change: Schemas['ActivityItem'];
  /** The config whose differences are shown. */
  seenFrom?: ConfigPlace;
  children?: ReactNode;
}

export function ChangeEntry({ project, change, seenFrom, children }: Props): ReactElement {
  const { get, set } = useQueryString();
  const { revision, key, base, message, kind, version } = change;
  const environment = change.environment ?? '';
  const id = key ? `${revision}/${environment}/${key}` : String(revision);
  const isOpen = get('revision') === id;
  const fallback = kind !== 'base' ? 'No message' : base ? `Inherits from ${base}` : 'Settings of inheritance';
  return (
    <li className="change">
      <div className="page-head">
        <div>
          <div className="row">
            <ProjectLink project={project} />
            <EnvironmentBadge name={environment} />
            {key && seenFrom && (
              <Link href={configHref({ ...seenFrom, environment })}>
                <code>{key}</code>
              </Link>
            )}
            <span className={message ? '' : 'muted'}>{message || fallback}</span>
          </div>
          {change.effect && <ChangedValues effect={change.effect} reader={seenFrom?.environment ?? environment} />}
          <small>
            {verbOf(change)} by {author(change)} · <When at={change.created_at} />
            {version > 0 && ` · v${version}`} · revision&nbsp;{revision}
            <Passage project={project} review={change.review} />
          </small>
        </div>
        <div className="row">
          {seenFrom && (
            <Button aria-expanded={isOpen} onClick={() => set({ revision: isOpen ? '' : id })}>
              Differences
            </Button>
          )}
          {children}
        </div>
      </div>
      {isOpen && seenFrom && (
        <div className="opened">
          <Differences place={seenFrom} revision={revision} />
        </div>
      )}
    </li>
  );
}
