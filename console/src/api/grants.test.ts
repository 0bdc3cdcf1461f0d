import { expect, test } from 'vitest';
import { refusalBy, type Target } from './grants';

const GRANTS = [
  { project: null, permissions: ['read'] },
  { project: 'shop', permissions: ['write'], environments: ['dev'], key_prefixes: ['cart.'] },
];

test.each<[string, Target, boolean]>([
  ['read', { project: 'blog', environment: 'prod', key: 'db' }, true],
  ['write', { project: 'shop', environment: 'dev', key: 'cart.limits' }, true],
  ['write', { project: 'shop' }, true],
  ['write', { project: 'blog' }, false],
  ['write', { project: 'shop', environment: 'prod' }, false],
  ['write', { project: 'shop', environment: 'dev', key: 'db' }, false],
])('%s in %o is allowed: %s', (permission, target, isAllowed) => {
  expect(!refusalBy(GRANTS, permission, target)).toBe(isAllowed);
});
