// The refusal of a change that would lose something, leak something, or not do what it says.
import { ApiError } from './transport';

export interface Hazard {
  /** The value of the parameter `allow` that accepts it. */
  name: string;
  cause: string;
  /** Whether the server can remove it, by storing the values as secrets. */
  canSeal: boolean;
  /** Whether the user has chosen that, instead of allowing it. */
  isSealed?: boolean;
}

const ADVICE = /; if that is intended, repeat the request with allow=\w+$/;
const SEALING = '; seal=true stores such values as secrets';

/** The words of a refusal, without its advice for users of the API. */
export const causeOf = (detail: string): string => detail.replace(ADVICE, '').replace(SEALING, '');

/** The hazard that has refused a request. An import may report it for one of its lines. */
export function hazardOf(error: unknown): Hazard | undefined {
  const problem = error instanceof ApiError ? error.problem?.body : undefined;
  const refusal = [problem, ...(problem?.refused ?? [])].find((one) => one?.code === 'unsafe_change');
  if (!refusal?.allow) return undefined;
  return { name: refusal.allow, cause: causeOf(refusal.detail), canSeal: refusal.case === 'sealable' };
}

/** The parameters with which a request gets past these hazards. */
export function allowing(hazards: Hazard[]): { allow: string; seal?: true } {
  const names = hazards.filter(({ isSealed }) => !isSealed).map(({ name }) => name);
  return { allow: names.join(','), seal: hazards.some(({ isSealed }) => isSealed) || undefined };
}
