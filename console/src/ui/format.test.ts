import { expect, test } from 'vitest';
import { absolute, withLocalTimes } from './format';

test('the times in a sentence of the server become local', () => {
  const time = '2027-01-08T22:00:49.495Z';
  expect(withLocalTimes(`used at ${time}, and ${time}`)).toBe(`used at ${absolute(time)}, and ${absolute(time)}`);
});
