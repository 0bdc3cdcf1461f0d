// The program for the flag benchmark (sdks/conformance/README.md). `scripts/sdk/node flags` puts the peers on NODE_PATH.

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { NOOP_PROVIDER, OpenFeature } from '@openfeature/server-sdk';
import { openGuardian } from 'guardian-config-sdk';
import { GuardianProvider } from 'guardian-config-sdk/openfeature';

const require = createRequire(import.meta.url);
const folder = process.argv[2];
const readJson = (name) => JSON.parse(readFileSync(join(folder, name), 'utf8'));
const contexts = readJson('contexts.json');

// Each function below returns one pass of its contender. No two share a loop, which the engine would optimize for none.

function direct(guardian) {
  const flags = guardian.flags();
  return (key) => {
    let checksum = 0;
    for (let at = 0; at < contexts.length; at++) if (flags.isOn(key, contexts[at])) checksum += at + 1;
    return checksum;
  };
}

async function throughOpenFeature(domain, provider) {
  await OpenFeature.setProviderAndWait(domain, provider);
  const client = OpenFeature.getClient(domain);
  return async (key) => {
    let checksum = 0;
    for (let at = 0; at < contexts.length; at++) {
      if (await client.getBooleanValue(key, false, contexts[at])) checksum += at + 1;
    }
    return checksum;
  };
}

async function launchDarkly() {
  const { basicLogger, init } = require('@launchdarkly/node-server-sdk');
  const { FileDataSourceFactory } = require('@launchdarkly/node-server-sdk/integrations');
  const client = init('no-key', {
    updateProcessor: new FileDataSourceFactory({ paths: [join(folder, 'launchdarkly.json')] }).getFactory(),
    sendEvents: false,
    diagnosticOptOut: true,
    logger: basicLogger({ level: 'error' }),
  });
  await client.waitForInitialization({ timeout: 60 });
  const users = contexts.map(({ targetingKey, ...attributes }) => ({ kind: 'user', key: targetingKey, ...attributes }));
  return async (key) => {
    let checksum = 0;
    for (let at = 0; at < users.length; at++) if (await client.variation(key, users[at], false)) checksum += at + 1;
    return checksum;
  };
}

/** The bare evaluator, which has no connection and counts nothing. */
function unleash() {
  const { default: Evaluator } = require('unleash-client/lib/client');
  const { defaultStrategies } = require('unleash-client/lib/strategy');
  const data = readJson('unleash.json');
  const features = Object.fromEntries(data.features.map((feature) => [feature.name, feature]));
  const segments = new Map(data.segments.map((segment) => [segment.id, segment]));
  const repository = { getToggle: (name) => features[name], getSegment: (id) => segments.get(id) };
  const evaluator = new Evaluator(repository, defaultStrategies);
  const users = contexts.map(({ targetingKey, ...properties }) => ({ userId: targetingKey, properties }));
  const fallback = () => false;
  return (key) => {
    let checksum = 0;
    for (let at = 0; at < users.length; at++) if (evaluator.isEnabled(key, users[at], fallback)) checksum += at + 1;
    return checksum;
  };
}

async function measure(pass, key, passes) {
  let checksum = 0;
  const cpuBefore = process.cpuUsage();
  const wallBefore = process.hrtime.bigint();
  for (let done = 0; done < passes; done++) {
    const result = pass(key);
    checksum += typeof result === 'number' ? result : await result;
  }
  const wallNs = process.hrtime.bigint() - wallBefore;
  const { user, system } = process.cpuUsage(cpuBefore);
  return `${(user + system) * 1000} ${wallNs} ${checksum}`;
}

const guardian = await openGuardian({ service: 'flag-speed' });
const contenders = {
  direct: direct(guardian),
  openfeature: await throughOpenFeature('guardian', new GuardianProvider(guardian)),
  'no-op': await throughOpenFeature('no-op', NOOP_PROVIDER),
  launchdarkly: await launchDarkly(),
  unleash: unleash(),
};

console.log(...Object.keys(contenders), 'no-threads');
for await (const line of createInterface({ input: process.stdin })) {
  const [name, word, passes] = line.split(' ');
  // An application's key is a literal, which the engine interns as it does the name of a property.
  const [key] = Object.keys({ [word]: true });
  console.log(await measure(contenders[name], key, Number(passes)));
}
await guardian.close();
