// Reads a schema version with those that it refers to.
import { useQuery, type UseQueryOptions, type UseQueryResult } from '@tanstack/react-query';
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { ANY, shapeOf, type SchemaSource, type Shape } from '../json/shape';
import { isBuiltIn } from '../schemas/builtIn';

const SCHEMA = '/projects/{project}/schemas/{schema}';

async function readSchema(
  project: string,
  { name, version }: Schemas['SchemaRef'],
  known: Map<string, Promise<SchemaSource>>,
): Promise<SchemaSource> {
  const path = { project, schema: name, version };
  const reply = await send(
    isBuiltIn(path) ? request('get', SCHEMA, { path }) : request('get', `${SCHEMA}/versions/{version}`, { path }),
  );
  const uses = new Map<string, SchemaSource>();
  for (const use of reply.body.uses) {
    const id = `${use.name}@${use.version}`;
    const reading = known.get(id) ?? readSchema(project, use, known);
    known.set(id, reading);
    uses.set(use.newest ? use.name : id, await reading);
  }
  return { text: reply.raw('schema') ?? 'true', uses };
}

export function shapeQuery(project: string, schema: Schemas['SchemaRef'] | undefined): UseQueryOptions<Shape> {
  return {
    queryKey: ['shape', project, schema],
    queryFn: async () => (schema ? shapeOf(await readSchema(project, schema, new Map())) : ANY),
    staleTime: Infinity,
  };
}

export function useShape(project: string, schema: Schemas['SchemaRef'] | undefined): UseQueryResult<Shape> {
  return useQuery(shapeQuery(project, schema));
}
