/** The application's types: validation, frozen values and contracts. */

import { isObject, parseJson } from './json.js';
import { GuardianError } from './log.js';

/**
 * A [Standard Schema](https://standardschema.dev), such as one of zod or Valibot, or a function that returns the value
 * or throws. Both may be asynchronous. In their input, an integer beyond `Number.MAX_SAFE_INTEGER` is a `bigint`.
 */
export type Schema<T> = StandardSchema<T> | (((document: unknown) => T | PromiseLike<T>) & { '~standard'?: never });

/** A value whose plain objects and arrays are frozen. Instances of classes stay as they are. */
export type Frozen<T> = T extends readonly unknown[] | Record<string, unknown>
  ? { readonly [K in keyof T]: Frozen<T[K]> }
  : T;

interface StandardSchema<T> {
  readonly '~standard': {
    readonly vendor: string;
    readonly validate: (value: unknown) => Validation | Promise<Validation>;
    readonly types?: { readonly output: T } | undefined;
    readonly jsonSchema?: {
      input(options: { target: 'draft-2020-12'; libraryOptions?: Record<string, unknown> }): Record<string, unknown>;
    };
  };
}

interface Validation {
  readonly value?: unknown;
  readonly issues?: readonly Issue[] | undefined;
}

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** Without these, zod refuses to describe a schema that has a `bigint` or a coerced date. */
const ZOD_OPTIONS = {
  unrepresentable: 'any',
  override(node: { zodSchema: { _zod: { def: { type: string } } }; jsonSchema: Record<string, unknown> }) {
    if (node.zodSchema._zod.def.type === 'bigint') node.jsonSchema.type = 'integer';
  },
};

/**
 * The JSON Schema of the documents that a schema accepts, for `guardian contract set`. It needs no server. Checks in
 * code, such as `refine`, are not part of it.
 *
 * @throws {GuardianError} if the schema does not implement Standard JSON Schema.
 */
export function contract(schema: Schema<unknown>): Record<string, unknown> {
  const standard = schema['~standard'];
  if (!standard?.jsonSchema) {
    throw new GuardianError(
      "a contract needs a Standard JSON Schema: use zod 4.2 or later, or Valibot's toStandardJsonSchema",
    );
  }
  const libraryOptions = standard.vendor === 'zod' ? ZOD_OPTIONS : {};
  return standard.jsonSchema.input({ target: 'draft-2020-12', libraryOptions });
}

/** The frozen value of a document. Fails with the validator's words. */
export async function validate(schema: Schema<unknown>, json: string): Promise<unknown> {
  const document = parseJson(json);
  if (!isStandard(schema)) return freeze(await schema(document));
  const { value, issues } = await schema['~standard'].validate(document);
  if (issues) throw new Error(issues.map(describe).join('; '));
  return freeze(value);
}

export function isStandard(schema: Schema<unknown> | undefined): schema is StandardSchema<unknown> {
  return schema?.['~standard'] !== undefined;
}

export function freeze<T>(value: T, seen = new Set<unknown>()): T {
  if (!isObject(value) || seen.has(value)) return value;
  const prototype: unknown = Object.getPrototypeOf(value);
  const isPlain = Array.isArray(value) || prototype === null || Object.getPrototypeOf(prototype) === null;
  if (!isPlain) return value;
  seen.add(value);
  for (const field of Object.values(value)) freeze(field, seen);
  return Object.freeze(value);
}

function describe({ message, path }: Issue): string {
  const place = path?.map((step) => String(typeof step === 'object' ? step.key : step)).join('.');
  return place ? `${place}: ${message}` : message;
}
