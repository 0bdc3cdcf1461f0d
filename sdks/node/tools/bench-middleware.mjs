// Prints the CPU time that the middleware adds to a response. With the folder of another built copy of this package as
// its argument, it measures both in alternating turns.

import { IncomingMessage, ServerResponse } from 'node:http';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';

const REQUESTS = 30_000;
const TURNS = 21;

const headers = { 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64)' };
const fields = { httpVersionMajor: 1, httpVersionMinor: 1, method: 'GET', url: '/orders/1234?page=2', headers };
const KINDS = {
  'without a router': Object.assign(new IncomingMessage(null), fields),
  'with a pattern': Object.assign(new IncomingMessage(null), fields, { route: { path: '/orders/:id' } }),
};

async function middlewareOf(name) {
  const guardian = await createRequire(import.meta.url)(name).fakeGuardian();
  return guardian.middleware();
}

function nanoseconds(middleware, request) {
  const before = process.cpuUsage();
  for (let done = 0; done < REQUESTS; done++) {
    const response = new ServerResponse(request);
    middleware(request, response, () => response.end());
    response.emit('close');
  }
  const { user, system } = process.cpuUsage(before);
  return ((user + system) * 1000) / REQUESTS;
}

const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];
const none = (_request, _response, next) => next();

for (const [kind, request] of Object.entries(KINDS)) {
  const own = await middlewareOf('guardian-config-sdk');
  const other = process.argv[2] && (await middlewareOf(resolve(process.argv[2])));
  const turns = Array.from({ length: TURNS }, () => {
    const bare = nanoseconds(none, request);
    return { own: nanoseconds(own, request) - bare, other: other && nanoseconds(other, request) - bare };
  });

  const cost = median(turns.map((turn) => turn.own));
  console.log(`node: the middleware adds ${cost.toFixed(0)} ns to a request ${kind}`);
  const ratio = cost / median(turns.map((turn) => turn.other));
  if (other) console.log(`node: that is ${ratio.toFixed(2)} times the other copy`);
}
