// The built-in schema of feature flags. It is in no list of schemas, and nobody can change it.
import type { Schemas } from '../api/request';

/** A schema that a project registers under this name hides the built-in one. Its versions begin at 1. */
export const FLAG_SCHEMA: Schemas['SchemaRef'] = { name: 'guardian.flag', version: 0 };
export const BUILT_IN_REFUSAL = 'A built-in schema cannot be changed.';

export function isBuiltIn(schema?: { version: number } | null): boolean {
  return schema?.version === FLAG_SCHEMA.version;
}

export function schemaLabel(schema: Schemas['SchemaRef']): string {
  return isBuiltIn(schema) ? `${schema.name} (built in)` : `${schema.name} v${schema.version}`;
}

/** The schemas to which a config can be bound. */
export function withBuiltIn(registered: Schemas['SchemaRef'][]): Schemas['SchemaRef'][] {
  return registered.some(({ name }) => name === FLAG_SCHEMA.name) ? registered : [...registered, FLAG_SCHEMA];
}
