/** Prepares a config for flagd's evaluator, with the server's operators where the two disagree. */

import { FeatureFlag, type Flag } from '@openfeature/flagd-core';
import type { EvaluationContext, ResolutionDetails } from '@openfeature/server-sdk';
import { isObject, parseJson } from '../json.js';
import { freeze } from '../schema.js';
import type { Config } from '../state.js';
import { isTruthy, text } from './coercion.js';
import { asJson } from './context.js';
import { type Operator, OPERATORS } from './operators.js';

/** The result has no value if the application's default applies. It throws if the rule fails. */
export type Evaluator = (context: EvaluationContext) => Partial<ResolutionDetails<unknown>>;

/** flagd-core has no public way to replace an operator. Because of these fields, the peer's version is exact. */
interface FlagInternals {
  _targeting?: {
    _logic: unknown;
    _engine: {
      disableInterpretedOptimization: boolean;
      truthy: (value: unknown) => boolean;
      addMethod(name: string, method: Operator): void;
    };
  };
}

const ignore = () => undefined;
const SILENT = { error: ignore, warn: ignore, info: ignore, debug: ignore };

export function compile(key: string, { json, isFlag }: Config): Evaluator {
  const document = freeze(parseJson(json));
  if (!isFlag) return () => ({ value: document, variant: 'static', reason: 'STATIC' });

  // All numbers of a rule are floats. Those of the variants stay exact.
  const definition = { ...(JSON.parse(json) as Flag), variants: (document as Flag).variants };
  const flag = new FeatureFlag(key, definition, SILENT, { disableDynamicCodeGeneration: true });
  if (flag.state === 'DISABLED') return () => ({ reason: 'DISABLED', flagMetadata: flag.metadata });
  const targeting = (flag as unknown as FlagInternals)._targeting;
  if (targeting) {
    const engine = targeting._engine;
    // The optimizer has its own copies of some operators.
    engine.disableInterpretedOptimization = true;
    engine.truthy = isTruthy;
    for (const [name, operator] of Object.entries({ ...OPERATORS, variantName })) engine.addMethod(name, operator);
    targeting._logic = { variantName: [targeting._logic] };
  }
  return (context) => {
    const result = flag.evaluate(targeting ? asJson(context) : context);
    if (result.errorCode) throw new Error(result.errorMessage);
    return result;
  };
}

function variantName([result]: unknown[]): unknown {
  if (isObject(result)) throw new Error('the result is no variant');
  return typeof result === 'number' ? text(result) : result;
}
