// The signal `logs`, with the real pino and winston.

import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import { test } from 'node:test';
import { fakeGuardian, logCounter, openGuardian } from 'guardian-config-sdk';
import pino from 'pino';
import winston from 'winston';
import { Client } from '../dist/client.js';
import { eventCount, reportOf } from '../dist/report.js';
import { runNode, standIn, until } from './support.mjs';

const report = (guardian) => reportOf(Client.instanceOf(guardian));

function streamInto(lines) {
  return new Writable({
    write(line, _encoding, done) {
      lines.push(String(line));
      done();
    },
  });
}

test('pino logs the same lines, and its errors count, also those of a child', async () => {
  const linesWith = (options) => {
    const lines = [];
    const logger = pino({ timestamp: false, ...options }, streamInto(lines));
    logger.warn('slow');
    logger.error({ order: 7 }, 'no %s', 'stock');
    logger.child({ part: 'cart' }, { level: 'debug' }).fatal('lost');
    logger.child({}, { level: 'silent' }).error('not logged');
    return lines;
  };
  const guardian = await fakeGuardian();
  assert.deepEqual(linesWith({ hooks: logCounter() }), linesWith({}));
  assert.equal(report(guardian).signals.logs.bad, 2);
});

test('winston logs the same lines, and each error counts once, also with the levels of syslog', async () => {
  const { colorize, combine, json } = winston.format;
  const linesWith = async (...formats) => {
    const lines = [];
    const transports = [1, 2].map(() => new winston.transports.Stream({ stream: streamInto(lines) }));
    const format = combine(colorize(), ...formats, json());
    const logger = winston.createLogger({ levels: winston.config.syslog.levels, format, transports });
    logger.warning('slow');
    logger.error('no stock', { order: 7 });
    logger.child({ part: 'cart' }).log('emerg', 'lost');
    await until(() => lines.length === 6);
    return lines;
  };
  const guardian = await fakeGuardian();
  assert.deepEqual(await linesWith(logCounter()), await linesWith());
  assert.equal(report(guardian).signals.logs.bad, 2);
});

test('a logger may be older than the client, whose last report has the errors since its start', async (t) => {
  const { options, reports } = await standIn(t);
  const { count } = logCounter();
  count();
  const guardian = await openGuardian({ ...options, logger: { warn: () => undefined } });
  await guardian.job(() => guardian.observe('logs', false));
  count();
  await guardian.close();
  await until(() => reports.at(-1)?.signals.logs.bad);
  const { signals, measures } = reports.at(-1);
  assert.deepEqual(signals.logs, { total: 2 + Math.floor(measures.uptime_ms / 1000), bad: 1 });
});

test('seconds are good events, but only an error is news for the last report', async () => {
  const { count } = logCounter();
  const guardian = await fakeGuardian();
  Client.instanceOf(guardian).startedAt -= 60_000;
  assert.ok(report(guardian).signals.logs.total >= 60);
  assert.equal(eventCount(report(guardian)), 0);
  count();
  assert.equal(eventCount(report(guardian)), 1);
});

test('the signal gives way to eight others', async () => {
  logCounter();
  const guardian = await fakeGuardian();
  for (const name of ['job', 'flags', ...'abcdefg', 'logs']) guardian.observe(name, true);
  assert.ok(report(guardian).signals.logs);
  guardian.observe('logs', true);
  guardian.observe('h', true);
  assert.deepEqual(Object.keys(report(guardian).signals), ['job', 'flags', ...'abcdefgh']);
});

test('without a counter, the name belongs to the application', async (t) => {
  const { options, reports } = await standIn(t);
  const program = `require('guardian-config-sdk').openGuardian(${JSON.stringify(options)})
    .then((guardian) => guardian.observe('logs', false))`;
  await runNode(['--eval', program]);
  assert.deepEqual(reports.at(-1).signals, { logs: { total: 1, bad: 1 } });
});
