// Repeats what a stale step would have changed on the flag as it is now. All else stays: new rules, and a kill.
import { threeWay } from '../json/merge';
import { jsonFields, parse, textAt } from '../json/text';
import { definitionOf, targetingOf } from './definition';
import { killOf, killRule } from './kill';
import { edited, type Edit } from './layer';
import { withoutCopies } from './references';
import { branchesOf, branchesText, idOf, isSplit, resultOf, resultText, type Branches } from './rules';

/** The flag that a step was made from, and the one that it would have left. Both are compact. */
export interface StepChange {
  before: string;
  after: string;
}

const branchesIn = (document: string): Branches => branchesOf(targetingOf(document));
const rulesIn = (document: string): string => withoutCopies(`[${branchesIn(document).pairs.join()}]`);
const lastIn = (document: string): string => withoutCopies(branchesIn(document).last ?? '');
const usualIn = (document: string): string | undefined => textAt(document, ['defaultVariant']);

/** The fallback of a step. Percentages are arranged so that the present users keep their variants. */
function fallbackFor(present: string, after: string): string | undefined {
  const { variants, fallback } = definitionOf(present);
  const { last } = branchesIn(after);
  if (fallback.written) throw new Error('It would remove the hand-written fallback of the flag.');
  if (last === undefined) return undefined;
  const wanted = resultOf(last, variants);
  if (wanted.written && !definitionOf(after).fallback.written) {
    const lost = definitionOf(after).variants.find(({ name }) => idOf(variants, name) === undefined);
    throw new Error(`The flag no longer has the variant ${lost?.name}.`);
  }
  return isSplit(wanted) && isSplit(fallback) ? resultText({ ...wanted, buckets: fallback.buckets }, variants) : last;
}

function targetingFor(present: string, { before, after }: StepChange): string | undefined {
  const changesRules = rulesIn(before) !== rulesIn(after);
  if (changesRules && ![before, after].map(rulesIn).includes(rulesIn(present))) {
    throw new Error('It changes the rules, and they have changed since.');
  }
  const rule = branchesText({
    pairs: branchesIn(changesRules ? after : present).pairs,
    last: lastIn(before) === lastIn(after) ? branchesIn(present).last : fallbackFor(present, after),
  });
  const kill = killOf(killOf(before)?.variant === killOf(after)?.variant ? present : after);
  if (!kill) return rule;
  return killRule({ ...kill, kept: rule, isInherited: kill.isInherited && rule === targetingOf(present) });
}

/** The edits that turn one object into another, field by field, so that a merging layer inherits the rest. */
function editsBetween(old: string | undefined, next: string | undefined, path: string[]): Edit[] {
  if (old === next) return [];
  if (!old?.startsWith('{') || !next?.startsWith('{')) return [[path, next]];
  const names = new Set([old, next].flatMap((text) => jsonFields(text, parse(text).tree).map(({ name }) => name)));
  return [...names].flatMap((name) => editsBetween(textAt(old, [name]), textAt(next, [name]), [...path, name]));
}

/** The edits of the step for the compact flag `present`. Throws if they would undo another change. */
export function rebasedEdits(present: string, step: StepChange): Edit[] {
  const { before, after } = step;
  const [origin, mine, theirs] = [before, after, present].map((document) =>
    edited(document, [
      [['targeting'], undefined],
      [['defaultVariant'], undefined],
    ]),
  );
  const { text, conflicts } = threeWay({ origin, mine, theirs });
  if (conflicts[0]) throw new Error(`It changes ${conflicts[0].pointer}, which has changed since.`);
  const edits = editsBetween(theirs, text, []);
  const targeting = targetingFor(edited(present, edits), step);
  const isRetargeted = targeting !== textAt(present, ['targeting']);
  // Without a fallback of its own, a flag gives everyone its default variant, so the two belong together.
  const isPaired = lastIn(before) !== lastIn(after) && (!lastIn(present) || !lastIn(after));
  const usual = usualIn(isPaired || usualIn(before) !== usualIn(after) ? after : present);
  // Rules rely on their default variant, so a layer must not inherit another one later.
  if (usual !== usualIn(present) || (usual && isRetargeted && !killOf(after))) edits.push([['defaultVariant'], usual]);
  return isRetargeted ? [...edits, [['targeting'], targeting]] : edits;
}
