/** The id of an instance, `HOST:SERVICE:SLOT`. The operating system frees a slot when its process dies. */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:net';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { codeOf } from './log.js';

const SLOTS_MAX = 4096;
/** An id has at most 128 characters. */
const PART_LENGTH_MAX = 58;
/** Makes `open` take a lock, on macOS and the BSDs. Node passes it on, but has no constant for it. */
const O_EXLOCK = 0x20;
/** Earlier releases of this SDK hold addresses of this length, and may run on the same host. */
const ADDRESS_LENGTH = 108;

export interface Slot {
  readonly instanceId: string;
  release(): void;
}

export async function claimSlot(service = 'node', platform = process.platform): Promise<Slot> {
  const prefix = `${idPart(hostname().replace(/^[^a-z0-9]+/i, '') || 'host')}:${idPart(service)}`;
  for (let slot = 0; slot < SLOTS_MAX; slot++) {
    try {
      const release = await lock(`guardian-sdk-${digest(prefix)}-${slot}`, platform);
      return { instanceId: `${prefix}:${slot}`, release };
    } catch (error) {
      if (codeOf(error) !== 'EADDRINUSE' && codeOf(error) !== 'EAGAIN') break;
    }
  }
  return { instanceId: `${prefix}:p${process.pid}`, release: () => undefined };
}

async function lock(name: string, platform: NodeJS.Platform): Promise<() => void> {
  if (platform === 'darwin' || platform.endsWith('bsd')) {
    const { O_CREAT, O_NOFOLLOW, O_NONBLOCK } = fs.constants;
    const file = fs.openSync(join(tmpdir(), `${name}.lock`), O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_EXLOCK, 0o644);
    return () => fs.closeSync(file);
  }
  const path = platform === 'win32' ? `\\\\.\\pipe\\${name}` : `\0${name}`.padEnd(ADDRESS_LENGTH, '.');
  const server = createServer((socket) => socket.destroy()).unref();
  // Without `exclusive`, the workers of a cluster would share one socket of their primary.
  await once(server.listen({ path, exclusive: true }), 'listening');
  server.on('error', () => undefined);
  return () => void server.close();
}

/** A long name ends in a hash, because the names of pods differ at their end. */
function idPart(name: string): string {
  const part = name.replace(/[^\w.:@-]/g, '-');
  return part.length <= PART_LENGTH_MAX ? part : `${part.slice(0, PART_LENGTH_MAX - 17)}-${digest(name)}`;
}

function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}
