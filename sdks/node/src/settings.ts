/** The options of a client, completed from the `GUARDIAN_*` variables and checked before any request. */

import { readCertificates } from './certificates.js';
import { GuardianError, type Logger } from './log.js';
import { TIMER_MAX_MS } from './time.js';

export const SDK = 'node/0.6.0';
export const LABEL_NAME = /^[a-z][a-z0-9._-]{0,62}$/;

/** An option wins over its variable. */
export interface GuardianOptions {
  /** The URLs of the nodes. Default: `GUARDIAN_SERVER`, separated by commas. */
  servers?: readonly string[] | undefined;
  /** Default: `GUARDIAN_PROJECT`. */
  project?: string | undefined;
  /** Default: `GUARDIAN_ENVIRONMENT`, or `default`. */
  environment?: string | undefined;
  /** An API key. Default: `GUARDIAN_TOKEN`, `GUARDIAN_TOKEN_FILE`, or an exchange with `GUARDIAN_TRUST_RULE`. */
  token?: string | undefined;
  /** A PEM file whose certificates this client trusts instead of the system's. Default: `GUARDIAN_CA_FILE`. */
  caFile?: string | undefined;
  /** The name of the application. A rollout takes its share of the instances of each service. */
  service?: string | undefined;
  /** Labels by which a rollout can select this instance, such as its zone. */
  labels?: Readonly<Record<string, string>> | undefined;
  /** The consumers whose contracts this application relies on. Default: all. */
  consumers?: readonly string[] | undefined;
  /** The keys to read. Without keys and prefixes, the client reads all that its credential may read. */
  keys?: readonly string[] | undefined;
  /** The prefixes of further keys to read. */
  prefixes?: readonly string[] | undefined;
  /**
   * Limits how long the start waits for the nodes. Default: `GUARDIAN_TIMEOUT` in seconds. Without either, it waits 5 s
   * for a node with a leader, and up to 4 s more for a busy node and for stale configs.
   */
  timeoutMs?: number | undefined;
  /** Default: `GUARDIAN_CACHE_DIR`, or `guardian-sdk` in the user's cache folder. */
  cacheDir?: string | undefined;
  /** Whether the cache also keeps configs with secret values, in plaintext. */
  cacheSecrets?: boolean | undefined;
  /**
   * Checks the application every second and after each change. It fails by throwing or by returning `false`, which
   * rejects a running candidate. It may be asynchronous; its signal aborts after 10 s.
   */
  health?: ((context: { signal: AbortSignal }) => unknown) | undefined;
  /** For serverless code: the client keeps no connection and sends no reports, and `refresh` renews older values. */
  maxAgeMs?: number | undefined;
  /** Default: `console.warn`. */
  logger?: Logger | undefined;
  /** Cancels the start. It has no effect on an open client. */
  signal?: AbortSignal | undefined;
}

const OPTION_NAMES = Object.keys({
  servers: true,
  project: true,
  environment: true,
  token: true,
  caFile: true,
  service: true,
  labels: true,
  consumers: true,
  keys: true,
  prefixes: true,
  timeoutMs: true,
  cacheDir: true,
  cacheSecrets: true,
  health: true,
  maxAgeMs: true,
  logger: true,
  signal: true,
} satisfies Record<keyof GuardianOptions, true>);

/** A token or its file. With a trust rule, it is exchanged for a short-lived one. */
export type CredentialSource = ({ token: string } | { file: string }) & { rule?: string };

export type Settings = ReturnType<typeof resolveSettings>;

export interface Selection {
  readonly keys: readonly string[];
  readonly prefixes: readonly string[];
}

export const ALL_KEYS: Selection = { keys: [], prefixes: [] };

export function selectionOf(options: GuardianOptions): Selection {
  const prefixes = list('prefixes', options.prefixes, 100);
  return prefixes.includes('') ? ALL_KEYS : { keys: list('keys', options.keys, 100), prefixes };
}

export function isSelected({ keys, prefixes }: Selection, key: string): boolean {
  return keys.length + prefixes.length === 0 || keys.includes(key) || prefixes.some((each) => key.startsWith(each));
}

