// Prints the CPU time that the middleware adds to a response. With the folder of another built copy of this package as
// its argument, it measures both in alternating turns.

import { IncomingMessage, ServerResponse } from 'node:http';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';

const REQUESTS = 30_000;
const TURNS = 21;

const request = Object.assign(new IncomingMessage(null), { httpVersionMajor: 1, httpVersionMinor: 1 });
request.headers = { 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64)' };

async function middlewareOf(name) {
  const guardian = await createRequire(import.meta.url)(name).fakeGuardian();
  return guardian.middleware();
}

function nanoseconds(middleware) {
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
const own = await middlewareOf('guardian-config-sdk');
const other = process.argv[2] && (await middlewareOf(resolve(process.argv[2])));

const turns = Array.from({ length: TURNS }, () => {
  const bare = nanoseconds(none);
  return { own: nanoseconds(own) - bare, other: other && nanoseconds(other) - bare };
});
const cost = median(turns.map((turn) => turn.own));
console.log(`node: the middleware adds ${cost.toFixed(0)} ns to a request`);
if (other)
  console.log(`node: that is ${(cost / median(turns.map((turn) => turn.other))).toFixed(2)} times the other copy`);
