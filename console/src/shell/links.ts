// The URLs of the console. Every state that is worth sharing is in the path or the query.
import { createContext, use } from 'react';
import { useLocation, useRoute } from 'wouter';
import { useSearch } from 'wouter/use-browser-location';
import type { ConfigPlace } from '../api/request';

/** The path of the console, without a last slash. */
export const BASE = new URL(document.baseURI).pathname.replace(/\/$/, '');

type Values = Record<string, string | number | undefined>;

export function href(path: string, values: Values = {}): string {
  const pairs = Object.entries(values).flatMap(([name, value]) => (value ? [[name, String(value)]] : []));
  return pairs.length > 0 ? `${path}?${new URLSearchParams(pairs)}` : path;
}

export function configHref({ project, environment, key }: ConfigPlace, values: Values = {}, page = 'config'): string {
  return href(`/projects/${project}/${page}`, { env: environment, key, ...values });
}

export function editorHref(place: ConfigPlace, at?: string): string {
  return configHref(place, { at }, 'edit');
}

export function flagHref(place: ConfigPlace): string {
  return configHref(place, {}, 'flags');
}

export function segmentHref(place: ConfigPlace): string {
  return configHref(place, {}, 'segments');
}

export function changeHref(project: string, id: number): string {
  return `/projects/${project}/changes/${id}`;
}

export function fleetHref(project: string, values: Values): string {
  return href(`/projects/${project}/fleet`, values);
}

/** The project of a part of a page that belongs to no project. */
export const ProjectName = createContext<string | undefined>(undefined);

/** The project of the page that is shown, or else of the surrounding part. */
export function useProjectName(): string | undefined {
  const ofPart = use(ProjectName);
  const name = useRoute('/projects/:project/*?')[1]?.project ?? ofPart;
  return name && /^[a-z0-9-]+$/.test(name) ? name : undefined;
}

interface QueryString {
  /** A parameter; empty if it is absent. */
  get: (name: string) => string;
  /** The link to this page with other parameters. */
  link: (values: Values) => string;
  /** Changes parameters, without a new entry in the browser's history. */
  set: (values: Values) => void;
}

export function useQueryString(): QueryString {
  const [path, navigate] = useLocation();
  const parameters = new URLSearchParams(useSearch());
  const link = (values: Values): string => href(path, { ...Object.fromEntries(parameters), ...values });
  return {
    get: (name) => parameters.get(name) ?? '',
    link,
    set: (values) => navigate(link(values), { replace: true }),
  };
}

/** Reads the fragment of the URL, which may have a secret, and removes it from the address bar and the history. */
export function takeFragment(): URLSearchParams {
  const values = new URLSearchParams(location.hash.slice(1));
  if (location.hash) history.replaceState(null, '', location.pathname + location.search);
  return values;
}
