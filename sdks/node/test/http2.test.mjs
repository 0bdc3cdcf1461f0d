// The middleware over HTTP/2, with Fastify.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, constants } from 'node:http2';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import Fastify from 'fastify';
import { fakeGuardian, fastifyHook } from 'guardian-config-sdk';
import { Client } from '../dist/client.js';
import { resultsOf, until } from './support.mjs';

const { NGHTTP2_CANCEL, NGHTTP2_INTERNAL_ERROR } = constants;
const ignore = () => undefined;

/** Each acts on a response that has started. */
const ENDS = {
  'its source': { isGood: true, act: ({ source }) => source.push(null) },
  'a source that fails': { isGood: false, act: ({ source }) => source.destroy(new Error('lost')) },
  'an error of the server': { isGood: false, act: ({ response }) => response.destroy(new Error('lost')) },
  'a reset of the server': { isGood: false, act: ({ response }) => response.stream.close(NGHTTP2_INTERNAL_ERROR) },
  'a caller that cancels': { isGood: true, act: ({ call }) => call.close(NGHTTP2_CANCEL) },
  'a caller that fails': { isGood: true, act: ({ call }) => call.destroy(new Error('lost')) },
  'a caller that disconnects': { isGood: true, act: ({ session }) => session.destroy(new Error('lost')) },
  'a shutdown': { isGood: true, act: ({ response }) => response.stream.session.destroy() },
};

for (const [name, { isGood, act }] of Object.entries(ENDS)) {
  test(`a stream that is ended by ${name} is ${isGood ? 'good' : 'bad'}`, async (t) => {
    const guardian = await fakeGuardian();
    const { signals, work } = Client.instanceOf(guardian);
    const app = Fastify({ http2: true }).addHook('onRequest', fastifyHook(guardian));
    const source = new Readable({ read: ignore });
    source.push('x');
    let response;
    app.get('/', async (_, reply) => {
      response = reply.raw;
      return source;
    });
    const session = connect(await app.listen({ host: '127.0.0.1', port: 0 })).on('error', ignore);
    t.after(() => {
      session.destroy();
      return app.close();
    });
    const call = session.request().on('error', ignore).resume();
    await once(call, 'response');

    act({ source, response, call, session });
    await until(() => signals.read().http);
    assert.deepEqual(signals.read().http, { total: 1, bad: isGood ? 0 : 1 });
    assert.equal(work.read().failed, isGood ? 0 : 1);
    assert.equal(resultsOf(guardian)['GET /'], isGood ? '1 success' : '1 failure');
  });
}
