import { expect, test } from 'vitest';
import { suspectsOf, type Evidence } from './suspects';

const minute = (number: number): string => `2027-01-01T10:${number}:00Z`;
const HISTORY = [40, 30, 20, 10].map((revision) => ({ revision, created_at: minute(revision) }));

function check(evidence: Evidence, revisions: number[], doubt?: RegExp): void {
  const found = suspectsOf(HISTORY, evidence);
  expect(found.changes.map(({ revision }) => revision)).toEqual(revisions);
  expect(found.doubt).toEqual(doubt && expect.stringMatching(doubt));
}

test('the last change is the cause if the rejection followed it', () => {
  check({ processed: 40 }, [40]);
  check({ processed: 45, since: minute(41) }, [40]);
});

test('a fix that the instances have not seen yet is not undone without a question', () => {
  check({ processed: 39 }, [40, 30], /may be the fix/);
  check({ processed: 39, since: minute(21) }, [40, 30, 20], /may be the fix/);
  check({}, [], /any more/);
});

test('a change after the rejection began does not hide the earlier one', () => {
  check({ processed: 40, since: minute(31) }, [40, 30], /an earlier one/);
  check({ processed: 40, since: '2026-01-01T00:00:00Z' }, [40, 30, 20, 10], /an earlier one/);
});

test('a config that is only rejected together with others may be innocent', () => {
  check({ processed: 40, isAmongOthers: true }, [40], /another config/);
});
