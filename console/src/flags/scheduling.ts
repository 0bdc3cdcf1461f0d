// Turns a schedule into change requests, one for each step. Each is made from the flag as the earlier ones leave it.
import { unlessMissing } from '../api/queries';
import { CONFIG, request, withQuery, type ApiRequest, type ConfigPlace, type Schemas } from '../api/request';
import { send } from '../api/session';
import type { ConfigSource, Layer } from '../config/source';
import { compact } from '../json/text';
import { dryRun, type DryRun } from '../review/dryRun';
import { utcTime } from '../ui/format';
import { edited, type Edit } from './layer';
import { withoutCopies } from './references';
import { stepEdits, type Schedule } from './steps';
import { flagOf, putOf, readBelow, writeOf, type Write } from './writes';

export interface PlannedStep {
  /** RFC 3339. */
  time: string;
  /** Further parameters of its request. */
  terms?: object;
  /** The flag before and after the step. */
  before: string;
  after: string;
  write: Write;
  /** The own layer that the step was made from. */
  from?: string;
  result: DryRun;
}

/** The flag as a request for this time will find it. */
export async function readAt(path: ConfigPlace, time: string): Promise<ConfigSource & { revision: number }> {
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

interface StepDraft extends Pick<PlannedStep, 'time' | 'terms'> {
  edits: Edit[];
  /** The revision at which the flag was read. */
  revision: number;
  /** The document of the base. */
  below?: string;
}

/** Has the server check edits of the flag in `source`. Nothing if they change nothing. */
export async function planStep(
  place: ConfigPlace,
  source: ConfigSource,
  { time, terms = {}, edits, revision, below }: StepDraft,
): Promise<PlannedStep | undefined> {
  const before = flagOf(place, source).text;
  const after = edited(before, edits);
  if (after === before) return undefined;
  const write = writeOf(place, source, edits, below);
  const { result } = await dryRun(withQuery(callOf(place, write, time, revision), terms), true);
  return { time, terms, before, after, write, from: source.own?.text, result };
}

/** The flag as a step leaves it for the next one. */
export function sourceAfter(place: ConfigPlace, source: ConfigSource, { after, write }: PlannedStep): ConfigSource {
  const { meta } = flagOf(place, source);
  const own = { meta: { ...meta, mode: write.mode }, text: write.layer };
  return { ...source, effective: { meta, text: after }, own };
}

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
    const edits = stepEdits(flagOf(place, source).text, schedule, step);
    const planned = await planStep(place, source, { time: times[at] ?? '', edits, revision: first.revision, below });
    if (!planned) throw new Error(`Step ${at + 1} changes nothing: the flag has these percentages by then.`);
    steps.push(planned);
    source = sourceAfter(place, source, planned);
  }
  return { revision: first.revision, steps };
}

/** Schedules one reviewed step, and returns the number of its request. Only the first step has a `revision`. */
export async function submitStep(
  place: ConfigPlace,
  { time, terms, write, from }: PlannedStep,
  message: string,
  revision?: number,
): Promise<number> {
  const source = await readAt(place, time);
  // The server fills in the copies of segments.
  if (withoutCopies(source.own?.text ?? '') !== withoutCopies(from ?? ''))
    throw new Error('The flag or its schedule has changed since the review.');
  const call = callOf(place, { ...write, precondition: source.precondition }, time, revision ?? source.revision);
  const { status, body } = await send(withQuery(call, { ...terms, propose: true, message }));
  if (status !== 202) throw new Error('The step would change nothing.');
  return (body as Schemas['ChangeRequest']).id;
}
