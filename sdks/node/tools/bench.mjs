// Prints the allocations of a read, and its time as a ratio to that of a field behind a plain reference.

import { GCProfiler } from 'node:v8';
import { fakeGuardian } from 'guardian-config-sdk';

const READS = 20_000_000;
const TURNS = 15;

const guardian = await fakeGuardian({ a: { max: 1 }, b: { max: 2 } });
const bindings = await Promise.all(['a', 'b'].map((key) => guardian.bind(key, (document) => document)));
await guardian.set('a', { max: 3 });
const references = bindings.map((binding) => ({ current: binding.get() }));

// Two sources alternate, so that the compiler cannot move the read out of the loop.
function readBindings() {
  let sum = 0;
  for (let at = 0; at < READS; at++) sum += bindings[at & 1].get().max;
  return sum;
}

function readFields() {
  let sum = 0;
  for (let at = 0; at < READS; at++) sum += references[at & 1].current.max;
  return sum;
}

function nanoseconds(read) {
  const before = process.cpuUsage();
  if (read() !== READS * 2.5) throw new Error('a read gave a wrong value');
  const { user, system } = process.cpuUsage(before);
  return ((user + system) * 1000) / READS;
}

const turns = Array.from({ length: TURNS }, () => ({
  read: nanoseconds(readBindings),
  field: nanoseconds(readFields),
}));
const { read, field } = turns.sort((a, b) => a.read / a.field - b.read / b.field)[TURNS >> 1];

globalThis.gc();
const profiler = new GCProfiler();
profiler.start();
const before = process.memoryUsage().heapUsed;
readBindings();
const bytes = Math.max(process.memoryUsage().heapUsed - before, 0) / READS;
console.log(`node: a read allocates ${bytes.toFixed(2)} bytes (${profiler.stop().statistics.length} collections)`);
console.log(`node: a read takes ${read.toFixed(1)} ns, ${(read / field).toFixed(2)} times a plain field`);
