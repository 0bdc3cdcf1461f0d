// What the fragment of the URL brings: a sign-in code, the result of a single sign-on, an invitation or a reset token.
import { request } from '../api/request';
import { restore, sendOnce, signedIn } from '../api/session';
import { BASE, takeFragment } from '../shell/links';

export interface Arrival {
  challenge?: string;
  invitation?: string;
  email?: string;
  reset?: string;
  error?: Error;
}

const RETURN_TO = 'return to';
const LOOPBACK = ['localhost', '127.0.0.1', '[::1]'];

/** Leaves for an identity provider, and remembers this page. The server never sees it, so it redirects nowhere else. */
export async function leaveFor(provider: string): Promise<void> {
  const call = request('post', '/auth/providers/{provider}/begin', {
    path: { provider },
    query: { redirect: 'console' },
  });
  const { location: target } = (await sendOnce(call)).body;
  sessionStorage.setItem(RETURN_TO, location.pathname + location.search);
  history.replaceState(null, '');
  location.assign(target);
}

export async function arrive(): Promise<Arrival> {
  const fragment = takeFragment();
  const get = (name: string): string | undefined => fragment.get(name) ?? undefined;
  const code = get('code');
  const returnTo = sessionStorage.getItem(RETURN_TO);
  // An invitation or a reset token survives a reload of its form, in the tab's entry of the history.
  const carried = history.state as Arrival | null;
  const arrival: Arrival = {
    invitation: get('invitation') ?? carried?.invitation,
    email: get('email') ?? carried?.email,
    reset: get('reset') ?? carried?.reset,
  };
  if (arrival.invitation || arrival.reset) history.replaceState({ ...arrival }, '');
  // Only a tab that left for a provider takes its results. A link of someone else shows no text and signs nobody in.
  if (returnTo?.startsWith(`${BASE}/`) && location.pathname === `${BASE}/sign-in`) {
    history.replaceState(null, '', returnTo);
    arrival.challenge = get('challenge');
    if (fragment.has('error')) arrival.error = new Error(get('error'));
  }
  sessionStorage.removeItem(RETURN_TO);
  if (code && LOOPBACK.includes(location.hostname)) {
    await sendOnce(request('post', '/auth/codes/login', { query: { mode: 'cookie' }, body: { code } }))
      .then(signedIn)
      .catch(
        () => (arrival.error = new Error('This link was used already, or has expired. Sign in with the password.')),
      );
  }
  await restore();
  return arrival;
}
