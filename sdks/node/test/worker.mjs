// Three workers of a cluster that hold a client at the same time, and then run out of work without closing it.

import cluster from 'node:cluster';
import { once } from 'node:events';
import { openGuardian } from 'guardian-config-sdk';

if (cluster.isPrimary) {
  await Promise.all([1, 2, 3].map(() => once(cluster.fork(), 'message')));
  cluster.disconnect();
} else {
  await openGuardian(JSON.parse(process.argv[2]));
  process.send('open');
}
