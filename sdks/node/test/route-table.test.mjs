// The rules by which routes are counted, with a fake clock.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { askedIn } from '../dist/routes/listing.js';
import { nameBySegments, numberOf } from '../dist/routes/names.js';
import { RouteTable } from '../dist/routes/table.js';

const MINUTE = 60_000;

class Service {
  table = new RouteTable();
  now = 0;

  /** Each call takes a second. Without a pattern in the options, the path is its own. */
  call(path, statuses, options = {}) {
    const { method, pattern, variants } = { method: 'GET', pattern: path, ...options };
    for (const status of statuses) this.table.countRequest(method, path, pattern, this.result(status, variants));
    return this;
  }

  result(status, variants) {
    return { status, variants: variants && new Map(Object.entries(variants)), endedAt: (this.now += 1000) };
  }

  ask(...keys) {
    this.table.asked = keys.map(numberOf);
    const { items = [] } = JSON.parse(JSON.stringify(this.table.list(this.now)));
    return items.filter(({ name, flag, variant }) => keys.includes([name, flag, variant].filter(Boolean).join('\n')));
  }

  runs(key) {
    return this.ask(key).flatMap(({ run }) => (run ? [`${run.results} ${run.kind}`] : []));
  }

  listed() {
    this.table.asked = [];
    return (this.table.list(this.now).items ?? []).map(({ name }) => name);
  }

  names() {
    return this.table.save().routes.map(([name]) => name);
  }
}

const times = (count, status) => Array(count).fill(status);
const unmatched = { pattern: undefined };

test('a run has the past from before its first result, and begins with its second', () => {
  const service = new Service().call('/a', [...times(8, 200), 304, 302, 429]);
  assert.deepEqual(service.table.list(service.now), {});
  service.call('/a', [200, 500, 503, 500]);
  assert.deepEqual(service.ask('GET /a'), [
    {
      name: 'GET /a',
      last_call_ms: 0,
      past: { elapsed_ms: 12_000, successes: 10, redirects: 1, client_errors: 1, failures: 0 },
      run: { kind: 'failure', results: 3, began_ms: 1000, last_ms: 0 },
    },
  ]);
  assert.deepEqual(service.listed().sort(), ['*', 'GET /a']);
  service.now += 30 * MINUTE;
  assert.deepEqual(service.listed(), []);
});

test('the begin of a run moves forward until its chance is below 2 %', () => {
  const beganMs = (past) => new Service().call('/a', [...past, ...times(8, 404)]).ask('GET /a')[0].run.began_ms;
  // Each result has the chance 1/2, so the sixth makes it 1.6 %.
  assert.equal(beganMs([404, 200]), 2000);
  assert.equal(beganMs([]), 6000);
});

test("a new variant under * has the past of the call's own route", () => {
  const service = new Service().call('/good', times(20, 200)).call('/broken', times(6, 500));
  service.table.noteChange(['new'], service.now);
  const [{ past }] = service.call('/broken', [500, 500], { variants: { new: 'on' } }).ask('*\nnew\non');
  assert.deepEqual([past.successes, past.failures], [0, 6]);
});

test('any other result ends a run of failures, but a failure ends no other run', () => {
  const runsAfter = (...statuses) => new Service().call('/a', statuses).runs('GET /a');
  assert.deepEqual(runsAfter(500, 404, 500, 429, 500), ['1 failure', '2 client_error']);
  assert.deepEqual(runsAfter(404, 404, 302), ['1 redirect']);
  assert.deepEqual(runsAfter(302, 500, 200), []);
});

test('a run that is usual for its route is not listed', () => {
  assert.deepEqual(new Service().call('/login', times(50, 302)).listed(), []);
  assert.deepEqual(new Service().call('/flaky', [500, 200, 500, 200, 500, 500, 500]).listed(), []);
});

test('the past covers at most two periods', () => {
  const service = new Service().call('/a', [200]);
  const pastAt = (minutes) => {
    service.now = 1000 + minutes * MINUTE;
    const { successes, elapsed_ms } = service.ask('GET /a')[0].past;
    return [successes, elapsed_ms / MINUTE];
  };
  assert.deepEqual(pastAt(29), [1, 29]);
  assert.deepEqual(pastAt(31), [0, 16]);
});

test('eight runs are listed: those after the change, and then the least likely', () => {
  const service = new Service();
  const fail = (name, count) => {
    for (const status of [...times(9, 200), ...times(count, 500)]) service.table.countJob(name, service.result(status));
  };
  for (let count = 10; count < 20; count++) fail(`old${count}`, count);
  service.table.noteChange([], service.now);
  fail('new', 2);
  assert.deepEqual(service.listed(), ['job new', ...[19, 18, 17, 16, 15, 14, 13].map((count) => `job old${count}`)]);
});

test('a node asks for routes by their numbers', () => {
  assert.equal(numberOf('foobar'), 0xbf9cf968);
  assert.deepEqual(askedIn('17, x,17,-1, 4294967296,4294967295'), [17, 4294967295]);
  assert.equal(askedIn([...Array(30).keys()].join()).length, 16);
  const { table } = new Service();
  table.asked = [17];
  assert.deepEqual(table.list(0), { unknown: [17] });
});

test('the runs of an aborted candidate leave the counts, and an earlier run stays', () => {
  const service = new Service().call('/a', [...times(9, 200), 500]).call('/b', [...times(9, 200), 500, 500]);
  service.table.takeCandidate(7, [], ++service.now);
  service.call('/a', [500, 500]).call('/b', [500]).table.abortCandidate(7, service.now);
  assert.deepEqual([service.runs('GET /a'), service.runs('GET /b')], [[], ['3 failure']]);
  assert.equal(service.ask('GET /a')[0].past.failures, 0);
});

