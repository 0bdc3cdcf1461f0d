// gRPC calls of @grpc/grpc-js: through the interceptor, and behind the HTTP middleware.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { test } from 'node:test';
import { promisify } from 'node:util';
import grpc from '@grpc/grpc-js';
import { fakeGuardian } from 'guardian-config-sdk';
import { Client } from '../dist/client.js';
import { gate, resultsOf, serve, until, withChangedFlag } from './support.mjs';

const { status } = grpc;
const ignore = () => undefined;
const encode = (message) => Buffer.from(JSON.stringify(message));
const decode = (bytes) => JSON.parse(bytes);

function clientFor(t, port) {
  const client = new grpc.Client(`127.0.0.1:${port}`, grpc.credentials.createInsecure(), {
    'grpc.enable_http_proxy': 0,
  });
  t.after(() => client.close());
  const call = (path, message = {}, metadata = new grpc.Metadata()) =>
    new Promise((resolve) =>
      client.makeUnaryRequest(path, encode, decode, message, metadata, (error) => resolve(error?.code ?? status.OK)),
    );
  return { client, call };
}

/** A handler whose name ends in `Stream` streams its responses. */
async function start(t, guardian, handlers, others = []) {
  const server = new grpc.Server({ interceptors: [guardian.grpcInterceptor(), ...others] });
  t.after(() => server.forceShutdown());
  for (const [path, handler] of Object.entries(handlers)) {
    server.register(path, handler, encode, decode, path.endsWith('Stream') ? 'serverStream' : 'unary');
  }
  const port = await promisify(server.bindAsync).call(server, '127.0.0.1:0', grpc.ServerCredentials.createInsecure());
  return { ...clientFor(t, port), ...Client.instanceOf(guardian) };
}

const echoStatus = ({ request: { code } }, respond) => respond(code ? { code } : null, {});

test('calls count by their method and status, and a health check is a probe', async (t) => {
  const guardian = await fakeGuardian();
  const { call, work, signals } = await start(t, guardian, {
    '/shop.Cart/Add': echoStatus,
    '/shop.Cart/Throw': () => assert.fail('thrown'),
    '/shop.Cart/Unserializable': (_, respond) => respond(null, 1n),
    '/shop.Cart/Planned': echoStatus,
    '/grpc.health.v1.Health/Check': echoStatus,
  });
  for (let code = 0; code <= 16; code++) assert.equal(await call('/shop.Cart/Add', { code }), code);
  for (const method of ['Throw', 'Unserializable', 'Unknown']) await call(`/shop.Cart/${method}`);
  await call('/shop.Cart/Planned', { code: status.UNIMPLEMENTED });
  await call('/grpc.health.v1.Health/Check');

  assert.deepEqual(resultsOf(guardian), {
    '*': '1 success, 10 client_error, 7 failure',
    'gRPC shop.Cart/Add': '1 success, 10 client_error, 5 failure',
    'gRPC shop.Cart/Throw': '1 failure',
    'gRPC shop.Cart/Unserializable': '1 failure',
    'probe /grpc.health.v1.Health/Check': '1 success',
  });
  const { started, finished, failed, client_errors, throttled, oldest_open_ms } = work.read();
  assert.deepEqual([started, finished, failed, client_errors, throttled, oldest_open_ms], [20, 19, 7, 10, 1, 0]);
  assert.deepEqual(signals.read().http, { total: 19, bad: 7 });
});

test("a later interceptor's refusal counts", async (t) => {
  const guardian = await fakeGuardian();
  const refuse = (_, call) => {
    const onReceiveMetadata = () => call.sendStatus({ code: status.UNAUTHENTICATED, details: '' });
    return new grpc.ServerInterceptingCall(call, { start: (next) => next({ onReceiveMetadata }) });
  };
  const { call } = await start(t, guardian, { '/shop.Cart/Add': echoStatus }, [refuse]);
  await call('/shop.Cart/Add');
  assert.equal(resultsOf(guardian)['gRPC shop.Cart/Add'], '1 client_error');
});

test('a call whose caller has left is neither open nor finished', async (t) => {
  const guardian = await fakeGuardian();
  const entered = gate();
  const { client, work } = await start(t, guardian, { '/shop.Cart/Add': () => entered.open() });
  const call = client.makeUnaryRequest('/shop.Cart/Add', encode, decode, {}, ignore);
  await entered;
  call.cancel();
  await until(() => work.read().oldest_open_ms === 0);
  assert.deepEqual([work.read().finished, resultsOf(guardian)], [0, {}]);
});

