/**
 * The pattern that Express has matched, with the paths at which its routers are mounted. Those come from the routers
 * themselves: a request's `baseUrl` has real values, such as a tenant, and is gone after an exception.
 */

import { unescape } from 'node:querystring';
import { pathOf } from './routes/names.js';

interface Route {
  readonly path?: unknown;
}

interface Router {
  readonly stack?: Layer[];
}

interface Application {
  /** Express 4. There, reading `router` throws. */
  readonly _router?: Router;
  readonly router?: Router;
  /** Where it is mounted in other applications. */
  path(): string;
}

type Matcher = (path: string) => { path: string; params: Record<string, unknown> } | false;

interface Layer {
  readonly route?: Route;
  readonly handle?: Router;
  /** Express 5 with `router` from 2.3 on. */
  readonly rawPath?: unknown;
  /** Express 5. */
  readonly matchers?: Matcher[];
  /** Express 4. */
  readonly regexp?: RegExp;
  readonly keys?: { name: unknown }[];
}

export interface ExpressRequest {
  readonly route?: Route;
  readonly app?: Application;
}

/** A route that no search has found is searched again in another application than `missedIn`. */
const known = new WeakMap<Route, { readonly pattern: string; readonly missedIn?: Application }>();

export function expressPatternOf({ route, app }: ExpressRequest, target: string): string | undefined {
  if (!route?.path) return undefined;
  const last = known.get(route);
  if (last && (!last.missedIn || last.missedIn === app)) return last.pattern;

  const prefix = app && prefixOf(app, route, pathOf(target));
  const path = textOf(route.path);
  const pattern = prefix && path === '/' ? prefix : `${prefix ?? ''}${path}`;
  if (typeof route === 'object') known.set(route, { pattern, missedIn: prefix === undefined ? app : undefined });
  return pattern;
}

function prefixOf(app: Application, route: Route, path: string): string | undefined {
  try {
    const mounts = mountsOf(app._router ?? app.router, route, new Set());
    return mounts?.reduce((prefix, layer) => prefix + mountPathOf(layer, after(prefix, path)), trimmed(app.path()));
  } catch {
    // These fields are internal, and another framework may use their names.
    return undefined;
  }
}

/** The layers that lead to a route. Of a router that is mounted twice, the first place names the routes. */
function mountsOf(router: Router | undefined, route: Route, visited: Set<Router>): Layer[] | undefined {
  if (!router?.stack || visited.has(router)) return undefined;
  visited.add(router);
  for (const layer of router.stack) {
    if (layer.route === route) return [];
    const mounts = mountsOf(layer.handle, route, visited);
    if (mounts) return [layer, ...mounts];
  }
  return undefined;
}

function mountPathOf({ rawPath, regexp, keys = [], matchers = [] }: Layer, path: string): string {
  if (rawPath !== undefined) return trimmed(textOf(rawPath));
  if (regexp) return decompiled(regexp, keys);
  return trimmed(matchers[0] ? maskedMatch(matchers[0], path) : '');
}

/** Express 4 keeps only an expression, such as `^\/shops(?:\/([^/]+?))\/?(?=\/|$)` for `/shops/:shop`. */
function decompiled({ source }: RegExp, keys: { name: unknown }[]): string {
  const names = keys.map(({ name }) => String(name));
  return source
    .replace(/^\^|\\\/\?\(\?=\\\/\|\$\)$/g, '')
    .replace(/\\([/.])/g, '$1')
    .replace(/\(\?:(\/?)\(\[\^\/]\+\?\)\)/g, (_, slash: string) => `${slash}:${names.shift()}`);
}

/** The first releases of Express 5 keep only a function. Of its match, the segments without a value are literal. */
function maskedMatch(matcher: Matcher, path: string): string {
  const match = matcher.name !== 'regexpMatcher' && matcher(path);
  if (!match) return matcher('/') ? '' : '/{}';
  const parameters = Object.entries(match.params);
  const masked = match.path.split('/').map((segment) => {
    const holds = (value: unknown) => unescape(segment).includes(String(value));
    const name = parameters.find(([, value]) => [value].flat().some(holds))?.[0];
    return segment && name ? `:${name}` : segment.toLowerCase();
  });
  return masked.join('/');
}

/** The rest of a path, after as many segments as the prefix has. */
function after(prefix: string, path: string): string {
  return `/${path.split('/').slice(prefix.split('/').length).join('/')}`;
}

/** A path of Express is a string, a regular expression, or an array of those. */
function textOf(path: unknown): string {
  return [path].flat(Infinity).map(String).join(',');
}

function trimmed(path: string): string {
  return path.replace(/\/+$/, '');
}
