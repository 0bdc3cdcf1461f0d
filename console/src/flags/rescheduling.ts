// Turns stale steps into new change requests on the present flags, with the time, the plan and the reason of each.
import { unlessMissing } from '../api/queries';
import { CONFIG, request, withQuery, type ConfigPlace } from '../api/request';
import { send } from '../api/session';
import { ApiError, hasCode } from '../api/transport';
import { CHANGE, pathOf, type ChangeRequest } from '../changes/change';
import type { ConfigSource } from '../config/source';
import { overlay } from '../json/merge';
import { compact } from '../json/text';
import { givenPlan } from '../rollout/order';
import { rebasedEdits, type StepChange } from './rebase';
import { planStep, readAt, sourceAfter, submitStep, type PlannedStep } from './scheduling';
import { stepTitleOf } from './words';
import { flagOf, readBelow } from './writes';

/** A stale step, and either what takes its place or why nothing can. */
export interface Renewal {
  old: ChangeRequest;
  place: ConfigPlace;
  step?: PlannedStep;
  /** For the first step of a flag: the revision at which it was read. */
  revision?: number;
  obstacle?: string;
}

async function readThen(path: ConfigPlace, at: string): Promise<string | undefined> {
  return (await send(request('get', CONFIG, { path, query: { at } })).catch(unlessMissing))?.raw('content');
}

/** The document of the base at a time. If the caller may not read it, the effective document stands in. */
async function readBelowThen(place: ConfigPlace, at: string): Promise<string | undefined> {
  const { base } = (await send(request('get', '/projects/{project}/environments/{environment}', { path: place }))).body;
  if (!base) return undefined;
  return readThen({ ...place, environment: base }, at).catch((error: unknown) =>
    hasCode(error, 'forbidden') ? readThen(place, at) : Promise.reject(error),
  );
}

/** A stale request shows layers. One that merges had the base of its own time below it. */
async function readStep(
  listed: ChangeRequest,
  place: ConfigPlace,
  { own }: ConfigSource,
): Promise<{ old: ChangeRequest; change: StepChange }> {
  const reply = await send(request('get', CHANGE, { path: pathOf(listed) }));
  const old = reply.body;
  if (!old.stale) throw new Error('It is no longer waiting.');
  const at = old.effects?.findIndex(({ kind }) => kind === 'config') ?? -1;
  const before = old.effects?.[at]?.action === 'create' ? '{}' : reply.raw('effects', at, 'before');
  const after = reply.raw('effects', at, 'after');
  if (!before || !after) throw new Error('It deletes the flag, or what it was made from is no longer kept.');
  if (own && own.meta.mode !== 'merge') return { old, change: { before: compact(before), after: compact(after) } };
  const below = await readBelowThen(place, old.created_at);
  return { old, change: { before: overlay(below, before), after: overlay(below, after) } };
}

function requireAhead(time: string): void {
  if (Date.parse(time) <= Date.now()) throw new Error('Its time has passed, so it would be applied at once.');
}

/** `earlier` is the flag as the renewed steps before this one leave it. */
async function renew(
  listed: ChangeRequest,
  place: ConfigPlace,
  earlier?: ConfigSource,
): Promise<[Renewal, ConfigSource]> {
  const { not_before: time = '', not_after, waive, target_count } = listed;
  requireAhead(time);
  if (target_count > 1) throw new Error('It changes several configs.');
  const [present, below] = await Promise.all([readAt(place, time), readBelow(place)]);
  const source = earlier ?? present;
  const { meta, text } = flagOf(place, source);
  if (meta.secrets?.length) throw new Error('The flag has secrets.');
  const { old, change } = await readStep(listed, place, source);
  // Only its author may replace a request.
  const replaces = old.actions?.includes('withdraw') ? old.id : undefined;
  const plan = givenPlan(old);
  const terms = { replaces, not_after, plan: plan && JSON.stringify(plan), waive: waive?.join(',') };
  const { revision } = present;
  const step = await planStep(place, source, { time, terms, revision, below, edits: rebasedEdits(text, change) });
  if (!step) throw new Error('It would change nothing.');
  return [{ old, place, step, revision: earlier ? undefined : revision }, sourceAfter(place, source, step)];
}

/** Works out all steps, and has the server check each one. Nothing is scheduled yet. */
export async function planRenewals(stopped: ChangeRequest[]): Promise<Renewal[]> {
  const sources = new Map<string, ConfigSource>();
  const renewals: Renewal[] = [];
  for (const old of stopped) {
    const { environment = '', name: key = '' } = old.targets[0] ?? {};
    const place = { project: old.project, environment, key };
    try {
      const [renewal, source] = await renew(old, place, sources.get(`${environment}/${key}`));
      sources.set(`${environment}/${key}`, source);
      renewals.push(renewal);
    } catch (error) {
      if (error instanceof ApiError && (error.isTransient || error.status === 429)) throw error;
      renewals.push({ old, place, obstacle: (error as Error).message });
    }
  }
  return renewals;
}

/** Returns the number of the new request. */
export function submitRenewal({ old, place, revision }: Renewal, step: PlannedStep): Promise<number> {
  requireAhead(step.time);
  // The console's own title of a step counts the rules, which may have changed.
  const message = old.message.replace(
    /(\(step \d+ of \d+: ).*\)$/,
    (_, start) => `${start}${stepTitleOf(step.after)})`,
  );
  return submitStep(place, step, message, revision);
}

/** Rejects the stale step of another author, if the caller may. An own one has ended with its replacement. */
export async function endRenewed(old: ChangeRequest, successor: number): Promise<void> {
  if (old.actions?.includes('withdraw') || !old.actions?.includes('reject')) return;
  const call = request('post', `${CHANGE}/reject`, { path: pathOf(old) });
  await send(withQuery(call, { message: `Scheduled again as change request ${successor}` }));
}
