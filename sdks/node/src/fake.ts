/** A client for tests, with the logic of the real one, and without a server or a file. */

import { Client } from './client.js';
import type { Guardian, GuardianClient } from './guardian.js';
import { Instance } from './instance.js';
import { isObject, stringifyJson } from './json.js';
import { GuardianError, Log } from './log.js';
import { ALL_KEYS } from './settings.js';
import { type Config, EMPTY_STATE, overlay } from './state.js';
import { keepAlive } from './time.js';

export interface FakeGuardian extends Guardian {
  /**
   * Changes a document, or deletes it with `undefined`. It resolves when the validators and callbacks have accepted
   * the change. A refused document is discarded, so it does not hold up later changes.
   *
   * @throws {GuardianError} with the reason of a refusal.
   */
  set(key: string, document: unknown): Promise<void>;
}

/** A client with these documents, by key. A document with the fields `state` and `variants` is a flag. */
export function fakeGuardian(documents?: Readonly<Record<string, unknown>>): Promise<FakeGuardian & GuardianClient>;
/** `ReturnType` and typed mocks see this signature, so their stubs need only implement `FakeGuardian`. */
export function fakeGuardian(documents?: Readonly<Record<string, unknown>>): Promise<FakeGuardian>;
export async function fakeGuardian(
  documents: Readonly<Record<string, unknown>> = {},
): Promise<FakeGuardian & GuardianClient> {
  const instance = new Instance(new Log({ warn: () => undefined }));
  await change(instance, documents);
  let queue: Promise<unknown> = Promise.resolve();
  return Object.assign(new Client(instance, { source: 'cluster', selection: ALL_KEYS }), {
    set(key: string, document: unknown): Promise<void> {
      const changed = queue.then(() => change(instance, { [key]: document }));
      queue = changed.catch(() => undefined);
      return keepAlive(changed);
    },
  });
}

async function change(instance: Instance, documents: Readonly<Record<string, unknown>>): Promise<void> {
  const { configs, revision } = instance.bindings;
  const changes = new Map(Object.entries(documents).map(([key, document]) => [key, configOf(document)]));
  await instance.offer({ ...EMPTY_STATE, revision: revision + 1, stable: overlay(configs, [changes]) });
  if (instance.bindings.revision > revision) return;
  const [reason] = instance.rejectedKeys().values();
  await instance.offer({ ...EMPTY_STATE, revision, stable: configs });
  throw new GuardianError(reason);
}

function configOf(document: unknown): Config | undefined {
  if (document === undefined) return undefined;
  const isFlag = isObject(document) && 'state' in document && 'variants' in document;
  return { json: stringifyJson(document), secrets: [], isFlag };
}
