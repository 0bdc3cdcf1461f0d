/** Puts a client together. */

import { Client } from './client.js';
import type { Guardian, GuardianClient } from './guardian.js';
import { Instance } from './instance.js';
import { LiveConnection } from './live.js';
import { Log } from './log.js';
import { OnDemandConnection } from './on-demand.js';
import { type GuardianOptions, resolveSettings } from './settings.js';
import { claimSlot } from './slot.js';
import { keepAlive } from './time.js';

/**
 * Connects to Guardian, and resolves with its configs, or after the timeout with those of the cache. Open one client in
 * each process.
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
  const settings = resolveSettings(options);
  const instance = new Instance(new Log(options.logger));
  const connection =
    options.maxAgeMs === undefined
      ? new LiveConnection(settings, instance, await claimSlot(settings.labels.service), options.health)
      : new OnDemandConnection(settings, instance, options.maxAgeMs);
  try {
    await connection.start(options.signal);
  } catch (error) {
    await connection.close();
    throw error;
  }
  return new Client(instance, connection);
}
