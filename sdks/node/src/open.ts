/** Puts a client together. */

import { Client } from './client.js';
import { registerClient } from './duplicates.js';
import type { Guardian, GuardianClient } from './guardian.js';
import { Instance } from './instance.js';
import { LiveConnection } from './live.js';
import { Log } from './log.js';
import { OfflineFile } from './offline.js';
import { OnDemandConnection } from './on-demand.js';
import { checkOptionNames, type GuardianOptions, resolveSettings, selectionOf, variable } from './settings.js';
import { claimSlot } from './slot.js';
import { keepAlive } from './time.js';

/**
 * Connects to Guardian, and resolves with its configs, or after the timeout with a node's stale ones or those of
 * the cache. With `GUARDIAN_OFFLINE_FILE`, it reads that file instead. Open one client in each process.
 *
 * @throws {GuardianError} if a setting is invalid, the credential is refused, or neither a node nor the cache answers.
 */
export function openGuardian(options?: GuardianOptions): Promise<GuardianClient>;
/** `ReturnType` and typed mocks see this signature, so their stubs need only implement `Guardian`. */
export function openGuardian(options?: GuardianOptions): Promise<Guardian>;
export function openGuardian(options: GuardianOptions = {}): Promise<GuardianClient> {
  return keepAlive(open(options));
}

async function open(options: GuardianOptions): Promise<GuardianClient> {
  checkOptionNames(options);
  const path = variable('OFFLINE_FILE');
  return path ? openOffline(path, options) : connect(options);
}

async function openOffline(path: string, options: GuardianOptions): Promise<GuardianClient> {
  const selection = selectionOf(options);
  const file = new OfflineFile(path, selection);
  const state = await file.read();
  options.signal?.throwIfAborted();

  const instance = new Instance(new Log(options.logger));
  instance.bindings.origin = file.name;
  instance.log.warn(`reads its configs from ${file.name}, and contacts no server`);
  await instance.offer(state);
  return new Client(instance, { source: 'file', selection });
}

async function connect(options: GuardianOptions): Promise<GuardianClient> {
  const settings = resolveSettings(options);
  const instance = new Instance(new Log(options.logger));
  const connection =
    options.maxAgeMs === undefined
      ? new LiveConnection(settings, instance, await claimSlot(settings.labels.service), options.health)
      : new OnDemandConnection(settings, instance, options.maxAgeMs);
  const unregister = registerClient(settings, instance.log);
  try {
    await connection.start(options.signal);
  } catch (error) {
    unregister();
    await connection.close();
    throw error;
  }
  return new Client(instance, connection, unregister);
}
