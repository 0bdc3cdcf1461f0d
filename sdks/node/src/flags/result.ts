/** The result of an evaluation, in OpenFeature's words. Callers share it, so its value is frozen. */

export type FailureCode = 'FLAG_NOT_FOUND' | 'TYPE_MISMATCH' | 'INVALID_CONTEXT' | 'GENERAL';

export interface Failure {
  readonly code: FailureCode;
  /** It has no secret value, and nothing of the context. */
  readonly cause: string;
}

type Metadata = Readonly<Record<string, unknown>>;

export class Result {
  /** What `typeof` says of the value, except for `null`. */
  readonly type: string;

  private constructor(
    readonly reason: string,
    readonly metadata: Metadata | undefined,
    /** Without a variant, there is no value, and the default in the application's code applies. */
    readonly variant: string | undefined,
    readonly value: unknown,
    readonly failure: Failure | undefined,
  ) {
    this.type = value === null ? 'null' : typeof value;
  }

  static of(reason: string, metadata: Metadata | undefined, variant?: string, value?: unknown): Result {
    return new Result(reason, metadata, variant, value, undefined);
  }

  static failure(code: FailureCode, cause: string): Result {
    return new Result('ERROR', undefined, undefined, undefined, { code, cause });
  }
}
