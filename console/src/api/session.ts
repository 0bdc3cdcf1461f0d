// The credential of this tab: a session in cookies that all tabs share, or an API key in memory.
import { useSyncExternalStore } from 'react';
import { request, type ApiRequest, type Schemas } from './request';
import { ApiError, exchange, hasCode, read, type Reply } from './transport';

export type Caller = Schemas['Caller'];
export type SessionState =
  | { kind: 'unknown' }
  | { kind: 'open'; caller: Caller }
  | { kind: 'closed'; hasExpired?: boolean; error?: Error };

/** A session is refreshed only this long after the user's last input, so that an open tab does not keep it alive. */
const ACTIVE_MS = 10 * 60_000;

let state: SessionState = { kind: 'unknown' };
let apiKey: string | undefined;
let csrfToken: string | undefined;
let renewal: Promise<void> | undefined;
let lastInput = Date.now();
const changes = new EventTarget();
const tabs = new BroadcastChannel('guardian session');

for (const name of ['keydown', 'pointerdown', 'pointermove']) {
  window.addEventListener(name, () => {
    lastInput = Date.now();
    changes.dispatchEvent(new Event('input'));
  });
}
tabs.onmessage = () => void (apiKey ?? restore());

function become(next: SessionState): void {
  state = next;
  changes.dispatchEvent(new Event('state'));
}

function subscribe(listener: () => void): () => void {
  changes.addEventListener('state', listener);
  return () => changes.removeEventListener('state', listener);
}

export function useSession(): SessionState {
  return useSyncExternalStore(subscribe, () => state);
}

/** The caller, as the history names it. */
export function useActor(): string {
  const session = useSession();
  if (session.kind !== 'open') return '';
  return 'user' in session.caller ? `user:${session.caller.user.id}` : `api-key:${session.caller.api_key.id}`;
}

function credential(): object {
  if (apiKey) return { Authorization: `Bearer ${apiKey}` };
  return csrfToken ? { 'X-CSRF-Token': csrfToken } : {};
}

/** Sends a request without renewing the session. */
export async function sendOnce<T>(call: ApiRequest<T>): Promise<Reply<T>> {
  return read<T>(await exchange(call, credential()));
}

async function identify(): Promise<void> {
  const caller = (await sendOnce(request('get', '/auth/me'))).body;
  csrfToken = ('csrf_token' in caller && caller.csrf_token) || undefined;
  become({ kind: 'open', caller });
}

const isRefused = (error: unknown): boolean => error instanceof ApiError && error.status === 401;

/** A token that was issued while its user had to set up a second factor has no rights, even after that demand ends. */
function mayLackRights(): boolean {
  if (state.kind !== 'open' || !('user' in state.caller)) return false;
  return state.caller.grants.length === 0 && !state.caller.second_factor_enrolment_required;
}

/** A refresh token works once, so the tabs take turns, and each first looks whether another one has refreshed. */
async function renewNow(): Promise<void> {
  if (Date.now() - lastInput > ACTIVE_MS) {
    await new Promise((resolve) => changes.addEventListener('input', resolve, { once: true }));
  }
  const refresh = async (): Promise<void> => {
    await sendOnce(request('post', '/auth/refresh', { body: {} }));
    await identify();
  };
  const work = (): Promise<void> =>
    identify().then(
      () => (mayLackRights() ? refresh().catch(() => undefined) : undefined),
      (error: unknown) => (isRefused(error) && !apiKey ? refresh() : Promise.reject(error)),
    );
  try {
    await (isSecureContext ? navigator.locks.request('guardian refresh', work) : work());
  } catch (error) {
    if (isRefused(error)) {
      apiKey = undefined;
      become({ kind: 'closed', hasExpired: state.kind === 'open' || (state.kind === 'closed' && state.hasExpired) });
    }
    throw error;
  }
}

function renew(): Promise<void> {
  renewal ??= renewNow().finally(() => (renewal = undefined));
  return renewal;
}

/** Finds out who is signed in. */
export async function restore(): Promise<void> {
  await renew().catch((error: Error) => {
    if (state.kind !== 'open' && !isRefused(error)) become({ kind: 'closed', error });
  });
}

/** Sends a request, and repeats it once with a renewed session. A refusal for these reasons has changed nothing. */
export async function open(call: ApiRequest, signal?: AbortSignal): Promise<Response> {
  try {
    return await exchange(call, credential(), signal);
  } catch (error) {
    if (!hasCode(error, 'unauthenticated', 'csrf_failed')) throw error;
    await renew();
    return exchange(call, credential(), signal);
  }
}

export async function send<T>(call: ApiRequest<T>): Promise<Reply<T>> {
  return read<T>(await open(call));
}

/** Takes over the session that a sign-in has just put into the cookies. */
export async function signedIn(): Promise<void> {
  await identify().catch((error: unknown) => {
    throw isRefused(error) ? new Error('The browser did not keep the session. Allow cookies for this site.') : error;
  });
  tabs.postMessage('changed');
}

export async function signInWithKey(key: string): Promise<void> {
  apiKey = key;
  await identify().catch((error: unknown) => {
    apiKey = undefined;
    throw error;
  });
}

/** A tab that rotates its own API key goes on with the new secret. A sign-out would hide that secret for good. */
export function followRotation({ id, key }: Schemas['CreatedApiKey']): void {
  if (state.kind === 'open' && !('user' in state.caller) && state.caller.api_key.id === id) apiKey = key;
}

/** Ends the session, and removes the drafts of this tab. */
export async function signOut(): Promise<void> {
  if (!apiKey) {
    await send(request('post', '/auth/logout')).catch((error: unknown) => {
      if (!isRefused(error)) throw error;
    });
    tabs.postMessage('changed');
  }
  apiKey = csrfToken = undefined;
  sessionStorage.clear();
  become({ kind: 'closed' });
}
