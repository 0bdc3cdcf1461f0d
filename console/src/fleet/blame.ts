// Which of the configs that are rejected for one reason is the cause. An instance rejects all that changed since its
// last good state, and after a start all that it reads.
import type { Schemas } from '../api/request';

type Rejected = Schemas['KeyRejection'];

export interface Blame {
  /** The keys that are rejected for this reason, the likely cause first. */
  group: string[];
  /** A `suspect` is as likely as another key, and one that is rejected `along` is less likely. */
  role: 'alone' | 'cause' | 'suspect' | 'along';
}

function isNamed(reason: string, name: string): boolean {
  const escaped = name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  return new RegExp(`(?<![\\w-])${escaped}(?![\\w-])`).test(reason);
}

function hasNamedField(reason: string, document = ''): boolean {
  return (reason.match(/[\p{L}_][\p{L}\d_-]*/gu) ?? []).some((word) => document.includes(`"${word}":`));
}

/** The keys that the counts cannot tell apart, so that their documents are needed. */
export function tiedKeys(all: Rejected[]): string[] {
  const first = all.filter(
    (one) => !all.some((rival) => rival.reason === one.reason && rival.instances > one.instances),
  );
  return first
    .filter((one) => first.some((rival) => rival !== one && rival.reason === one.reason))
    .map(({ key }) => key);
}

/** More instances count first, then a reason that names the key, and then one that names a field of its document. */
export function blameOf(rejected: Rejected, all: Rejected[], documents: Map<string, string | undefined>): Blame {
  const { reason } = rejected;
  const rivals = all.filter((one) => one.reason === reason);
  if (rivals.length < 2) return { group: [rejected.key], role: 'alone' };
  // A document that is not known may have the field too.
  const areKnown = tiedKeys(rivals).every((key) => documents.get(key) !== undefined);
  const weight = ({ key, instances }: Rejected): number =>
    4 * instances + (isNamed(reason, key) ? 2 : Number(areKnown && hasNamedField(reason, documents.get(key))));
  const ranked = rivals.map((one) => ({ key: one.key, weight: weight(one) })).sort((a, b) => b.weight - a.weight);
  const [first, second] = ranked.map((one) => one.weight);
  const role = weight(rejected) !== first ? 'along' : first === second ? 'suspect' : 'cause';
  return { group: ranked.map(({ key }) => key), role };
}
