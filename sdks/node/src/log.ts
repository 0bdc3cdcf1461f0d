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
  /** Without this method, its messages go to `warn`. */
  info?(message: string): void;
}

/** A failure of the SDK. Its message is masked, and it has no `cause`, which could quote a secret value. */
export class GuardianError extends Error {
  override readonly name = 'GuardianError';
}

/** Writes to standard error if `NODE_DEBUG` has `guardian`. */
export const debug = debuglog('guardian');

/** It has no `info`, because `console.info` would write into the application's standard output. */
const STANDARD_ERROR: Logger = { warn: (message) => console.warn(message) };

export class Log {
  readonly mask = new SecretMask();
  readonly #topics = new Set<string>();

  constructor(private readonly logger: Logger = STANDARD_ERROR) {}

  /** One masked line that fits into a report. */
  reason(text: string): string {
    return oneLine(this.mask.apply(text));
  }

  info(text: string): void {
    this.#write('info', text);
  }

  warn(text: string): void {
    this.#write('warn', text);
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

  #write(level: keyof Logger, text: string): void {
    try {
      const message = `guardian: ${this.reason(text)}`;
      if (level === 'info' && this.logger.info) this.logger.info(message);
      else this.logger.warn(message);
    } catch {
      // A broken logger must not stop the updates.
    }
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
