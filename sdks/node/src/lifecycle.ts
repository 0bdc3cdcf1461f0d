/** Tells the open clients when the process forks or ends. It changes neither the exit status nor the output. */

import cluster from 'node:cluster';
import { messageOf } from './log.js';

/** Success, and the statuses with which a handler conventionally ends after HUP, INT and TERM. */
const CLEAN_STATUSES = [0, 129, 130, 143];
/** An application's own handler may flush its logs before it exits. An older error is one that it has survived. */
const ERROR_AGE_MAX_MS = 10_000;

export interface ProcessListener {
  /** The event loop has run out of work. */
  drained(): void;
  /** The process ends when this returns. `crash` is the unmasked reason of a failure. */
  exiting(crash: string | undefined): void;
  /** This process has started a worker of `node:cluster`. */
  forked(): void;
}

/** All clients share one handler for each event, because Node warns of more than ten. */
const listeners = new Set<ProcessListener>();
let uncaught: { error: unknown; at: number } | undefined;

/** Returns a function that removes the listener. */
export function watchProcess(listener: ProcessListener): () => void {
  if (listeners.add(listener).size === 1) {
    process.on('beforeExit', onDrained).on('exit', onExit).on('uncaughtExceptionMonitor', onUncaught);
    cluster.on('fork', onFork);
  }
  return () => {
    listeners.delete(listener);
    if (listeners.size > 0) return;
    process.off('beforeExit', onDrained).off('exit', onExit).off('uncaughtExceptionMonitor', onUncaught);
    cluster.off('fork', onFork);
  };
}

export function hasWorkers(): boolean {
  return Object.keys(cluster.workers ?? {}).length > 0;
}

/** Why an exit with this status is a crash, if it is one. */
export function crashOf(status: typeof process.exitCode): string | undefined {
  if (CLEAN_STATUSES.includes(Number(status ?? 0))) return undefined;
  return uncaught && performance.now() - uncaught.at < ERROR_AGE_MAX_MS
    ? `uncaught error: ${messageOf(uncaught.error)}`
    : `the process exited with status ${status}`;
}

function onUncaught(error: unknown): void {
  uncaught = { error, at: performance.now() };
}

function onDrained(): void {
  for (const listener of listeners) listener.drained();
}

function onExit(status: number): void {
  for (const listener of listeners) {
    try {
      listener.exiting(crashOf(status));
    } catch {
      // Node's permission model can forbid the thread that reports. An error here would change the exit status.
    }
  }
}

function onFork(): void {
  for (const listener of listeners) listener.forked();
}
