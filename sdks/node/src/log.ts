/** The texts that leave the SDK: errors, warnings and reasons. */

import { debuglog, inspect } from 'node:util';
import { isObject } from './json.js';
import { SecretMask } from './mask.js';

const REASON_BYTES_MAX = 500;
/** A long reason keeps its start, which says what failed, and its end, which says why. */
const REASON_PART_BYTES = 240;
const ERROR_MARK = Symbol.for('guardian-config-sdk.error');

/** Receives warnings. `console`, pino and winston fit. */
export interface Logger {
  warn(message: string): void;
  /** Without this method, its messages go to `warn`. */
  info?(message: string): void;
}

/** A failure of the SDK. Its message is masked, and it has no `cause`, which could quote a secret value. */
export class GuardianError extends Error {
  override readonly name = 'GuardianError';

  static {
    Object.defineProperty(this.prototype, ERROR_MARK, { value: true });
    // Each bundle of an application may have its own copy of this class.
    Object.defineProperty(this, Symbol.hasInstance, {
      value(this: unknown, error: unknown): boolean {
        if (this === GuardianError) return isObject(error) && ERROR_MARK in error;
        return Function.prototype[Symbol.hasInstance].call(this, error);
      },
    });
  }
}

/** Writes to standard error if `NODE_DEBUG` has `guardian`. */
export const debug = debuglog('guardian');

/** It has no `info`, because `console.info` would write into the application's standard output. */
const STANDARD_ERROR: Logger = { warn: (message) => console.warn(message) };

export class Log {
  readonly mask = new SecretMask();
  readonly #topics = new Set<string>();
  readonly #faults = new Map<string, string>();

  constructor(private readonly logger: Logger = STANDARD_ERROR) {}

  /** The unexpected error of a task that has not worked since. */
  get fault(): string | undefined {
    return [...this.#faults.values()][0];
  }

  /** One masked line that fits into a report. It never fails, because the handlers of errors call it. */
  reason(text: string): string {
    try {
      return oneLine(this.mask.apply(text));
    } catch {
      return 'a message is withheld, because its secret values cannot be masked';
    }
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

  /** Logs an unexpected error, and keeps it for the status. The task's name is the topic. */
  noteFault(task: string, error: unknown): void {
    const text = this.reason(`the task ${task} has failed: ${messageOf(error)}`);
    this.#faults.set(task, text);
    this.warnOnce(task, text);
  }

  /** Ends a topic, so that its next failure is logged again. */
  resolve(topic: string): void {
    this.#topics.delete(topic);
    this.#faults.delete(topic);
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
