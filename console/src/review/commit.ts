// Sends a reviewed change at most once.
import type { ApiRequest } from '../api/request';
import { send } from '../api/session';
import { ApiError, pause, type Reply } from '../api/transport';

/** The pauses before a change is sent again. Together they outlast an election. */
const RETRY_PAUSES_MS = [500, 1000, 2000, 4000];

export const randomKey = (): string => crypto.getRandomValues(new BigUint64Array(2)).join('-');

/** Sends a change until there is an answer. The idempotency key makes sure that it happens at most once. */
export async function commit(call: ApiRequest, key: string): Promise<Reply<unknown>> {
  const keyed = { ...call, headers: { ...call.headers, 'Idempotency-Key': key } };
  for (const ms of RETRY_PAUSES_MS) {
    try {
      return await send(keyed);
    } catch (error) {
      if (!(error instanceof ApiError && error.isTransient)) throw error;
      await pause(ms);
    }
  }
  return send(keyed);
}
