import { expect, test } from 'vitest';
import { splitAtRoute } from './route';

test.each([
  [['It bakes.']],
  [['It stopped (requests failed; use ', "--ignore-route '*'", ').']],
  [['It waits: ', "GET /it's `guardian get`", ' failed; use ', "--ignore-route 'GET /it'\\''s `guardian get`'", '.']],
])('the route and its option are set apart in %j', (parts) => {
  expect(splitAtRoute(parts.join(''))).toEqual(parts);
});