test('a call that is cancelled at its deadline, or up to 20 ms before it, is a failure', async (t) => {
  const guardian = await fakeGuardian();
  let entered;
  const { client, work, signals } = await start(t, guardian, { '/shop.Cart/Add': (call) => entered.open({ call }) });
  t.mock.timers.enable({ apis: ['Date', 'setTimeout'], now: Date.now() });

  for (const [earlyMs, failures] of [
    [250, 0],
    [21, 0],
    [20, 1],
    [1, 2],
    [0, 3],
  ]) {
    entered = gate();
    const call = client.makeUnaryRequest('/shop.Cart/Add', encode, decode, {}, { deadline: Date.now() + 300 }, ignore);
    const cancelled = once((await entered).call, 'cancelled');
    t.mock.timers.tick(300 - earlyMs);
    call.cancel();
    await cancelled;
    assert.deepEqual([work.read().finished, work.read().failed], [failures, failures], `${earlyMs} ms early`);
  }
  assert.deepEqual(resultsOf(guardian), { '*': '3 failure', 'gRPC shop.Cart/Add': '3 failure' });
  assert.deepEqual(signals.read().http, { total: 3, bad: 3 });
});

test('a streaming call starts at once, and a failure at its end cuts it off', async (t) => {
  const guardian = await fakeGuardian();
  const entered = gate();
  const { client, work } = await start(t, guardian, { '/shop.Cart/Stream': (stream) => entered.open(stream) });
  const call = client.makeServerStreamRequest('/shop.Cart/Stream', encode, decode, {}).resume();
  const stream = await entered;
  assert.deepEqual([work.read().finished, work.read().oldest_open_ms], [1, 0]);

  stream.emit('error', { code: status.INTERNAL });
  await once(call, 'error');
  assert.deepEqual([work.read().failed, resultsOf(guardian)['gRPC shop.Cart/Stream']], [1, '1 failure']);
});

test('a call counts under its variant', async (t) => {
  const { guardian, failIfNew } = await withChangedFlag(t);
  const add = ({ request }, respond) => failIfNew(request.user).then(() => respond(null, {}), respond);
  const { call } = await start(t, guardian, { '/shop.Cart/Add': add });
  await Promise.all(['ann', 'bob'].map((user) => call('/shop.Cart/Add', { user })));
  assert.equal(resultsOf(guardian)['gRPC shop.Cart/Add\nnew\non'], '1 failure');
  assert.equal(resultsOf(guardian)['gRPC shop.Cart/Add\nnew\noff'], '1 success');
});

/** Sends the status that the request names, in the place that it names. */
function answerByHand({ headers }, response) {
  const head = { 'Content-Type': 'application/grpc' };
  const result = { 'Grpc-Status': headers.code };
  if (headers.place === 'head') return response.writeHead(200, { ...head, ...result }).end();
  response.writeHead(200, head).write(Buffer.concat([Buffer.from([0, 0, 0, 0, 2]), encode({})]));
  response.addTrailers(result);
  response.end();
}

const CALLS = [
  { code: '13', place: 'trailers' },
  { code: '0', place: 'trailers' },
  { code: '13', place: 'trailers' },
  { code: '14', place: 'head' },
  { code: '5', place: 'trailers' },
];

for (const [version, connect] of Object.entries({
  2: async (t, handler) => {
    const server = createServer(handler).listen(0, '127.0.0.1');
    await once(server, 'listening');
    t.after(() => server.close());
    const { call } = clientFor(t, server.address().port);
    return (path, headers) => call(path, {}, grpc.Metadata.fromHttp2Headers(headers));
  },
  1: async (t, handler) => {
    const { url } = await serve(t, handler);
    const type = { 'Content-Type': 'application/grpc' };
    return async (path, headers) => (await fetch(url + path, { headers: { ...type, ...headers } })).text();
  },
})) {
  test(`over HTTP/${version}, the middleware judges grpc-status, and a method is named by its first OK`, async (t) => {
    const guardian = await fakeGuardian();
    const { signals, work } = Client.instanceOf(guardian);
    const call = await connect(t, guardian.wrap(answerByHand));
    for (const [index, headers] of CALLS.entries()) {
      await call('/shop.Cart/Add', headers);
      await until(() => signals.read().http?.total > index);
    }

    assert.deepEqual(resultsOf(guardian), {
      '*': '1 success, 1 client_error, 3 failure',
      'gRPC shop.Cart/Add': '1 success, 1 client_error, 2 failure',
    });
    assert.deepEqual([work.read().finished, work.read().failed, signals.read().http.bad], [5, 3, 3]);
  });
}
