/** Masks secret values in messages. It prevents accidents; it cannot stop an application that wants to reveal one. */

import { isObject, parseJson } from './json.js';
import type { Config, State } from './state.js';

const VERSIONS_MAX = 16;
/** Parts of a value are masked from this length on, because programs shorten what they quote. */
const PART_LENGTH = 6;

const hasSecrets = (config?: Config) => Boolean(config?.secrets.length);

export class SecretMask {
  readonly #versions = new Map<string, Config[]>();

  /**
   * Remembers the configs of a state, from the first secret value on. An earlier version without secret values stays
   * only if its key is bound, because the application cannot quote the others.
   */
  learn({ stable, candidates }: State, boundKeys: ReadonlySet<string>): void {
    const configs = [...stable, ...[...candidates.values()].flatMap(({ changes }) => [...changes])];
    if (this.#versions.size === 0 && !configs.some(([, config]) => hasSecrets(config))) return;

    for (const [key, config] of configs) {
      const known = this.#versions.get(key) ?? [];
      if (!config || config === known[0]) continue;
      const others = known.filter((other) => other.json !== config.json);
      this.#versions.set(key, [config, ...others].slice(0, VERSIONS_MAX));
    }

    const current = new Set(configs.map(([, config]) => config));
    for (const [key, versions] of this.#versions) {
      const kept = versions.filter((config) => boundKeys.has(key) || current.has(config) || hasSecrets(config));
      if (kept.length > 0) this.#versions.set(key, kept);
      else this.#versions.delete(key);
    }
  }

  apply(text: string): string {
    if (this.#versions.size === 0) return text;
    const configs = [...this.#versions.values()].flat();
    const { secret } = this.#texts(configs.filter(hasSecrets));
    const suspects = new Set(parts(text));
    const hidden = new Uint8Array(text.length);
    const secretParts = new Set<string>();
    for (const form of [...secret].flatMap(encodings).filter(Boolean)) {
      for (let at = text.indexOf(form); at >= 0; at = text.indexOf(form, at + form.length)) {
        hidden.fill(1, at, at + form.length);
      }
      for (const part of parts(form)) if (suspects.has(part)) secretParts.add(part);
    }
    // Ordinary text stays. A writer could otherwise put guesses into a config, and learn a secret from what is masked.
    if (secretParts.size > 0) {
      for (const value of this.#texts(configs).ordinary) for (const part of parts(value)) secretParts.delete(part);
    }
    let masked = '';
    for (let at = 0; at < text.length; at++) {
      if (secretParts.has(text.slice(at, at + PART_LENGTH))) hidden.fill(1, at, at + PART_LENGTH);
      if (!hidden[at]) masked += text.charAt(at);
      else if (!hidden[at - 1]) masked += '***';
    }
    return masked;
  }

  #texts(configs: Config[]): { secret: Set<string>; ordinary: Set<string> } {
    const secret = new Set<string>();
    const ordinary = new Set(this.#versions.keys());
    for (const config of configs) {
      const collect = (value: unknown, pointer: string, inherited: Set<string>): void => {
        const texts = config.secrets.includes(pointer) ? secret : inherited;
        if (!isObject(value)) {
          texts.add(String(value));
          return;
        }
        for (const [name, field] of Object.entries(value)) {
          if (!Array.isArray(value)) texts.add(name);
          collect(field, `${pointer}/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`, texts);
        }
      };
      collect(parseJson(config.json), '', ordinary);
    }
    return { secret, ordinary };
  }
}

function* parts(text: string): Generator<string> {
  for (let at = 0; at + PART_LENGTH <= text.length; at++) yield text.slice(at, at + PART_LENGTH);
}

function encodings(value: string): string[] {
  const bytes = Buffer.from(value);
  const json = JSON.stringify(value).slice(1, -1);
  const ascii = json.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
  const form = new URLSearchParams({ '': value }).toString().slice(1);
  const urls = [encodeURIComponent(bytes.toString()), encodeURI(bytes.toString()), form, form.replaceAll('+', '%20')];
  // Within a longer text, such as `user:password`, the value begins at any of three offsets.
  const shifted = [bytes, ...[1, 2].map((skipped) => bytes.subarray(skipped)).filter((rest) => rest.length >= 3)];
  const base64 = shifted.flatMap((rest) => [rest.toString('base64'), rest.toString('base64url')]);
  return [value, value.trim(), json, ascii, ...urls, ...base64];
}
