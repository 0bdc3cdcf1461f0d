// What a change to the targeting of a base means for the environments above it. The command line has `flag/heirs.rs`.
import type { Schemas } from '../api/request';
import type { ConfigSource } from '../config/source';
import { textAt } from '../json/text';
import { isEnabled, targetingOf } from './definition';
import { killOf, killRule } from './kill';
import { edited, editedLayer, excluding, operatorsOf } from './layer';

type Environment = Pick<Schemas['Environment'], 'name' | 'base'>;

/** An environment and its bases, as far as the list has them. */
export function chainOf(environments: Environment[], name: string): string[] {
  const base = environments.find((one) => one.name === name)?.base;
  return [name, ...(base ? chainOf(environments, base) : [])];
}

/** The change of a base. */
export interface BaseChange {
  environment: string;
  /** The effective documents. */
  before: string;
  after: string;
  /** The revision that wrote the base's layer. */
  revision?: number;
}

export interface Consequence {
  /** The new layer of the environment. */
  layer?: string;
  /** Why the change does not reach the environment; it continues the environment's name. */
  miss?: string;
}

/** A kill and its end are carried into a layer with its own rule. Any other rule of the base is kept out of it. */
export function consequenceOf(base: BaseChange, { effective, own }: ConfigSource): Consequence {
  if (!effective) return {};
  if (!effective.meta.layers?.some(({ environment }) => environment === base.environment)) {
    return { miss: 'replaces the whole flag' };
  }
  if (!own) return {};
  const kill = killOf(base.after);
  const ownKill = killOf(own.text);
  const isKilling = kill && (!killOf(base.before) || !isEnabled(base.before));
  const isOff = textAt(own.text, ['state']) === '"DISABLED"';
  const off = isKilling && isOff ? 'is disabled, so its applications use the default in their code' : undefined;
  if (textAt(own.text, ['targeting']) === undefined) return { miss: off };
  const hasSecrets = !!effective.meta.secrets?.length;
  if (isKilling && ownKill) return { miss: off };
  if (isKilling && !hasSecrets) {
    const rule = killRule({ variant: kill.variant, kept: targetingOf(effective.text) });
    return { layer: editedLayer(base.after, own.text, [[['targeting'], rule]]), miss: off };
  }
  if (!kill && killOf(base.before) && ownKill && own.meta.revision === base.revision && !hasSecrets) {
    const kept = ownKill.kept;
    return {
      layer: kept
        ? editedLayer(base.after, own.text, [[['targeting'], kept]])
        : edited(own.text, [[['targeting'], 'null']]),
    };
  }
  const layer = excluding(own.text, operatorsOf(base.after));
  return {
    layer: hasSecrets || operatorsOf(layer).length === operatorsOf(own.text).length ? undefined : layer,
    miss: ownKill ? 'stays killed' : 'has its own rules',
  };
}
