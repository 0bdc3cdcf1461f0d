// A web service that answers with its current limits. The README of the SDK says how to install and configure it.

import { createServer } from 'node:http';
import { openGuardian } from 'guardian-config-sdk';
import { z } from 'zod';

const Limits = z.object({ max_items: z.int().min(1), currency: z.string(), timeout_ms: z.int() });
const guardian = await openGuardian({ service: 'checkout-node', prefixes: ['checkout.'] });
const limits = await guardian.bind('checkout.limits', Limits);

const server = createServer(
  guardian.wrap((_request, response) => {
    response.setHeader('Content-Type', 'application/json');
    response.end(JSON.stringify(limits.get()));
  }),
);
server.listen(Number(process.env.PORT ?? 3000), '127.0.0.1');

for (const signal of ['SIGTERM', 'SIGINT']) {
  process.once(signal, async () => {
    server.close();
    await guardian.close();
  });
}
