/**
 * Counts the errors that the application logs, and keeps no part of a record. The count belongs to the process,
 * because a logger is usually older than the client. The SDK itself logs only warnings and information.
 */

/** Each bundle of an application may have its own copy of this package, and all copies share this symbol. */
const COUNT = Symbol.for('guardian-config-sdk.logged-errors');
const PINO_ERROR = 50;
/** Where winston keeps the level, which a format such as `colorize` does not change. */
const WINSTON_LEVEL = Symbol.for('level');
/** Those of npm and syslog, and a usual custom one. */
const WINSTON_ERRORS: unknown[] = ['error', 'crit', 'alert', 'emerg', 'fatal'];

const shared = globalThis as { [COUNT]?: number };

/** It is both the `hooks` of pino and a format of winston, and changes nothing about what they log. */
export interface LogCounter {
  /** Counts one error of any other logger. */
  readonly count: () => void;
  readonly logMethod: <Words extends unknown[]>(words: Words, method: (...words: Words) => void, level: number) => void;
  readonly transform: <Info extends object>(info: Info) => Info;
}

/** From this call on, every client of the process reports the counted errors in the signal `logs`. */
export function logCounter(): LogCounter {
  shared[COUNT] ??= 0;
  return {
    count,
    logMethod(words, method, level) {
      if (level >= PINO_ERROR) count();
      method.apply(this, words);
    },
    transform(info) {
      if (WINSTON_ERRORS.includes(Reflect.get(info, WINSTON_LEVEL))) count();
      return info;
    },
  };
}

/** The errors of the process so far, or nothing if it does not count them. */
export function loggedErrors(): number | undefined {
  return shared[COUNT];
}

function count(): void {
  shared[COUNT] = (shared[COUNT] ?? 0) + 1;
}
