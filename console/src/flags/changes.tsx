// The reviews of changes to a flag.
import type { ReactElement, ReactNode } from 'react';
import type { ConfigPlace } from '../api/request';
import { hasCode } from '../api/transport';
import type { ConfigSource } from '../config/source';
import { textAt } from '../json/text';
import { dryRun, type DryRun } from '../review/dryRun';
import { review, type Change } from '../review/Review';
import { counted } from '../ui/format';
import { Notice } from '../ui/states';
import { definitionOf, isOn, writtenParts } from './definition';
import type { FlagDraft } from './draft';
import { killOf } from './kill';
import { edited, type Edit } from './layer';
import { SlowKill } from './rollouts';
import { flagInWords } from './words';
import { flagOf, putOf, readBelow, readHeirs, transactionOf, writeOf } from './writes';

/** What a flag does after a change, in words. */
export function Outcome({ after }: { after: string }): ReactElement {
  return (
    <Notice>
      <strong>After this change</strong>
      {flagInWords(after).map((words, at) => (
        <p key={at} className="flag-words">
          {words}
        </p>
      ))}
    </Notice>
  );
}

export function WrittenLoss({ environment, draft }: { environment: string; draft: FlagDraft }): ReactNode {
  const lost = writtenParts(definitionOf(draft.origin)).length - writtenParts(draft.form).length;
  if (lost <= 0) return null;
  return (
    <Notice tone="warn">
      This change removes {counted(lost, 'hand-written part')} of the rules from {environment}.
    </Notice>
  );
}

/** Opens the review of edits to a flag as it is in `source`. `after` is the flag that results. */
export async function reviewEdits(
  place: ConfigPlace,
  source: ConfigSource,
  edits: Edit[],
  change: Omit<Change, 'call'>,
  after = edited(flagOf(place, source).text, edits),
): Promise<void> {
  const before = flagOf(place, source).text;
  const base = { environment: place.environment, before, after, revision: source.own?.meta.revision };
  const isRetargeted = textAt(before, ['targeting']) !== textAt(after, ['targeting']);
  const [below, heirs] = await Promise.all([readBelow(place), isRetargeted ? readHeirs(place, base) : undefined]);
  const { writes = [], misses = [] } = heirs ?? {};
  const own = writeOf(place, source, edits, below);
  const whole = writes.length > 0 ? transactionOf(place, [own, ...writes]) : undefined;
  // The review shows any other failure of the dry run.
  const isForbidden =
    whole &&
    (await dryRun(whole).then(
      () => false,
      (error: unknown) => hasCode(error, 'forbidden'),
    ));
  if (isForbidden) misses.push(...writes.map(({ environment }) => `${environment} has its own rules.`));
  const call = whole && !isForbidden ? whole : putOf(place, own);
  // In the review of a kill, the server names the environments that it misses.
  const isKill = isOn(before) && !!killOf(after);
  const missed = misses.length > 0 ? `This does not reach every environment. ${[...new Set(misses)].join(' ')}` : '';
  const describe = ({ impact }: DryRun): { note: ReactNode; done: string } => ({
    note: isOn(before) && !isOn(after) && <SlowKill impact={impact} />,
    done: isKill && missed ? `${change.done} ${missed}` : change.done,
  });
  const note = (
    <>
      {change.note || <Outcome after={after} />}
      {missed && !isKill && <Notice tone="warn">{missed}</Notice>}
    </>
  );
  review({ ...change, note, describe, call: () => call });
}
