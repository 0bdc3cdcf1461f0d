/** The request that opens a state stream, and the body of its events. */

import type { IncomingMessage } from 'node:http';
import { isObject, parseJson } from './json.js';
import type { Selection } from './settings.js';
import type { Transport } from './transport.js';

interface Watch {
  selection: Selection;
  consistency?: 'stale';
  headers?: Record<string, string>;
  signal: AbortSignal;
  progressed?: (() => void) | undefined;
}

export async function openWatch(transport: Transport, node: string, watch: Watch): Promise<IncomingMessage> {
  const { selection, consistency, signal, progressed } = watch;
  const query = new URLSearchParams({ form: 'state', reveal: 'true' });
  for (const key of selection.keys) query.append('key', key);
  for (const prefix of selection.prefixes) query.append('prefix', prefix);
  if (consistency) query.append('consistency', consistency);

  const headers = { Accept: 'text/event-stream', ...watch.headers };
  const response = await transport.send(node, `watch?${query.toString()}`, {
    method: 'GET',
    headers,
    signal,
    progressed,
  });
  const type = response.headers['content-type'] ?? 'no content type';
  if (!/^text\/event-stream/i.test(type)) throw new Error(`the response is no event stream, but has ${type}`);
  return response;
}

export function parseEvent(data: string): Record<string, unknown> {
  try {
    const body = parseJson(data);
    if (isObject(body)) return body;
  } catch {
    // The parser's message quotes the text, whose secret values the mask does not know yet.
  }
  throw new Error('an event is no JSON object');
}
