// Plans of rollouts in words, and the durations and labels that users type.
import type { Schemas } from '../api/request';
import { counted } from '../ui/format';

export type Plan = Schemas['RolloutPlan'];
export type Stage = Schemas['Stage'];
export type MetricCheck = Schemas['MetricCheck'];
export type Labels = Record<string, string>;

export const FIRST_PLAN: Plan = { stages: [5, 25, 100].map((percent) => ({ percent, bake_seconds: 300 })) };
// The server's defaults.
export const FAILURES = 1;
export const TIMEOUT_SECONDS = 600;
export const INTERVAL_SECONDS = 10;
export const UNAVAILABLE_PERCENT = 25;

const UNITS = { d: 86_400, h: 3600, m: 60, s: 1 };

/** Patterns for inputs. */
export const DURATION = String.raw`\s*(\d+\s*[dhms]\s*)+`;
export const LABELS = String.raw`\s*[^=,\s]+=[^,]+(,\s*[^=,\s]+=[^,]+)*`;

/** Such as "1m 30s". */
export function duration(seconds: number): string {
  let rest = Math.max(0, Math.round(seconds));
  const parts = Object.entries(UNITS).flatMap(([unit, length]) => {
    const count = Math.floor(rest / length);
    rest -= count * length;
    return count > 0 ? [`${count}${unit}`] : [];
  });
  return parts.join(' ') || '0s';
}

export function secondsOf(text: string): number {
  const parts = [...text.matchAll(/(\d+)\s*([dhms])/g)];
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNITS[unit as keyof typeof UNITS], 0);
}

export function labelsText(labels: Labels = {}): string {
  return Object.entries(labels)
    .map((pair) => pair.join('='))
    .join(', ');
}

/** The labels of a text such as "zone=a, tier=web". */
export function labelsOf(text: string): Labels {
  return Object.fromEntries([...text.matchAll(/([^=,\s]+)=([^,]+)/g)].map(([, name, value]) => [name, value?.trim()]));
}

export const isEveryone = ({ percent, selector, environments }: Stage): boolean =>
  (percent ?? 100) === 100 && !labelsText(selector) && !environments?.length;

/** The instances of a stage, such as "5% of zone=a in prod". */
export function cohortText(stage: Stage): string {
  const percent = stage.percent ?? 100;
  const labels = labelsText(stage.selector);
  if (isEveryone(stage)) return 'Everyone';
  const where = stage.environments?.length ? ` in ${stage.environments.join(', ')}` : '';
  return `${percent === 100 ? 'All' : `${percent}%`}${labels && ` of ${labels}`}${where}`;
}

export function boundsText({ min, max }: MetricCheck): string {
  return [typeof min === 'number' && `at least ${min}`, typeof max === 'number' && `at most ${max}`]
    .filter(Boolean)
    .join(' and ');
}

/** The measures and routes that a plan ignores, such as "cpu, the route GET /old". */
export function ignoredText({ ignore, ignore_routes }: Plan): string {
  return [...(ignore ?? []), ...(ignore_routes ?? []).map((name) => `the route ${name}`)].join(', ');
}

/** When a rollout aborts by itself. */
export function limitsText(plan: Plan): string {
  const failures = plan.abort_after_failures ?? FAILURES;
  const who = failures === 1 ? 'a healthy instance rejects it or fails' : `${failures} instances fail`;
  const signals = plan.signals === false ? '' : ' a route breaks, a measure gets worse,';
  const checks = plan.checks?.length ? ' a check fails three times in a row,' : '';
  const timeout = duration(plan.timeout_seconds ?? TIMEOUT_SECONDS);
  const enrolled = plan.enrolled_only ? ' Only enrolled instances take part.' : '';
  const pace = ` It changes ${plan.max_unavailable_percent ?? UNAVAILABLE_PERCENT}% of a service at a time.`;
  const events = plan.min_events
    ? ` A stage needs ${counted(plan.min_events, 'event')} in each group with signals.`
    : '';
  const ignored = ignoredText(plan) && ` It ignores ${ignoredText(plan)}.`;
  return `It aborts by itself if ${who},${signals}${checks} or a stage waits for ${timeout}.${ignored}${pace}${events}${enrolled}`;
}

/** Every rule of a plan, one per line. */
export function planLines(plan: Plan): string[] {
  return [
    ...plan.stages.map(
      (stage) => `stage: ${cohortText(stage)}, bake ${duration(stage.bake_seconds)}${stage.manual ? ', manual' : ''}`,
    ),
    ...(plan.checks ?? []).map(
      (check) =>
        `check ${check.name}: ${check.query} on ${check.server}, ${boundsText(check)}, ` +
        `every ${duration(check.interval_seconds ?? INTERVAL_SECONDS)}`,
    ),
    `abort after: ${counted(plan.abort_after_failures ?? FAILURES, 'failed instance')}`,
    `timeout: ${duration(plan.timeout_seconds ?? TIMEOUT_SECONDS)}`,
    ...(plan.enrolled_only ? ['only enrolled instances'] : []),
    `unavailable at a time: ${plan.max_unavailable_percent ?? UNAVAILABLE_PERCENT}%`,
    ...(plan.guard_seconds ? [`guard: ${duration(plan.guard_seconds)}`] : []),
    ...(plan.untested ? [`untested keys: ${plan.untested}`] : []),
    ...(plan.signals === false ? ['signals are not judged'] : []),
    ...(plan.ignore?.length ? [`ignored measures: ${plan.ignore.toSorted().join(', ')}`] : []),
    ...(plan.ignore_routes ?? []).toSorted().map((name) => `ignored route: ${name}`),
    ...(plan.min_events ? [`fewest events of a stage: ${plan.min_events}`] : []),
  ];
}
