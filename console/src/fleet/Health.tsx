// What an instance reports of its health, and its events since its start.
import type { ReactElement } from 'react';
import type { Schemas } from '../api/request';
import { Badge } from '../ui/controls';
import { counted, percentage } from '../ui/format';

const LOOKS = {
  ok: { text: 'Healthy', tone: 'good' },
  starting: { text: 'Starting', tone: 'warn' },
  failing: { text: 'Failing', tone: 'bad' },
  crashed: { text: 'Crashed', tone: 'bad' },
  stopping: { text: 'Stopping', tone: undefined },
} as const;

export function Health({ instance }: { instance: Schemas['Instance'] }): ReactElement {
  const { state, health, stopping, crash, measure_fault, signals = {} } = instance;
  // The last report of a lost instance says nothing about the present.
  const present = state !== 'lost' && (stopping ? LOOKS.stopping : health && LOOKS[health.state]);
  // The reason is empty for those who may not read it.
  const look = typeof crash === 'string' ? LOOKS.crashed : present;
  return (
    <>
      {look ? <Badge tone={look.tone}>{look.text}</Badge> : <span className="muted">Not reported</span>}
      {crash && <small>{crash}</small>}
      {measure_fault && <small>Dropped from its report: {measure_fault}</small>}
      {health?.reason && <small>{health.reason}</small>}
      {Object.entries(signals).map(([name, { total, bad }]) => (
        <small key={name}>
          {name}: {percentage(bad / Math.max(total, 1))} of {counted(total, 'event')} failed since its start
        </small>
      ))}
    </>
  );
}
