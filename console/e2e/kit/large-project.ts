// A project in the shape of the large one of `scripts/bench features`.
import type { Cluster } from './cluster';

export const LARGE = '/projects/large';
export const FLAGS = 450;
const CONFIGS = 3000;
const SEGMENTS = 30;
/** The users of the last segment, and the last flags, which use it. */
const AUDIENCE = { users: 5000, flags: 50 };
const ENVIRONMENTS = ['dev', 'staging', 'prod'];
/** The configs of one transaction. */
const BATCH = 50;

const numbers = (count: number): number[] => Array.from({ length: count }, (_, n) => n);
const keyOf = (kind: string, n: number, digits: number): string => `${kind}.${String(n).padStart(digits, '0')}`;
/** A text that compresses as badly as a random one, and is the same in every run. */
const scrambled = (n: number): string => (Math.imul(n + 1, 0x9e3779b1) >>> 0).toString(36);

function config(n: number, replicas: number): object {
  const routes = numbers(9).map((at) => ({
    path: `/${scrambled(n * 30 + at)}/${scrambled(n * 30 + at + 10)}`,
    target: `${scrambled(n * 30 + at + 20)}.example.org`,
    weight: at,
    timeout_ms: 1000 + n,
    retry: at % 2 === 0,
  }));
  return { host: `${scrambled(n)}.example.org`, replicas, routes };
}

function flag(n: number): object {
  const split = {
    fractional: [
      ['on', 25],
      ['off', 75],
    ],
  };
  const isStaff = { ends_with: [{ var: 'email' }, '@example.com'] };
  const segment = Math.min(n - (FLAGS - AUDIENCE.flags) + SEGMENTS - 1, SEGMENTS - 1);
  const isMember = { if: [`segment:${keyOf('segment', segment, 2)}`, false, false] };
  const targeting = segment >= 0 ? { if: [isMember, 'on', 'off'] } : n % 2 ? { if: [isStaff, 'on', split] } : split;
  return { state: 'ENABLED', variants: { on: true, off: false }, defaultVariant: 'off', targeting };
}

export async function fillLargeProject(cluster: Cluster): Promise<void> {
  const write = async (puts: object[]): Promise<void> => {
    const all = puts.map((put) => ({ op: 'put', environment: 'default', expected_version: 'any', ...put }));
    for (let first = 0; first < all.length; first += BATCH)
      await cluster.api('POST', `${LARGE}/transactions`, { operations: all.slice(first, first + BATCH) });
  };
  const configs = (replicas: number): object[] =>
    numbers(CONFIGS).map((n) => ({
      key: keyOf('service', n, 4),
      content: config(n, replicas),
      schema: { name: 'service' },
    }));

  await cluster.api('POST', '/projects', { name: 'large' });
  await cluster.api('POST', `${LARGE}/schemas`, { name: 'service', schema: { type: 'object', required: ['host'] } });
  for (const name of ENVIRONMENTS)
    await cluster.api('POST', `${LARGE}/environments`, { name, base: 'default', unprotected: true });
  await write(
    numbers(SEGMENTS).map((n) => ({
      key: keyOf('segment', n, 2),
      schema: { name: 'guardian.segment' },
      content: { users: numbers(n === SEGMENTS - 1 ? AUDIENCE.users : 100).map((at) => `user-${scrambled(at)}`) },
    })),
  );
  await write(
    numbers(FLAGS).map((n) => ({ key: keyOf('flag', n, 3), schema: { name: 'guardian.flag' }, content: flag(n) })),
  );
  await write(configs(1));
  for (const environment of ENVIRONMENTS) {
    const keys = numbers(CONFIGS / 10).map((n) => keyOf('service', n * 10, 4));
    await write(keys.map((key) => ({ environment, key, mode: 'merge', content: { owner: environment } })));
  }
  await write(configs(2));
}
