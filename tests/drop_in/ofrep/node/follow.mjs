// Evaluates flags with the OFREP provider for Node. check_providers.py describes the output.
import console from 'node:console';
import { env } from 'node:process';
import { setTimeout } from 'node:timers/promises';
import { OFREPProvider } from '@openfeature/ofrep-provider';
import { OpenFeature } from '@openfeature/server-sdk';

const headers = [['Authorization', `Bearer ${env.GUARDIAN_KEY}`]];
await OpenFeature.setProviderAndWait(new OFREPProvider({ baseUrl: env.OFREP_URL, headers }));
OpenFeature.setContext({ targetingKey: 'user-1', plan: 'pro' });
const flags = OpenFeature.getClient();

for (const found of [
  await flags.getBooleanDetails('switch', false),
  await flags.getNumberDetails('count', 0),
  await flags.getNumberDetails('ratio', 0),
  await flags.getObjectDetails('limits', {}),
  await flags.getStringDetails('off', 'code'),
  await flags.getStringDetails('absent', 'code'),
]) {
  console.log('result', found.flagKey, JSON.stringify(found.value), found.reason, found.errorCode ?? '');
}
for (;;) {
  const found = await flags.getStringDetails('checkout/banner', 'code');
  console.log(found.errorCode === 'GENERAL' ? 'error' : 'value', found.value);
  await setTimeout(200);
}
