import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { FOR_PIPELINES, FOR_SERVICES } from '../access/permissions';
import { SNIPPETS, settings, toolsFor } from './snippets';

const server = "http://[::1]:8080/it's/$HOME";
const target = { server, project: 'p', environment: 'e', key: 'a/b+c', service: 's', hasSecrets: true };

test('a shell keeps the URL and the API key whole', () => {
  const script = `curl() { printf '%s\\n' "$GUARDIAN_SERVER" "$@"; }\n${settings(target)}\n${SNIPPETS.curl(target).parts.Run}`;
  expect(execFileSync('bash', ['-c', script], { input: 'key\n', encoding: 'utf8' }).split('\n')).toEqual([
    'Paste the API key: ',
    server,
    '-sS',
    '--fail-with-body',
    `${server}/api/v1/projects/p/environments/e/configs/a%2Fb%2Bc/content?reveal=true`,
    '-H',
    'Authorization: Bearer key',
    '',
  ]);
});

test('the SDKs have the versions of their READMEs', () => {
  const readme = (sdk: string) => readFileSync(new URL(`../../../sdks/${sdk}/README.md`, import.meta.url), 'utf8');
  expect(readme('java')).toContain(SNIPPETS.Java(target).parts['In pom.xml']);
  expect(readme('go')).toContain(SNIPPETS.Go(target).parts.Install?.replace('$GUARDIAN/sdks/go', '$SDK'));
});

// The Java SDK and the agent handle the signal themselves.
test.each(['Go', 'Python', 'Node', 'Rust'] as const)('the program in %s handles SIGTERM', (tool) => {
  expect(Object.values(SNIPPETS[tool](target).parts).join()).toMatch(/SIGTERM|SignalKind::terminate/);
});

test('a key is offered only the tools that it can use', () => {
  expect(toolsFor(FOR_SERVICES)).not.toContain('Pipeline');
  expect(toolsFor(FOR_PIPELINES)[0]).toBe('Pipeline');
  expect(toolsFor(['config:flag:evaluate'])).toEqual(['Browser']);
  expect(toolsFor(['audit:record:read'])).toEqual([]);
});
