// The event that holds up a webhook.
import type { Schemas } from '../api/request';

type Attempt = Pick<Schemas['WebhookAttempt'], 'cause' | 'delivered' | 'event_id'>;

/** `attempts` has the newest first. Events are sent in order, so only that of the newest attempt can hold up others. */
export function stuckEvent(attempts: Attempt[]): string | undefined {
  const newest = attempts.find(({ cause }) => cause === 'event');
  return newest?.delivered ? undefined : newest?.event_id;
}