export function checkOptionNames(options: GuardianOptions): void {
  for (const name of Object.keys(options)) {
    check(OPTION_NAMES.includes(name), `unknown option ${name}: the options are ${OPTION_NAMES.join(', ')}`);
  }
}

export function resolveSettings(options: GuardianOptions) {
  const servers = list(
    'servers',
    options.servers ??
      variable('SERVER')
        ?.split(',')
        .filter((url) => url.trim()),
    100,
  );
  check(servers.length > 0, 'no server: set GUARDIAN_SERVER or the option servers');
  const project = options.project || variable('PROJECT');
  check(project, 'no project: set GUARDIAN_PROJECT or the option project');
  const timeoutMs = options.timeoutMs ?? Number(variable('TIMEOUT') ?? 5) * 1000;
  check(
    timeoutMs > 0 && timeoutMs <= TIMER_MAX_MS,
    'GUARDIAN_TIMEOUT or the option timeoutMs must be a positive number, and at most 24 days',
  );
  check((options.maxAgeMs ?? 0) >= 0, 'the option maxAgeMs must be 0 or more');
  const caFile = options.caFile || variable('CA_FILE');
  return {
    servers: [...new Set(servers.map(serverUrl))],
    project,
    environment: options.environment || variable('ENVIRONMENT') || 'default',
    credential: credentialSource(options),
    ca: caFile ? readCertificates(caFile) : undefined,
    labels: labelsOf(options),
    consumers: list('consumers', options.consumers, 16),
    ...selectionOf(options),
    timeoutMs,
    timeoutIsLimit: (options.timeoutMs ?? variable('TIMEOUT')) !== undefined,
    cacheDir: options.cacheDir || variable('CACHE_DIR'),
    cacheSecrets: options.cacheSecrets === true,
  };
}

function credentialSource(options: GuardianOptions): CredentialSource {
  const token = options.token || variable('TOKEN');
  if (token) {
    check(/^[!-~]+$/.test(token.trim()), 'GUARDIAN_TOKEN or the option token has a character that no token has');
    return { token: token.trim() };
  }
  const file = variable('TOKEN_FILE');
  if (file) return { file };
  const rule = variable('TRUST_RULE');
  check(rule, 'no credential: set GUARDIAN_TOKEN, GUARDIAN_TOKEN_FILE, GUARDIAN_TRUST_RULE or the option token');
  const oidcFile = variable('OIDC_TOKEN_FILE');
  if (oidcFile) return { rule, file: oidcFile };
  const oidcToken = variable('OIDC_TOKEN');
  check(oidcToken, 'GUARDIAN_TRUST_RULE needs GUARDIAN_OIDC_TOKEN_FILE or GUARDIAN_OIDC_TOKEN');
  return { rule, token: oidcToken };
}

function labelsOf({ labels, service }: GuardianOptions): Record<string, string> {
  const all = { ...labels, ...(service ? { service } : {}) };
  check(Object.keys(all).length <= 16, 'an instance has at most 16 labels, including its service');
  for (const [name, value] of Object.entries<unknown>(all)) {
    check(LABEL_NAME.test(name), `the name "${name}" in labels must match ${LABEL_NAME.source}`);
    const isValid = typeof value === 'string' && /^[ -~]{1,128}$/.test(value);
    check(isValid, `the label ${name} must have 1 to 128 printable ASCII characters`);
  }
  return all;
}

function serverUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  check(
    url && /^https?:$/.test(url.protocol) && url.href === url.origin + url.pathname,
    'GUARDIAN_SERVER or the option servers must have URLs of the form http(s)://HOST:PORT',
  );
  return url.href.replace(/\/+$/, '');
}

function list(name: string, given: unknown, max: number): string[] {
  const items = given ?? [];
  const isValid = Array.isArray(items) && items.length <= max && items.every((item) => typeof item === 'string');
  check(isValid, `the option ${name} must be an array of at most ${max} strings`);
  return [...new Set(items)];
}

export function variable(name: string): string | undefined {
  return process.env[`GUARDIAN_${name}`]?.trim() || undefined;
}

function check(condition: unknown, message: string): asserts condition {
  if (!condition) throw new GuardianError(message);
}
