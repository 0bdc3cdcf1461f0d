// The built-in schemas of feature flags and segments. They are in no list of schemas, and nobody can change them.
import type { Schemas } from '../api/request';

/** A schema that a project registers under this name hides the built-in one. Its versions begin at 1. */
export const FLAG_SCHEMA: Schemas['SchemaRef'] = { name: 'guardian.flag', version: 0 };
export const SEGMENT_SCHEMA: Schemas['SchemaRef'] = { name: 'guardian.segment', version: 0 };
export const BUILT_IN_SCHEMAS = [FLAG_SCHEMA, SEGMENT_SCHEMA];
export const BUILT_IN_REFUSAL = 'A built-in schema cannot be changed.';

export function isBuiltIn(schema?: { version: number } | null): boolean {
  return schema?.version === FLAG_SCHEMA.version;
}

type Binding = Schemas['SchemaRef'] | null | undefined;

export const isBoundTo = ({ name }: Schemas['SchemaRef'], schema: Binding): boolean =>
  isBuiltIn(schema) && schema?.name === name;
export const isFlag = (schema: Binding): boolean => isBoundTo(FLAG_SCHEMA, schema);
export const isSegment = (schema: Binding): boolean => isBoundTo(SEGMENT_SCHEMA, schema);

export function schemaLabel(schema: Schemas['SchemaRef']): string {
  return isBuiltIn(schema) ? `${schema.name} (built in)` : `${schema.name} v${schema.version}`;
}

/** The schemas to which a config can be bound. */
export function withBuiltIn(registered: Schemas['SchemaRef'][]): Schemas['SchemaRef'][] {
  return [...registered, ...BUILT_IN_SCHEMAS.filter((one) => !registered.some(({ name }) => name === one.name))];
}
