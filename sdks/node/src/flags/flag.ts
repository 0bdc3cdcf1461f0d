/** Prepares a config for its evaluations. All results exist beforehand, so that an evaluation only picks one. */

import { isObject, parseJson } from '../json.js';
import { freeze } from '../schema.js';
import type { Config } from '../state.js';
import { text } from './coercion.js';
import { RuleCompiler } from './compiler.js';
import type { Expression } from './context.js';
import { RuleError } from './rule-error.js';
import { Result } from './result.js';
import { Variables } from './variables.js';

const NO_VARIANT = Result.failure('GENERAL', 'the rule has returned something that is no variant');

/** It throws if the rule fails, or the context cannot be read. */
export type PreparedFlag = Expression<Result>;

/** A config is one version of one key, and keeps its identity while other keys change. */
const prepared = new WeakMap<Config, PreparedFlag>();

export function prepare(key: string, config: Config): PreparedFlag {
  let flag = prepared.get(config);
  if (flag) return flag;
  try {
    flag = config.isFlag
      ? compile(key, config.json)
      : always(Result.of('STATIC', undefined, 'static', freeze(parseJson(config.json))));
  } catch (error) {
    flag = always(Result.failure('GENERAL', error instanceof RuleError ? error.message : 'the flag is malformed'));
  }
  prepared.set(config, flag);
  return flag;
}

function compile(key: string, json: string): PreparedFlag {
  // All numbers of a rule are floats. Those of the variants stay exact.
  const { state, defaultVariant, targeting, metadata } = JSON.parse(json) as Record<string, unknown>;
  const { variants } = parseJson(json) as Record<string, unknown>;
  if ((state !== 'ENABLED' && state !== 'DISABLED') || !isObject(variants)) {
    throw new RuleError('a flag needs variants, and the state ENABLED or DISABLED');
  }
  const shared = freeze(isObject(metadata) ? metadata : {});
  if (state === 'DISABLED') return always(Result.of('DISABLED', shared));

  const served = (reason: string, name: string) => Result.of(reason, shared, name, freeze(variants[name]));
  const byDefault = (reason: string) => {
    if (!defaultVariant) return Result.of('DEFAULT', shared);
    if (typeof defaultVariant === 'string' && Object.hasOwn(variants, defaultVariant)) {
      return served(reason, defaultVariant);
    }
    throw new RuleError('the default variant does not exist');
  };
  if (!isObject(targeting) || Object.keys(targeting).length === 0) return always(byDefault('STATIC'));

  const unmatched = byDefault('DEFAULT');
  const matches = new Map(Object.keys(variants).map((name) => [name, served('TARGETING_MATCH', name)]));
  const variables = new Variables(key);
  const rule = new RuleCompiler(variables).compile(targeting, (result) => {
    if (result === null) return unmatched;
    const name = variantName(result);
    return (name === undefined ? undefined : matches.get(name)) ?? NO_VARIANT;
  });
  return (context) => {
    variables.forgetTime();
    return rule(context);
  };
}

function always(result: Result): PreparedFlag {
  return () => result;
}

/** A boolean or a number stands for its text. */
function variantName(result: unknown): string | undefined {
  if (typeof result === 'boolean') return String(result);
  return typeof result === 'string' || Number.isFinite(result) ? text(result) : undefined;
}