test('a long run leaves the counts only if it ends soon after a change', () => {
  const failuresAfter = (count, waitMs) => {
    const service = new Service().call('/a', [...times(9, 200), ...times(count, 500)]);
    service.table.noteChange([], service.now);
    service.now += waitMs;
    return service.call('/a', [200]).ask('GET /a')[0].past.failures;
  };
  assert.deepEqual([failuresAfter(5, 0), failuresAfter(4, 0), failuresAfter(5, MINUTE)], [0, 4, 5]);
});

test('a request without a pattern counts under the route that its path last matched', () => {
  const service = new Service().call('/a/1?x', [200], { pattern: '/a/:id' });
  service.call('/a/1?y', [429], unmatched).call('/a/2', [429, 404], unmatched);
  service.call('/a/1', [429], { ...unmatched, method: 'POST' }).call('/a', [200], { method: 'TRACE' });
  assert.deepEqual(service.runs('GET /a/:id'), ['1 client_error']);
  assert.deepEqual(service.names(), ['*', 'GET /a/:id']);
  assert.equal(service.ask('*')[0].past.client_errors, 3);
});

test('without a router, two masked segments become a route after five responses below 400', () => {
  const names = { '/': '/', '/?a/b': '/', '/a/': '/a', '/a.b/c-d/e': '/a.b/c-d', '/A/7?x': '/{}/{}' };
  for (const [target, path] of Object.entries(names)) assert.equal(nameBySegments('GET', target), `GET ${path}`);
  assert.equal(nameBySegments('GET', 'http://host/a'), undefined);

  const service = new Service().call('/orders/7', [200, 500, 200, 302, 200], unmatched);
  assert.deepEqual(service.names(), ['*']);
  const [{ past }] = service.call('/orders/8', [200], unmatched).ask('GET /orders/{}');
  assert.deepEqual([past.successes, past.redirects, past.failures], [4, 1, 1]);
});

test('a probe earns its name with one response, and there are eight', () => {
  const service = new Service();
  service.table.countProbe('/secret', service.result(404));
  for (let number = 0; number < 10; number++) service.table.countProbe(`/${number}?token`, service.result(200));
  assert.deepEqual(
    service.names(),
    [...Array(8).keys()].map((number) => `probe /${number}`),
  );
});

test('a name is one line of whole characters, and a full table makes room only after 30 minutes', () => {
  const service = new Service();
  service.table.countJob(`\n${'ä'.repeat(100)}`, service.result(200));
  assert.deepEqual(service.names(), [`job  ${'ä'.repeat(77)}`]);

  for (let number = 0; number < 250; number++) service.table.countJob(String(number), service.result(200));
  assert.equal(service.names().at(-1), 'job 198');
  service.now += 30 * MINUTE;
  service.table.countJob('new', service.result(200));
  assert.deepEqual([service.names().length, service.names().at(-1)], [200, 'job new']);
});

test("a new variant has its route's past and only runs of failures, while its flag is watched", () => {
  const service = new Service().call('/a', times(9, 200));
  const variants = { new: 'on' };
  service.table.noteChange(['new'], service.now);
  service.call('/a', [403, 403], { variants });
  assert.deepEqual(service.runs('GET /a\nnew\non'), []);

  service.call('/a', [500], { variants }).call('/a', [200]).call('/a', [500], { variants });
  const [{ past, run }] = service.ask('GET /a\nnew\non');
  assert.deepEqual([past.successes, past.failures, run.results], [9, 0, 2]);
  assert.deepEqual(service.runs('*\nnew\non'), ['2 failure']);

  service.table.takeCandidate(7, ['new'], service.now);
  service.now += 15 * MINUTE;
  assert.deepEqual(service.runs('*\nnew\non'), ['2 failure']);
  service.table.history.removeCandidate(7);
  assert.deepEqual(service.ask('*\nnew\non'), []);
});

test('many different paths leave the table within its bounds, and a path in use is remembered', () => {
  const [plain, routed] = [new Service(), new Service().call('/in-use', [200])];
  const word = (number) => number.toString(26).replace(/\d/g, (digit) => 'qrstuvwxyz'[digit]);
  for (let number = 0; number < 100_000; number++) {
    const path = `/${word(number)}`;
    plain.table.countRequest('GET', path, undefined, { status: 200, endedAt: 0 });
    const variants = new Map([['flag', path]]);
    routed.table.countRequest('GET', path, '/:word', { status: 200, variants, endedAt: routed.now });
    if (number % 900 === 0) routed.call('/in-use', [401], unmatched);
  }

  const sizes = ({ table }) => ['routes', 'variants', 'unearned', 'paths'].map((name) => table.save()[name].length);
  assert.deepEqual(sizes(plain), [1, 0, 200, 0]);
  assert.deepEqual(sizes(routed), [3, 200, 0, 1000]);
  assert.deepEqual(routed.runs('GET /in-use'), ['112 client_error']);
});

test('all routes are those with a call in the last 30 minutes, and their counts have no periods', () => {
  const service = new Service().call('/idle', [200]).call('/a', [200, 429, 500]);
  service.now += 31 * MINUTE;
  service.table.countRequest('GET', '/a', '/a', { ...service.result(302), bucket: 2 });
  service.table.listsAll = true;
  assert.deepEqual(service.listed().sort(), ['*', 'GET /a']);
  const counts = { successes: 1, redirects: 1, client_errors: 0, throttled: 1, failures: 1, durations: [0, 0, 1] };
  assert.deepEqual(service.ask('GET /a')[0].counts, counts);
});
