// The effects of a change as a review lists them, and what that list cannot show.
import type { Schemas } from '../api/request';
import { isSealed } from '../json/secret';
import { newlySealed } from '../secrets/secrecy';
import { counted, valueName } from '../ui/format';
import type { Meaning } from './meaning';

type Effect = Schemas['Effect'];

/** Environments with the same differences. */
export interface Group {
  effect: Effect;
  name: string;
  environments: string[];
  /** Why its differences are missing, or not whole. */
  gap?: string;
  /** Whether it has only the bindings and modes of new configs. It comes last, and starts closed. */
  isAside?: boolean;
  remark?: string;
  meaning?: Meaning;
}

/** The one effect that stands for all inherited documents which the caller may not read. */
export const isUnreadable = ({ kind, name }: Effect): boolean => kind === 'environment' && name.endsWith('/*');

export const isBindings = ({ kind, name }: Effect): boolean =>
  kind === 'project' && name.endsWith(' (bindings and modes)');

function bindsOnlyNewConfigs(effect: Effect, all: Effect[]): boolean {
  if (!isBindings(effect) || !effect.after) return false;
  const created = new Set(
    all
      .filter(({ kind, action }) => kind === 'config' && action === 'create')
      .map(({ name }) => name.replace(/^[^/]*\//, '')),
  );
  return Object.keys(effect.after).every((place) => created.has(place));
}

const isPlainText = (document: unknown): boolean => typeof document === 'string' && !isSealed(`"${document}`);

/** The server cuts the diff of a large text, which has all of it twice. The effect may still have both texts. */
function hasTexts({ action, before, after }: Effect): boolean {
  return (action === 'create' || isPlainText(before)) && (action === 'delete' || isPlainText(after));
}

/** The unified diff of an effect, whole where that is possible. */
export function diffOf(effect: Effect): string | undefined {
  if (!effect.truncated || !hasTexts(effect)) return effect.text;
  const line = (sign: string, text: unknown): string => (isPlainText(text) ? `${sign}${JSON.stringify(text)}\n` : '');
  return line('-', effect.before) + line('+', effect.after);
}

/** What is new has no earlier settings that could be missing. */
function gapOf(effect: Effect, isNew: boolean): string | undefined {
  const { kind, text, patch, from_version } = effect;
  if (isUnreadable(effect)) {
    const count = /\d+$/.exec(text ?? '')?.[0];
    return `It changes ${count ? counted(Number(count), 'inherited document') : 'documents'} that you may not read.`;
  }
  if (effect.too_large) return 'The change is too large to compare. Any value may change.';
  if (effect.truncated && !hasTexts(effect))
    return 'Only the start of the differences is shown. More values may change.';
  if (!isNew && text?.startsWith('--- not recorded'))
    return 'The earlier settings are not available, so every line looks new.';
  if (text || (text === '' && !patch?.length) || (kind !== 'config' && kind !== 'schema')) return undefined;
  // A layer that hides a config has no document.
  if (from_version !== undefined && effect.before === undefined && effect.after === undefined) return undefined;
  return from_version === undefined
    ? 'The earlier version is no longer kept, or you may not read it. Any value may change.'
    : 'The server gives no differences. Any value may change.';
}

/** Effects share a group only if they get the same remark and the same sentences. */
export function grouped(effects: Effect[], describe?: (effect: Effect) => Pick<Group, 'remark' | 'meaning'>): Group[] {
  const groups = new Map<string, Group>();
  for (const effect of effects.filter(({ action }) => action !== 'unchanged')) {
    const [, first = effect.name, ...rest] = effect.name.split('/');
    const isConfig = effect.kind === 'config';
    const name = isConfig ? rest.join('/') : first;
    const isAside = bindsOnlyNewConfigs(effect, effects);
    const gap = gapOf(effect, isAside);
    const description = describe?.(effect);
    const lines = diffOf(effect)?.replace(/^--- .*\n\+\+\+ .*\n/, '');
    const id = [effect.kind, effect.action, name, gap, JSON.stringify(description), lines].join('\n');
    const group = groups.get(id) ?? { effect, name, environments: [], gap, isAside, ...description };
    if (isConfig) group.environments.push(first);
    groups.set(id, group);
  }
  return [...groups.values()].toSorted((a, b) => Number(a.isAside) - Number(b.isAside));
}

/** The environments in which a config changes. */
export function environmentsOf(effects: Effect[]): string[] {
  return [...new Set(grouped(effects).flatMap((group) => group.environments))];
}

/** The first names of a list, and the number of the others. */
export function named(all: string[], max = 5): string {
  const rest = all.length > max ? ` and ${(all.length - max).toLocaleString('en')} more` : '';
  return all.slice(0, max).join(', ') + rest;
}

/** What cannot be shown, in one sentence for each reason. */
export function gapsOf(effects: Effect[]): string[] {
  const names = new Map<string, string[]>();
  for (const { effect, name, environments, gap } of grouped(effects)) {
    const place = environments.length > 0 ? `${name} in ${environments.join(' and ')}` : name;
    if (gap) names.set(gap, isUnreadable(effect) ? [] : [...(names.get(gap) ?? []), place]);
  }
  return [...names].map(([gap, all]) => (all.length > 0 ? `${named(all)}: ${gap}` : gap));
}

/** Only its author knows whether a value that becomes secret is still the same. */
function sealingGaps(effects: Effect[]): string[] {
  const places = effects
    .filter(({ text }) => text?.includes('"(hidden)"'))
    .flatMap((effect) => {
      const [, environment, ...key] = effect.name.split('/');
      const place = `${key.join('/')} in ${environment}`;
      if (effect.before === undefined) return effect.action === 'update' ? [place] : [];
      return newlySealed(effect).map(({ pointer }) => `${valueName(pointer)} of ${place}`);
    });
  const gap =
    'The value becomes secret, and may also have been replaced. Guardian does not show which, so ask the author.';
  return places.length > 0 ? [`${named(places)}: ${gap}`] : [];
}

/** Whether the effects of a request are those on what the environments get, and not only on the layers that it writes. */
export function isEffective({ checks }: Pick<Schemas['ChangeRequest'], 'checks'>): boolean {
  return !!checks?.some(({ name, passed }) => name === 'valid' && passed);
}

/** What the page of a request cannot show, apart from the gaps of its effects. */
export function requestGaps(
  change: Pick<Schemas['ChangeRequest'], 'state' | 'stale' | 'checks' | 'effects'>,
): string[] {
  if (!change.effects?.length) return ['The server gives no differences for this request.'];
  const sealing = sealingGaps(change.effects);
  if (change.state !== 'open' || isEffective(change)) return sealing;
  const cause = change.stale ? 'The request is stale' : 'The request cannot be tried out now';
  return [`${cause}. You see only what it writes, and not what each environment would get.`, ...sealing];
}
