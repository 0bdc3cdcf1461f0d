// What the import of one file does to its config, and to the secrets that the config has.
import { RawJson, type Schemas } from '../api/request';
import type { ConfigSource } from '../config/source';
import { isSealed, sealedValues } from '../json/secret';
import { nodeAt, parse, setAt, stepsOf, textAt } from '../json/text';
import { isWithin } from './suspects';

export interface Choices {
  key: string;
  /** Whether the file is a layer over the base's document, instead of the whole document. */
  merges: boolean;
  keepsSecrets: boolean;
  /** The pointers that become secret. */
  sealed: string[];
}

export interface Plan {
  operation: Schemas['TransactionOperation'];
  /** The environment from which the config inherits. */
  base?: string;
  /** The pointers of the stored secrets, by what happens to them. */
  secrets: { kept: string[]; replaced: string[]; removed: string[] };
  /** Whether `keepsSecrets` makes a difference. */
  canKeep: boolean;
}

/** Whether a value can be put at a path without replacing one of the file's values above it. */
function hasRoom(json: string, path: string[]): boolean {
  const { tree } = parse(json);
  return path.every((_, at) => (nodeAt(tree, path.slice(0, at))?.type ?? 'object') === 'object');
}

export function plan(environment: string, json: string, choices: Choices, source: ConfigSource): Plan {
  const { effective, own, precondition } = source;
  const base = effective?.meta.layers?.find((layer) => layer.environment !== environment)?.environment;
  const merges = choices.merges && base !== undefined;
  const ciphertexts = sealedValues(own?.text ?? '');
  const secrets: Plan['secrets'] = { kept: [], replaced: [], removed: [] };
  let content = json;
  let canKeep = false;
  for (const [pointer, stored] of sealedValues(effective?.text ?? '')) {
    const path = stepsOf(pointer);
    const given = textAt(json, path);
    const fits = hasRoom(json, path);
    // Ciphertext is valid only in its own layer. That of a base stays only if the layer merges and leaves it alone.
    const ciphertext = ciphertexts.get(pointer);
    const isUntouched = ciphertext ? given === stored : merges && fits && given === undefined;
    const isKeepable = !isUntouched && fits && (ciphertext !== undefined || merges);
    canKeep ||= isKeepable;
    if (isKeepable && choices.keepsSecrets) content = setAt(content, path, ciphertext);
    const isKept = isUntouched || (isKeepable && choices.keepsSecrets);
    secrets[isKept ? 'kept' : given === undefined || given === 'null' ? 'removed' : 'replaced'].push(pointer);
  }
  const pointers = [
    ...secrets.replaced.filter((pointer) => !isSealed(textAt(json, stepsOf(pointer)))),
    ...choices.sealed.filter((pointer) => !isWithin(pointer, Object.values(secrets).flat())),
  ];
  const operation: Plan['operation'] = {
    op: 'put',
    environment,
    key: choices.key,
    content: new RawJson(content),
    mode: merges ? 'merge' : 'replace',
    expected_version: own?.meta.version ?? 0,
    expected_etag: effective && precondition['If-Match'],
    secrets: pointers.length > 0 ? pointers : undefined,
  };
  return { operation, base, secrets, canKeep };
}
