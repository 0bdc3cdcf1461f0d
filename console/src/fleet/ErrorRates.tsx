// How many events of each service fail now, beside the last change that may be the reason.
import { useState, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { POLL_MS, useRead } from '../api/queries';
import { request } from '../api/request';
import { href } from '../shell/links';
import { When } from '../ui/controls';
import { author, counted, percentage } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Section } from '../ui/layout';
import { LOGS_SIGNAL, WINDOW_SECONDS, ratesOf, withPoll, type Poll, type Rate } from './rates';

const MARKED_RATE = 0.05;

interface Place {
  project: string;
  environment: string;
}

function LastChange({ project, environment }: Place): ReactElement {
  const call = request('get', '/projects/{project}/activity', {
    path: { project },
    query: { environment, page_size: 1 },
  });
  const { data, error, isLoading } = useRead(call, POLL_MS);
  const change = data?.body.items[0];
  return (
    <li className="panel last-change" aria-busy={isLoading}>
      <Link href={href(`/projects/${project}/activity`, { env: environment })}>Last change in {environment}</Link>
      {change && !error ? (
        <>
          <span>
            <code>{change.key ?? 'Its base'}</code>, <When at={change.created_at} />
          </span>
          <small>
            {author(change)}
            {change.message && `: ${change.message}`}
          </small>
        </>
      ) : (
        !isLoading && <small>{error ? `It cannot be read: ${error.message}` : 'No recent one that you may read'}</small>
      )}
    </li>
  );
}

function RateTile({ rate: { service, signal, total, bad } }: { rate: Rate }): ReactElement {
  const isLogs = signal === LOGS_SIGNAL;
  const isMarked = !isLogs && total > 0 && bad / total >= MARKED_RATE;
  const [value, meaning] = isLogs
    ? [bad.toLocaleString('en'), bad === 1 ? 'error was logged' : 'errors were logged']
    : [percentage(bad / total), `of ${counted(total, 'event')} failed`];
  return (
    <li className={`panel ${isMarked ? 'bad' : ''}`}>
      <span className="row">
        {isMarked && <Icon name="alert" />} {service || 'No service'}: {signal}
      </span>{' '}
      <strong>{total > 0 ? value : '–'}</strong> <small>{total > 0 ? meaning : 'No new event is reported yet'}</small>
    </li>
  );
}

/** `isPartial` says that the poll has only some instances of the environment. */
export function ErrorRates({ poll, isPartial, ...place }: Place & { poll: Poll; isPartial: boolean }): ReactNode {
  const [polls, setPolls] = useState([poll]);
  if (polls.at(-1)?.at !== poll.at) setPolls(withPoll(polls, poll));
  const rates = ratesOf(polls);
  if (rates.length === 0) return null;
  const scope = isPartial ? `, only of the ${counted(poll.instances.length, 'instance')} listed below` : '';
  return (
    <Section
      title="Errors now"
      summary={`The last ${WINDOW_SECONDS} seconds while this page is open${scope}. ${percentage(MARKED_RATE)} or more is red; it opens no alert.`}
    >
      <ul className="tiles">
        {rates.map((rate) => (
          <RateTile key={`${rate.service}\n${rate.signal}`} rate={rate} />
        ))}
        <LastChange {...place} />
      </ul>
    </Section>
  );
}
