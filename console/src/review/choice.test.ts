import { expect, test } from 'vitest';
import { forSeconds, heldWay, offeredWays, withStages, type Situation, type WayName } from './choice';

const FREE: Situation = {
  needsRequest: false,
  mayPropose: true,
  isReady: true,
  mayUseEmergency: false,
  isStaged: false,
};

test.each<[Partial<Situation>, WayName, string, WayName]>([
  [{}, 'now', 'now propose schedule', 'now'],
  [{ mayPropose: false }, 'now', 'now', 'now'],
  [{ isStaged: true }, 'now', 'start propose schedule', 'propose'],
  [{ isStaged: true }, 'start', 'start propose schedule', 'start'],
  [{ isStaged: true, needsRequest: true, isReady: false }, 'start', 'propose schedule', 'propose'],
  [{}, 'start', 'now propose schedule', 'propose'],
  [{ mayPropose: false }, 'schedule', 'now propose schedule', 'schedule'],
  [{ needsRequest: true, mayUseEmergency: true }, 'now', 'propose schedule emergency', 'propose'],
  [{ needsRequest: true, keepsTime: true }, 'propose', 'schedule', 'schedule'],
])('%o with %s offers %s', (more, chosen, names, held) => {
  const offered = offeredWays({ ...FREE, ...more }, chosen);
  expect([offered.join(' '), heldWay(offered, chosen)]).toEqual([names, held]);
});

test('an automatic policy starts the rollout, unless the user has chosen another way', () => {
  const offered = offeredWays({ ...FREE, needsRequest: true, isStaged: true, mayUseEmergency: true }, 'now');
  const chosen: WayName[] = ['now', 'propose', 'schedule', 'emergency'];
  expect(chosen.map((name) => heldWay(offered, name, true))).toEqual(['start', 'propose', 'schedule', 'emergency']);
});

test('a mistyped duration is never taken for none, or for another', () => {
  expect([undefined, '1h 30m', '2d', '', '1.5h', '90'].map(forSeconds)).toEqual([undefined, 5400, 172_800, 0, 0, 0]);
});

test('a change that is made now stays so with and without stages, and so does a request', () => {
  expect([withStages('now', true), withStages('start', false)]).toEqual(['start', 'now']);
  expect([withStages('propose', true), withStages('schedule', false)]).toEqual(['propose', 'schedule']);
});
