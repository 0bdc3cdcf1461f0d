// Which values of an edit are secret, and the edit without their plaintext.
import type { ConfigPlace, Schemas } from '../api/request';
import { inherit } from '../editor/layer';
import { isSealed, sealedValues } from '../json/secret';
import type { Shape } from '../json/shape';
import { setAt, stepsOf, textAt } from '../json/text';
import type { DryRun } from '../review/dryRun';

/** What is known before a dry run. Only the server reads all of a schema, and remembers the secrets that were removed. */
export interface Secrecy {
  pointers: string[];
  shape: Shape;
  /** Whether any value may be secret. */
  hasSecrets: boolean;
}

/** The ciphertext of a config after a change, by pointer. */
export function sealedAfter({ kind, after }: Schemas['Effect']): Map<string, string> {
  return sealedValues(kind === 'config' ? JSON.stringify(after ?? null) : '');
}

/** The values that are plaintext before a change, with that text, and ciphertext after it. */
export function newlySealed(effect: Schemas['Effect']): { pointer: string; old: string }[] {
  const before = JSON.stringify(effect.before ?? null);
  return [...sealedAfter(effect).keys()].flatMap((pointer) => {
    const old = effect.before === undefined ? undefined : textAt(before, stepsOf(pointer));
    return old === undefined || isSealed(old) ? [] : [{ pointer, old }];
  });
}

/** The pointers that are sealed after a write, by its dry run. */
export function sealedBy({ secrets = [], effects = [] }: DryRun, { project, environment, key }: ConfigPlace): string[] {
  const own = effects.filter(({ name }) => name === `${project}/${environment}/${key}`);
  return [...secrets, ...own.flatMap((effect) => [...sealedAfter(effect).keys()])];
}

/** A layer that has the values of `origin` again at these pointers. */
export function reverted(layer: string, origin: string, pointers: string[]): string {
  return pointers.map(stepsOf).reduce((text, path) => {
    const old = textAt(origin, path);
    return old === undefined ? inherit(text, path) : setAt(text, path, old);
  }, layer);
}
