/** The texts that leave the SDK: errors, warnings and reasons. */

import { debuglog, inspect } from 'node:util';
import { isObject } from './json.js';
import { SecretMask } from './mask.js';

const REASON_BYTES_MAX = 500;
/** A long reason keeps its start, which says what failed, and its end, which says why. */
const REASON_PART_BYTES = 240;

/** Receives warnings. `console`, pino and winston fit. */
export interface Logger {
  warn(message: string): void;
}

/** A failure of the SDK. Its message is masked, and it has no `cause`, which could quote a secret value. */
export class GuardianError extends Error {
  override readonly name = 'GuardianError';
}

/** Writes to standard error if `NODE_DEBUG` has `guardian`. */
export const debug = debuglog('guardian');

export class Log {
  readonly mask = new SecretMask();
  readonly #topics = new Set<string>();

  constructor(private readonly logger: Logger = console) {}

  /** One masked line that fits into a report. */
  reason(text: string): string {
    return oneLine(this.mask.apply(text));
  }

  warn(text: string): void {
    try {
      this.logger.warn(`guardian: ${this.reason(text)}`);
    } catch {
      // A broken logger must not stop the updates.
    }
  }

  /** Warns, unless there was already a warning on this topic. */
  warnOnce(topic: string, text: string): void {
    if (this.#topics.has(topic)) return;
    this.#topics.add(topic);
    this.warn(text);
  }

  /** Ends a topic, so that its next failure is logged again. */
  resolve(topic: string): void {
    this.#topics.delete(topic);
  }
}

/** The words of anything that was thrown. */
export function messageOf(error: unknown): string {
  if (error instanceof AggregateError && !error.message) return error.errors.map(messageOf).join('; ');
  if (isObject(error) && typeof error.message === 'string') return error.message;
  return typeof error === 'string' ? error : inspect(error);
}

/** The code of a system error, such as `ENOENT`. */
export function codeOf(error: unknown): unknown {
  return isObject(error) ? error.code : undefined;
}

/** Fits a text without secret values into a report. */
export function oneLine(text: string): string {
  const bytes = Buffer.from(text.replace(/\p{Cc}+/gu, ' ').trim() || 'no reason was given');
  if (bytes.length <= REASON_BYTES_MAX) return bytes.toString();
  const ends = [bytes.subarray(0, REASON_PART_BYTES), bytes.subarray(-REASON_PART_BYTES)];
  return ends.join(' ... ').replaceAll('\ufffd', '');
}
