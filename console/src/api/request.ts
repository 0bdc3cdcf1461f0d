// Requests as values, typed by openapi.yaml: a wrong path, parameter or body does not compile.
import type { components, paths } from './contract';

export type Schemas = components['schemas'];
type Method = 'get' | 'put' | 'post' | 'patch' | 'delete';
type Api = { [P in keyof paths as P extends `/api/v1${infer Rest}` ? Rest : never]: paths[P] };
type PathOf<M extends Method> = { [P in keyof Api]: Api[P][M] extends { responses: unknown } ? P : never }[keyof Api];
type Json<T> = T extends { content: { 'application/json': infer Body } } ? Body : never;
type Result<O> = O extends { responses: infer R } ? Json<R[keyof R & (200 | 201)]> : never;

interface Options<O> {
  path?: O extends { parameters: { path: infer Names } } ? Names : never;
  query?: O extends { parameters: { query?: infer Query } } ? Query : never;
  body?: O extends { requestBody: infer Body } ? Json<Body> : never;
  headers?: Record<string, string>;
}

export interface ApiRequest<T = unknown> {
  method: string;
  /** The path below `/api/v1`, with the query. */
  url: string;
  /** Whether `url` is that of the OFREP endpoint instead, below the URL of the server. */
  isOfrep?: boolean;
  body?: string;
  headers?: Record<string, string>;
  /** Never set: it carries the type of the response. */
  result?: T;
}

/** JSON text that goes into a body as it is. */
export class RawJson {
  constructor(readonly text: string) {}
}

function serialize(value: unknown): string {
  if (value instanceof RawJson) return value.text;
  if (Array.isArray(value)) return `[${value.map(serialize).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const present = Object.entries(value).filter(([, field]) => field !== undefined);
  return `{${present.map(([name, field]) => `${JSON.stringify(name)}:${serialize(field)}`).join(',')}}`;
}

/** The request with more query parameters. Empty ones are left out. */
export function withQuery<T>(original: ApiRequest<T>, query: object): ApiRequest<T> {
  const pairs = Object.entries(query).flatMap(([name, values]) =>
    [values].flat().flatMap((value) => (value === undefined || value === '' ? [] : [[name, String(value)]])),
  );
  const text = new URLSearchParams(pairs).toString();
  return text ? { ...original, url: original.url + (original.url.includes('?') ? '&' : '?') + text } : original;
}

export function request<M extends Method, P extends PathOf<M>>(
  method: M,
  template: P,
  { path, query, body, headers }: Options<Api[P][M]> = {},
): ApiRequest<Result<Api[P][M]>> {
  const names = new Map(Object.entries(path ?? {}));
  const url = template.replace(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(String(names.get(name))));
  const text = body === undefined ? undefined : serialize(body);
  return withQuery({ method: method.toUpperCase(), url, body: text, headers }, query ?? {});
}

/** The path parameters of a config. */
export interface ConfigPlace {
  project: string;
  environment: string;
  key: string;
}

export const CONFIG = '/projects/{project}/environments/{environment}/configs/{key}';

/** The headers of a PUT that must not replace anything. */
export const CREATE_ONLY = { 'If-None-Match': '*' };
