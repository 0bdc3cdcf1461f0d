// The measures of a rollout in words. One of a later release keeps its name and its plain numbers.
import { percentage } from '../ui/format';

interface MeasureLook {
  /** The harm that it notices. */
  harm: string;
  /** What its values are. */
  meaning: string;
  format: (value: number) => string;
}

export const amount = (value: number): string =>
  value.toLocaleString('en', { maximumSignificantDigits: value < 1 ? 2 : 3 });
const perSecond = (value: number): string => `${amount(value)}/s`;
const time = (ms: number): string => (ms < 1000 ? `${amount(ms)} ms` : `${amount(ms / 1000)} s`);

export const MEASURES: Record<string, MeasureLook> = {
  errors: { harm: 'errors', meaning: 'share of failed work', format: percentage },
  hang: { harm: 'hangs', meaning: 'finished per instance', format: perSecond },
  '4xx': { harm: 'a flood of 4xx', meaning: 'share of responses', format: percentage },
  duration: { harm: 'a slowdown', meaning: 'median of good work', format: time },
  traffic: { harm: 'lost traffic', meaning: 'started per instance', format: perSecond },
  cpu: { harm: 'a CPU spin', meaning: 'cores per instance', format: amount },
};

export const lookOf = (name: string): MeasureLook => MEASURES[name] ?? { harm: name, meaning: '', format: amount };

/** Such as "errors, hangs, and a slowdown". */
export function harmsText(names: string[], type: Intl.ListFormatType = 'conjunction'): string {
  return new Intl.ListFormat('en', { type }).format(names.map((name) => lookOf(name).harm));
}
