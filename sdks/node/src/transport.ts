/** HTTP requests to one node, with the credential. It uses `node:http`, because a `fetch` keeps the process alive. */

import { readFile } from 'node:fs/promises';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { sendBlocking } from './blocking-request.js';
import { isObject } from './json.js';
import { codeOf, GuardianError, messageOf } from './log.js';
import type { CredentialSource, Settings } from './settings.js';

const BODY_LENGTH_MAX = 64 * 1024;
const RETRY_AFTER_MAX_MS = 60_000;
/** With one idle connection for each node, the repetition of a request gets a new one. */
const AGENT_OPTIONS = { keepAlive: true, maxFreeSockets: 1 };
const CLOSED_CODES: unknown[] = ['ECONNRESET', 'EPIPE'];
const CONNECTION_STEPS = ['lookup', 'connect', 'secureConnect'];
const WRONG_PATH = 'there is no API at this URL: check the path in GUARDIAN_SERVER or the option servers';

export interface Call {
  method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  headers?: Record<string, string>;
  body?: unknown;
  /** Ends the request and its response. The caller aborts it at a deadline. */
  signal: AbortSignal;
  /** Called after each step up to the head of the response. */
  progressed?: (() => void) | undefined;
}

/** A response that is no success. Only a problem document has `code` and `retry`. */
export class Refusal extends Error {
  readonly status: number | undefined;
  readonly code: unknown;
  readonly retry: unknown;
  readonly retryAfterMs: number;

  constructor({ statusCode, headers }: IncomingMessage, { code, detail }: Record<string, unknown>) {
    const cause = code === 'route_not_found' ? WRONG_PATH : detail;
    super(typeof cause === 'string' ? `${cause} (${statusCode})` : `unexpected response with status ${statusCode}`);
    this.status = statusCode;
    this.code = code;
    this.retry = typeof detail === 'string' ? headers['guardian-retry'] : undefined;
    const seconds = this.retry === 'later' ? Number(headers['retry-after']) || 0 : 0;
    this.retryAfterMs = Math.min(seconds * 1000, RETRY_AFTER_MAX_MS);
  }
}

export class Transport {
  readonly #http = new http.Agent(AGENT_OPTIONS);
  readonly #https: https.Agent;
  readonly #settings: Settings;
  #apiKey: string | undefined;
  #access: { token: string; renewAt: number } | undefined;

  constructor(settings: Settings) {
    this.#settings = settings;
    this.#https = new https.Agent({ ...AGENT_OPTIONS, ca: settings.ca });
  }

  /** The key of the stream. Reports use it too, because each credential has its own instances. */
  get apiKey(): string | undefined {
    return this.#apiKey;
  }

  async loadCredential(): Promise<void> {
    const token = await readToken(this.#settings.credential);
    if (!this.#settings.credential.rule) this.#apiKey = token;
  }

  /** Sends a request for a path below the environment. The caller must consume the response. */
  async send(node: string, path: string, call: Call): Promise<IncomingMessage> {
    const attempt = (token: string) =>
      this.#request(this.#url(node, path), { ...call, headers: { Authorization: `Bearer ${token}`, ...call.headers } });
    if (this.#apiKey) return attempt(this.#apiKey);

    const access = this.#access;
    const token = access && Date.now() < access.renewAt ? access.token : await this.#exchange(node, call);
    try {
      return await attempt(token);
    } catch (error) {
      if (!(error instanceof Refusal && error.retry === 'never')) throw error;
      return attempt(await this.#exchange(node, call));
    }
  }

  /** Like `send`, for a process that is exiting. It renews no token, and returns only the status of a response. */
  sendBlocking(node: string, path: string, call: Omit<Call, 'signal'>, deadline: number): number | undefined {
    const headers = { Authorization: `Bearer ${this.#apiKey ?? this.#access?.token}`, ...headersOf(call) };
    const body = JSON.stringify(call.body);
    const { ca } = this.#settings;
    return sendBlocking({ url: this.#url(node, path), method: call.method, headers, body, ca }, deadline);
  }

  close(): void {
    this.#http.destroy();
    this.#https.destroy();
  }

  #url(node: string, path: string): string {
    const project = encodeURIComponent(this.#settings.project);
    const environment = encodeURIComponent(this.#settings.environment);
    return `${node}/api/v1/projects/${project}/environments/${environment}/${path}`;
  }

  async #exchange(node: string, { signal, progressed }: Call): Promise<string> {
    const { project, credential } = this.#settings;
    const body = { project, rule: credential.rule, token: await readToken(credential) };
    const answer = await readBody(
      await this.#request(`${node}/api/v1/auth/exchange`, { method: 'POST', body, signal, progressed }),
    );
    if (typeof answer.access_token !== 'string') throw new Error('the exchange returned no token');
    this.#access = { token: answer.access_token, renewAt: Date.now() + 0.8 * Number(answer.expires_in) * 1000 };
    return answer.access_token;
  }

  async #request(url: string, call: Call): Promise<IncomingMessage> {
    const { method, body, signal, progressed } = call;
    signal.throwIfAborted();
    const headers = headersOf(call);
    const request = url.startsWith('https:')
      ? https.request(url, { method, headers, agent: this.#https })
      : http.request(url, { method, headers, agent: this.#http });
    // The option `signal` would stay attached to the socket, which later requests reuse.
    const abort = () => request.destroy();
    signal.addEventListener('abort', abort);
    request.on('close', () => signal.removeEventListener('abort', abort));
    request.on('socket', (socket) => {
      socket.unref();
      if (progressed && socket.connecting) for (const step of CONNECTION_STEPS) socket.once(step, progressed);
    });
    if (progressed) request.on('response', progressed);

    let response: IncomingMessage;
    try {
      response = await new Promise((resolve, reject) => {
        request.on('response', resolve).on('error', reject);
        request.on('close', () => reject(new Error('the connection was closed')));
        request.end(JSON.stringify(body));
      });
    } catch (error) {
      if (request.reusedSocket && CLOSED_CODES.includes(codeOf(error))) return this.#request(url, call);
      throw error;
    }
    if (response.statusCode === 200 || response.statusCode === 204) return response;
    throw new Refusal(response, await readBody(response));
  }
}

/** The fields of a small JSON object, or none if the body is something else. */
export async function readBody(response: IncomingMessage): Promise<Record<string, unknown>> {
  let text = '';
  for await (const chunk of response.setEncoding('utf8')) {
    text += chunk as string;
    if (text.length > BODY_LENGTH_MAX) return {};
  }
  try {
    const body: unknown = JSON.parse(text);
    return isObject(body) ? body : {};
  } catch {
    return {};
  }
}

function headersOf({ body, headers }: Omit<Call, 'signal'>): Record<string, string> {
  return { ...(body ? { 'Content-Type': 'application/json' } : {}), ...headers };
}

async function readToken(source: CredentialSource): Promise<string> {
  if ('token' in source) return source.token;
  try {
    const token = (await readFile(source.file, 'utf8')).trim();
    if (!token) throw new Error(`${source.file} is empty`);
    return token;
  } catch (error) {
    throw new GuardianError(`cannot read GUARDIAN_${source.rule ? 'OIDC_' : ''}TOKEN_FILE: ${messageOf(error)}`);
  }
}
