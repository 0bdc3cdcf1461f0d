// The states of a page other than its content: loading, empty and failed.
import type { UseQueryResult } from '@tanstack/react-query';
import type { ReactElement, ReactNode } from 'react';
import { Link } from 'wouter';
import { causeOf } from '../api/hazard';
import type { Schemas } from '../api/request';
import { ApiError } from '../api/transport';
import { changeHref, href, useProjectName } from '../shell/links';
import { Button, EnvironmentBadge } from './controls';
import { counted, sentence } from './format';
import { Icon } from './Icon';

/** More failing documents than this are counted, not listed. */
const FAILURES_SHOWN = 100;

export function Loading(): ReactElement {
  return (
    <div className="loading" role="status" aria-label="Loading">
      <span />
      <span />
      <span />
    </div>
  );
}

export function Empty({ title, children }: { title: string; children?: ReactNode }): ReactElement {
  return (
    <div className="empty">
      <strong>{title}</strong>
      {children && <div>{children}</div>}
    </div>
  );
}

export function Notice({ tone, children }: { tone?: 'good' | 'warn'; children: ReactNode }): ReactElement {
  return (
    <div className={`notice ${tone ?? ''}`} role="status">
      {tone && <Icon name={tone === 'good' ? 'check' : 'alert'} />}
      <div>{children}</div>
    </div>
  );
}

/** A sentence of the server, in which backticks mark code. A command after its last colon is code too. */
export function ServerSentence({ text }: { text: string }): ReactNode {
  return sentence(text.replace(/: (guardian [^`]*)$/, ': `$1`'))
    .split('`')
    .map((part, at) => (at % 2 === 1 ? <code key={at}>{part}</code> : part));
}

export function WarningNotices({ texts }: { texts: string[] }): ReactNode {
  return [...new Set(texts)].map((text) => (
    <Notice key={text} tone="warn">
      <ServerSentence text={text} />
    </Notice>
  ));
}

export function Violations({ errors }: { errors: Schemas['Violation'][] }): ReactElement {
  return (
    <ul className="violations">
      {errors.map(({ pointer, message }, at) => (
        <li key={at}>
          {pointer && <code>{pointer}</code>} {message}
        </li>
      ))}
    </ul>
  );
}

export function Failures({
  failures,
  total,
}: {
  failures: Schemas['DocumentFailure'][];
  total?: number | null;
}): ReactElement {
  const shown = failures.slice(0, FAILURES_SHOWN);
  const rest = (total ?? failures.length) - shown.length;
  return (
    <ul className="failures" aria-label="Documents that break">
      {shown.map(({ environment, key, errors }) => (
        <li key={`${environment}/${key}`}>
          <EnvironmentBadge name={environment} /> <code>{key}</code>
          <Violations errors={errors} />
        </li>
      ))}
      {rest > 0 && <li>And {counted(rest, 'more document')}.</li>}
    </ul>
  );
}

interface FailureProps {
  error: Error;
  retry?: () => unknown;
  /** What the user can do about it. */
  children?: ReactNode;
}

/** A failure, with the server's reason and the id of the request. */
export function Failure({ error, retry, children }: FailureProps): ReactElement {
  const problem = error instanceof ApiError ? error.problem?.body : undefined;
  const project = useProjectName();
  const rolling = problem?.code === 'rollout_in_progress' && problem.change_request;
  // Some reasons continue the name of their field.
  const subject = problem?.field && /^(is|has|must|may|needs) /.test(error.message) ? `${problem.field} ` : '';
  return (
    <div className="notice bad" role="alert">
      <Icon name="alert" />
      <div>
        {problem && problem.code !== 'invalid_body' && <strong>{problem.title}</strong>}
        <p>{sentence(subject + causeOf(error.message))}</p>
        {children}
        {project && rolling && (
          <p>
            <Link href={changeHref(project, rolling)}>Open the rollout of #{rolling}</Link>
          </p>
        )}
        {project && problem?.limit === 'queued_changes' && (
          <p>
            <Link href={`/projects/${project}/changes`}>Show the queued requests</Link>
          </p>
        )}
        {project && problem?.limit === 'rollouts' && (
          <p>
            <Link href={href(`/projects/${project}/changes`, { state: 'rolling' })}>Show the rollouts in progress</Link>
          </p>
        )}
        {problem?.errors && <Violations errors={problem.errors} />}
        {problem?.failures && <Failures failures={problem.failures} total={problem.total} />}
        {error instanceof ApiError && error.requestId && (
          <small>
            Request <code>{error.requestId}</code>
          </small>
        )}
      </div>
      {retry && <Button onClick={() => void retry()}>Try again</Button>}
    </div>
  );
}

/** The content of a query, once it is there. A failed update is shown above the older content. */
export function Loaded<T>({
  query,
  children,
}: {
  query: UseQueryResult<T>;
  children: (data: T) => ReactNode;
}): ReactElement {
  return (
    <>
      {query.error && <Failure error={query.error} retry={query.refetch} />}
      {query.data !== undefined ? children(query.data) : !query.error && <Loading />}
    </>
  );
}
