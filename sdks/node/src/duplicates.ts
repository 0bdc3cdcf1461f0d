/** Notices a second client for the same service and selection, also one from another copy of this package. */

import type { Log } from './log.js';
import type { Settings } from './settings.js';

const REGISTRY = Symbol.for('guardian-config-sdk.clients');
const WARNING =
  'this process opens a second client for the same service and selection, with its own connection. ' +
  'Open one and share it. If a bundler copies your module, as Next.js does, keep the client on globalThis';

type Registry = Map<string, { open: number; hasWarned: boolean }>;

/** Counts a client as open until the returned function is called. */
export function registerClient({ servers, project, environment, labels, keys, prefixes }: Settings, log: Log) {
  const registry = ((globalThis as { [REGISTRY]?: Registry })[REGISTRY] ??= new Map() as Registry);
  const lists = [servers, keys, prefixes].map((list) => list.toSorted());
  const identity = JSON.stringify([project, environment, labels.service, lists]);
  const clients = registry.get(identity) ?? { open: 0, hasWarned: false };
  registry.set(identity, clients);

  if (++clients.open > 1 && !clients.hasWarned) {
    clients.hasWarned = true;
    log.warn(WARNING);
  }
  return (): void => {
    if (--clients.open === 0 && !clients.hasWarned) registry.delete(identity);
  };
}
