// Scheduled steps that raise the share of a variant. They change only the fallback of a flag, and keep its rules.
import { utcTime } from '../ui/format';
import { definitionOf, editsOf, faultOf, keepingKill, targetingOf } from './definition';
import { killOf } from './kill';
import { switched, type Edit } from './layer';
import { CODE, SPLIT, idOf } from './rules';

export interface Step {
  /** Local time, as an input has it. */
  time: string;
  percent: string;
}

/** Variants are named, because earlier steps may change the flag. */
export interface Schedule {
  variant: string;
  rest: string;
  /** For contexts without a targeting key. Absent for the default in the code. */
  keyless?: string;
  turnsOn: boolean;
  steps: Step[];
}

export function scheduleFault({ variant, rest, steps }: Schedule, now: number): string | undefined {
  if (variant === rest) return 'Choose two different variants.';
  for (const [at, { time, percent }] of steps.entries()) {
    const name = `Step ${at + 1}`;
    const before = steps[at - 1];
    if (!utcTime(time)) return `${name} needs a day and a time.`;
    if (Date.parse(time) <= now) return `${name} is in the past.`;
    if (before && Date.parse(time) <= Date.parse(before.time)) return `${name} must be later than step ${at}.`;
    if (!/^\d+$/.test(percent) || Number(percent) > 100) return `${name} needs a whole percentage from 0 to 100.`;
    if (before && Number(before.percent) === Number(percent)) return `${name} has the percentage of step ${at}.`;
  }
  return undefined;
}

/** The edits of one step to the flag that it will find. Throws if they would remove a hand-written rule. */
export function stepEdits(document: string, { variant, rest, keyless, turnsOn }: Schedule, { percent }: Step): Edit[] {
  const saved = definitionOf(document);
  if (saved.fallback.written) throw new Error('The flag has a hand-written fallback, which the steps would remove.');
  const id = (name: string): string => {
    const found = idOf(saved.variants, name);
    if (found === undefined) throw new Error(`At that time, the flag has no variant ${name}.`);
    return found;
  };
  const percents = { [id(variant)]: percent, [id(rest)]: String(100 - Number(percent)) };
  const fallback = { ...saved.fallback, choice: SPLIT, percents };
  const form = { ...saved, fallback, undecided: keyless === undefined ? CODE : id(keyless) };
  const fault = faultOf(form);
  if (fault) throw new Error(fault);
  if (!turnsOn) return keepingKill(document, form);
  const revival: Edit[] = killOf(document) ? [[['targeting'], targetingOf(document)]] : [];
  return [switched(true), ...revival, ...editsOf(document, form)];
}
