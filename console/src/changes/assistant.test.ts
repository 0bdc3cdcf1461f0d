import { expect, test } from 'vitest';
import { authorsOf, nextStep } from './assistant';

test('an assistant is never named like a person', () => {
  const assistant = { actor: 'api-key:7', name: 'ana@example.com' };
  const names = { 'api-key:7': assistant.name, 'user:1': 'ben@example.com' };
  expect(authorsOf({ created_by: 'api-key:7', assistant, names })).toBe('The assistant “ana@example.com”');
  expect(authorsOf({ created_by: 'user:1', assistant, names })).toBe(
    'ben@example.com with the assistant “ana@example.com”',
  );
  expect(authorsOf({ created_by: 'user:1', names })).toBe('ben@example.com');
});

test('a confirmed request goes on only if it is ready', () => {
  const plan = { stages: [] };
  expect(nextStep({ ready: true })).toBe('apply');
  expect(nextStep({ ready: true, plan })).toBe('start');
  expect(nextStep({ ready: false, plan })).toBe('wait');
});
