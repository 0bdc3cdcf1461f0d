// Ports for clusters. Several runs may share a machine, and a stopped node must find its ports free again.
import { createServer, type Server } from 'node:net';

/** tests/support/kit/src/ports.rs lists the ranges of all tests. Each peer port is the HTTP port plus 1000. */
const RANGES = [3000, 5000];
const NODE_OFFSETS = [0, 1, 2, 1000, 1001, 1002];
const BLOCK_SIZE = 4;
const BLOCKS_PER_RANGE = 250;
/** Whoever listens on this port of a block owns the block. */
const MARKER_OFFSET = 3;
/** Browsers refuse the ports of some other protocols. */
const REFUSED = [3659, 5060, 5061];
const ATTEMPTS_MAX = 1000;

/** The ports of three nodes. */
export interface PortBlock {
  first: number;
  release: () => void;
}

export async function reservePorts(): Promise<PortBlock> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    const range = RANGES[attempt % RANGES.length] as number;
    const first = range + BLOCK_SIZE * Math.floor(Math.random() * BLOCKS_PER_RANGE);
    const ports = NODE_OFFSETS.map((offset) => first + offset);
    if (ports.some((port) => REFUSED.includes(port))) continue;

    const marker = await listen(first + MARKER_OFFSET);
    if (!marker) continue;

    const free = await Promise.all(ports.map(isFree));
    if (free.every(Boolean)) return { first, release: () => void marker.close() };
    marker.close();
  }
  throw new Error(`no free ports after ${ATTEMPTS_MAX} attempts`);
}

async function isFree(port: number): Promise<boolean> {
  const server = await listen(port);
  if (server) await new Promise((done) => server.close(done));
  return server !== undefined;
}

/** Gives nothing if the port is in use. */
function listen(port: number): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy());
  return new Promise((done) => {
    server.once('error', () => done(undefined));
    server.listen(port, '127.0.0.1', () => done(server));
  });
}
