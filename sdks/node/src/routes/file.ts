/** The file in which a process hands its routes to the next with the same id, so that a recycled worker has a past. */

import { createHash, randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolderOf } from '../cache.js';
import { type Log, messageOf } from '../log.js';
import type { Settings } from '../settings.js';
import type { SavedRoutes } from './table.js';

const ENDING = '.routes';
const AGE_MAX_MS = 30 * 60_000;
/** Change it with the shape of `SavedRoutes`. The checksum covers it, so other releases ignore the file. */
const FORMAT = 'node 3';

export class RouteFile {
  constructor(
    private readonly settings: Settings,
    private readonly instanceId: string,
    private readonly log: Log,
  ) {}

  /** Reads and deletes the file. It fails if there is none. */
  async take(): Promise<SavedRoutes | undefined> {
    const path = this.#path();
    const { mtimeMs } = await stat(path);
    const [checksum, json = ''] = (await readFile(path, 'utf8')).split('\n');
    await rm(path);
    if (isOld(mtimeMs) || checksum !== digest(FORMAT, json)) return undefined;

    // The wall clock may have been set back since.
    const now = performance.now();
    const toSteady = shiftTimes((time, offsetMs) => Math.min(time - offsetMs, now));
    return JSON.parse(json, toSteady) as SavedRoutes;
  }

  /** It blocks, because the process may be exiting. It never fails. */
  save(routes: SavedRoutes): void {
    try {
      const folder = cacheFolderOf(this.settings);
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      const toWall = shiftTimes((time, offsetMs) => time + offsetMs);
      const json = JSON.stringify(routes, toWall);
      // With this ending, the leftover of a failed write is deleted once it is old.
      const temporary = join(folder, `${randomUUID()}${ENDING}`);
      writeFileSync(temporary, `${digest(FORMAT, json)}\n${json}`, { mode: 0o600, flag: 'wx' });
      renameSync(temporary, this.#path());
      deleteOldFiles(folder);
    } catch (error) {
      this.log.warn(`cannot save the counts of its routes: ${messageOf(error)}`);
    }
  }

  #path(): string {
    const { project, environment } = this.settings;
    return join(cacheFolderOf(this.settings), `${digest(project, environment, this.instanceId)}${ENDING}`);
  }
}

/** A replacer or reviver for JSON. `shift` also gets how far the wall clock is ahead of the steady one. */
function shiftTimes(shift: (time: number, offsetMs: number) => number) {
  const offsetMs = Date.now() - performance.now();
  return (name: string, value: unknown) =>
    name.endsWith('At') && typeof value === 'number' ? shift(value, offsetMs) : value;
}

function deleteOldFiles(folder: string): void {
  for (const name of readdirSync(folder).filter((each) => each.endsWith(ENDING))) {
    const path = join(folder, name);
    // Another process may take its file meanwhile.
    const file = statSync(path, { throwIfNoEntry: false });
    if (file?.isFile() && isOld(file.mtimeMs)) rmSync(path, { force: true });
  }
}

function isOld(writtenAt: number): boolean {
  return Date.now() - writtenAt > AGE_MAX_MS;
}

function digest(...texts: string[]): string {
  return createHash('sha256').update(texts.join('\n')).digest('hex').slice(0, 32);
}
