import { expect, test } from 'vitest';
import { splitAtRoute } from './route';

test.each([
  [['It bakes.']],
  [['It stopped (the service with the variant on of cart failed; use ', "--ignore-route '*'", ').']],
  [['It waits: ', "GET /it's `guardian get`", ' failed; use ', "--ignore-route 'GET /it'\\''s `guardian get`'", '.']],
])('the route and its option are set apart in %j', (parts) => {
  expect(splitAtRoute(parts.join(''))).toEqual(parts);
});
