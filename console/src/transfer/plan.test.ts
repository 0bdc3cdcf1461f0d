import { expect, test } from 'vitest';
import { compact } from '../json/text';
import { plan } from './plan';
import { followSuspects, inspect } from './suspects';

const SEALED = '"guardian:secret:v1:AAAA"';
const stored = { text: `{"db":{"pin":${SEALED}}}`, meta: { version: 3 } };
const OWN = { own: stored, effective: stored, precondition: { 'If-Match': '"3"' } };
const INHERITED = {
  effective: { ...stored, meta: { layers: [{ environment: 'base' }] } },
  precondition: { 'If-Match': '"0.9"' },
};
const FILE = '{"db":{"pin":1234}}';

test.each([
  [OWN, FILE, {}, 'kept', stored.text],
  [OWN, '{"a":1.10}', {}, 'kept', `{"a":1.10,"db":{"pin":${SEALED}}}`],
  [OWN, FILE, { keepsSecrets: false }, 'replaced', FILE],
  [OWN, '{}', { keepsSecrets: false }, 'removed', '{}'],
  [OWN, '{"db":"x"}', {}, 'removed', '{"db":"x"}'],
  [INHERITED, FILE, {}, 'replaced', FILE],
  [INHERITED, '{}', {}, 'removed', '{}'],
  [INHERITED, FILE, { merges: true }, 'kept', '{"db":{}}'],
  [INHERITED, '{}', { merges: true, keepsSecrets: false }, 'kept', '{}'],
])(
  'the fate of a stored secret is known, and plaintext in its place is sealed: case %#',
  (source, json, chosen, fate, content) => {
    const choices = { key: 'k', merges: false, keepsSecrets: true, sealed: [], ...chosen };
    const { operation, secrets } = plan('prod', json, choices, source);
    expect(secrets).toEqual({ kept: [], replaced: [], removed: [], [fate]: ['/db/pin'] });
    expect(compact(operation.content.text)).toBe(content);
    expect(operation.secrets).toEqual(fate === 'replaced' ? ['/db/pin'] : undefined);
    expect([operation.expected_version, operation.expected_etag]).toEqual(source === OWN ? [3, '"3"'] : [0, '"0.9"']);
  },
);

test('a new suspect is sealed, and the choices of the user stay', () => {
  const before = ['/ticked', '/unticked', '/gone'];
  const after = ['/ticked', '/unticked', '/new'];
  expect(followSuspects(['/ticked', '/gone', '/own'], before, after)).toEqual(['/ticked', '/own', '/new']);
});

test('passwords are told from their neighbours', () => {
  const json = JSON.stringify({
    DB_PASS: 'hunter2',
    url: 'redis://:hunter2@host/0',
    env: [{ name: 'API_KEY', value: 'abc' }],
    token: '{cipher}AQ',
    password: '${DB_PASSWORD}',
    require_password: true,
    bypass: 'cache',
    private_key: '/etc/tls/key.pem',
    STRIPE_KEY: 'sk_live_abc',
    sort_key: 'name',
    forgot_password: 'Forgot your password?',
    proxy_pass: 'http://app:8080',
    existingSecret: 'db',
    credentials: 'same-origin',
  });
  expect(inspect('app', json)).toMatchObject({
    suspects: ['/DB_PASS', '/url', '/env', '/STRIPE_KEY'],
    encrypted: ['/token'],
  });
});
