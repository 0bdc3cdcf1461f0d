// The warnings that a change removes a key in use. A use has no revision, so no precondition notices a new one.
import type { Schemas } from '../api/request';
import type { DryRun } from './dryRun';
import { gapsOf } from './gaps';
import { warningsOf, type Warned } from './stops';

export type Warning = Schemas['Warning'];

const CODES = ['key_in_use', 'incomplete'];

/** The warnings that a key is in use, or that the server cannot tell, except those in `shown`. */
export function removalWarnings(result: DryRun & Warned, shown: Warning[] = []): Warning[] {
  return (result.warning_details ?? warningsOf(result.impact)).filter(
    ({ code, message }) => CODES.includes(code) && !shown.some((one) => one.message === message),
  );
}

/** Whether a change can take a key from its readers. An environment can lose keys with its base. */
export const mayRemove = ({ effects = [] }: DryRun): boolean =>
  effects.some(({ action, kind }) => action === 'delete' || kind === 'environment');

/** Whether a change deletes configs, all of which the caller may read. The server examines only those. */
export function deletesReadableConfigs({ effects = [], impact }: DryRun): boolean {
  const deleted = effects.filter(({ action }) => action === 'delete');
  return (
    !!impact &&
    deleted.some(({ text }) => text) &&
    deleted.every(({ kind }) => kind === 'config') &&
    gapsOf(effects).length === 0
  );
}
