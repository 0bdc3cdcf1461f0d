import { expect, test } from 'vitest';
import { stuckEvent } from './stuck';

const failed = { cause: 'event', delivered: false, event_id: 'a' };

test('an event is stuck until its retry is delivered, or a later event is sent', () => {
  expect(stuckEvent([{ cause: 'test', delivered: true, event_id: 't' }, failed])).toBe('a');
  expect(stuckEvent([{ ...failed, delivered: true }, failed])).toBeUndefined();
  expect(stuckEvent([{ ...failed, event_id: 'b' }, failed])).toBe('b');
});
