/** Why a flag cannot be prepared, or a rule fails. The message is fixed, so that it quotes no secret and no user. */
export class RuleError extends Error {}

/** The rule has read a targeting key that is no string. */
export const INVALID_KEY = new RuleError('targetingKey must be a string');
