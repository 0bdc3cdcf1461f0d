// The drill's service on Express, with two workers of node:cluster. The primary opens a client too, and has no work.

import cluster from 'node:cluster';
import { setImmediate } from 'node:timers';
import { openGuardian } from 'guardian-config-sdk';
import { z } from 'zod';

const guardian = await openGuardian({ service: process.env.SERVICE, prefixes: ['checkout.'] });
const limits = await guardian.bind('checkout.limits', z.object({ label: z.string(), action: z.string() }));

function fail() {
  throw new Error('there are no shards');
}

if (cluster.isPrimary) {
  cluster.fork();
  cluster.fork();
  cluster.on('exit', () => cluster.fork());
} else {
  const { default: express } = await import('express');
  const app = express();
  app.use(guardian.middleware());
  app.get('/healthz', (_request, response) => response.send('ok'));
  app.get('/', (_request, response) => {
    const { label, action } = limits.get();
    if (action === 'fail') fail();
    else if (action === 'crash') setImmediate(fail);
    else if (action !== 'hang') response.send(label);
  });
  app.listen(Number(process.env.PORT), '127.0.0.1');
}

process.once('SIGTERM', async () => {
  await guardian.close();
  process.exit();
});
