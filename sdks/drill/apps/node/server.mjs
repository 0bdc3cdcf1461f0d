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

// Answers the callers of a small fleet, and fails one in a hundred with any config.
function page(request, response) {
  const { label, action } = limits.get();
  // A kept connection would leave one of the two workers without requests.
  response.set({ Label: label, Connection: 'close' });
  if (Math.random() < 0.01) response.status(503).send('busy');
  else if (action === 'break-checkout' && request.path === '/checkout') fail();
  else response.send('ok');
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
  app.get('/readyz', (_request, response) => response.send('ok'));
  app.get('/products', page);
  app.get('/products/:number', page);
  app.post('/checkout', page);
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
