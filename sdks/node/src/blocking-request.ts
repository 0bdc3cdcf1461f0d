/** An HTTP request from a process that is exiting. Its event loop never runs again, so a thread sends the request. */

import { Worker } from 'node:worker_threads';

/** It is text, so that it survives a bundler. */
const THREAD_PROGRAM = `
  const { url, method, headers, body, ca, status } = require('node:worker_threads').workerData;
  const answer = (code) => {
    Atomics.compareExchange(status, 0, 0, code);
    Atomics.notify(status, 0);
  };
  require(url.startsWith('https:') ? 'node:https' : 'node:http')
    .request(url, { method, headers, ca }, (response) => answer(response.statusCode))
    .on('error', () => answer(-1))
    .end(body);
`;

export interface BlockingRequest {
  url: string;
  method: string;
  headers: Record<string, string>;
  body: string | undefined;
  ca: string[] | undefined;
}

/** Returns the status of the response, if one arrives before the deadline, which is a time of `performance.now`. */
export function sendBlocking(request: BlockingRequest, deadline: number): number | undefined {
  if (performance.now() >= deadline) return undefined;
  const status = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  // Without the application's options, the thread loads none of its loaders and agents.
  const env = { ...process.env, NODE_OPTIONS: '' };
  const thread = new Worker(THREAD_PROGRAM, { eval: true, execArgv: [], env, workerData: { ...request, status } });

  Atomics.wait(status, 0, 0, deadline - performance.now());
  void thread.terminate();
  const code = Atomics.load(status, 0);
  return code > 0 ? code : undefined;
}
