// An application that prove.mjs bundles. Its end is reported from a thread, whose program must survive the bundler.

import assert from 'node:assert/strict';
import { GuardianError, openGuardian } from 'guardian-config-sdk';
import required from './required.cjs';

assert.equal(required.GuardianError, GuardianError);
openGuardian(JSON.parse(process.argv[2])).then(async (guardian) => {
  console.log((await guardian.bind('count', Number)).get());
  process.exit();
});
