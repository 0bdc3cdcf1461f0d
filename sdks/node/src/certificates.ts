/** Reads the certificates of a private authority. Node itself would silently ignore those that do not parse. */

import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { GuardianError, messageOf } from './log.js';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;

export function readCertificates(path: string): string[] {
  try {
    const blocks = readFileSync(path, 'utf8').match(CERTIFICATE);
    if (!blocks) throw new Error('it has no certificate in PEM');
    return blocks.map((block) => new X509Certificate(block).toString());
  } catch (error) {
    throw new GuardianError(`cannot use ${path} as GUARDIAN_CA_FILE or the option caFile: ${messageOf(error)}`);
  }
}
