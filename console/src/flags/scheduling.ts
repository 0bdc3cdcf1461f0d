// Turns a schedule into change requests, one for each step. Each is made from the flag as the earlier ones leave it.
import { unlessMissing } from '../api/queries';
import { CONFIG, request, withQuery, type ApiRequest, type ConfigPlace, type Schemas } from '../api/request';
import { send } from '../api/session';
import type { ConfigSource, Layer } from '../config/source';
import { compact } from '../json/text';
import { dryRun, type DryRun } from '../review/dryRun';
import { utcTime } from '../ui/format';
import { edited } from './layer';
import { stepEdits, type Schedule } from './steps';
import { flagOf, putOf, readBelow, writeOf, type Write } from './writes';

export interface PlannedStep {
  /** RFC 3339. */
  time: string;
  /** The flag after the step. */
  after: string;
  write: Write;
  /** The own layer that the step was made from. */
  from?: string;
  result: DryRun;
}

/** The flag as a request for this time will find it. */
async function readAt(path: ConfigPlace, time: string): Promise<ConfigSource & { revision: number }> {
  const call = request('get', CONFIG, { path, query: { scheduled_at: time } });
  const reply = await send(call);
  const layerOf = (one: typeof reply): Layer => ({ meta: one.body, text: compact(one.raw('content') ?? 'null') });
  const { layers, inherited } = reply.body;
  const own = !layers
    ? reply
    : inherited
      ? undefined
      : await send(withQuery(call, { layer: 'own' })).catch(unlessMissing);
  const precondition = { 'If-Match': reply.tag };
  return { effective: layerOf(reply), own: own && layerOf(own), precondition, revision: reply.revision };
}

const callOf = (place: ConfigPlace, write: Write, time: string, revision: number): ApiRequest =>
  withQuery(putOf(place, write), { not_before: time, schedule_revision: revision });

export interface PlannedSchedule {
  /** The revision at which the flag was read. */
  revision: number;
  steps: PlannedStep[];
}

/** Works out all steps, and has the server check each one. Nothing is scheduled yet. */
export async function planSchedule(place: ConfigPlace, schedule: Schedule): Promise<PlannedSchedule> {
  const times = schedule.steps.map(({ time }) => utcTime(time) ?? '');
  const [first, below] = await Promise.all([readAt(place, times[0] ?? ''), readBelow(place)]);
  let source: ConfigSource = first;
  const steps: PlannedStep[] = [];
  for (const [at, step] of schedule.steps.entries()) {
    const { meta, text } = flagOf(place, source);
    const time = times[at] ?? '';
    const edits = stepEdits(text, schedule, step);
    const after = edited(text, edits);
    const write = writeOf(place, source, edits, below);
    if (after === text) throw new Error(`Step ${at + 1} changes nothing: the flag has these percentages by then.`);
    const { result } = await dryRun(callOf(place, write, time, first.revision), true);
    steps.push({ time, after, write, from: source.own?.text, result });
    const own = { meta: { ...meta, mode: write.mode }, text: write.layer };
    source = { ...source, effective: { meta, text: after }, own };
  }
  return { revision: first.revision, steps };
}

/** Schedules one reviewed step, and returns the number of its request. Only the first step has a `revision`. */
export async function submitStep(
  place: ConfigPlace,
  { time, write, from }: PlannedStep,
  message: string,
  revision?: number,
): Promise<number> {
  const source = await readAt(place, time);
  if (source.own?.text !== from) throw new Error('The flag or its schedule has changed since the review.');
  const call = callOf(place, { ...write, precondition: source.precondition }, time, revision ?? source.revision);
  const { status, body } = await send(withQuery(call, { propose: true, message }));
  if (status !== 202) throw new Error('The step would change nothing.');
  return (body as Schemas['ChangeRequest']).id;
}
