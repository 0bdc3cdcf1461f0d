// The one event stream of a tab. It keeps the pages of a project current, and is closed while the tab is hidden.
import { useEffect, useState } from 'react';
import { readAgain } from './queries';
import { request } from './request';
import { open } from './session';
import { pause } from './transport';

/** A node sends a bookmark at least once a minute. */
const SILENCE_MS = 75_000;
const BACKOFF_MAX_MS = 30_000;
/** The least time between two readings of the page, during a burst of changes. */
const REREAD_MS = 500;

/** A function that reads the project's queries again. Calls during a reading cause one more. */
function rereader(project: string): () => Promise<void> {
  const own = new RegExp(`^/projects/${project}($|[/?](?!audit))`);
  let isDue = false;
  let isReading = false;
  return async () => {
    isDue = true;
    if (isReading) return;
    isReading = true;
    while (isDue) {
      isDue = false;
      await readAgain((url) => own.test(url));
      await pause(REREAD_MS);
    }
    isReading = false;
  };
}

async function follow(project: string, stop: AbortSignal, onLive: (isLive: boolean) => void): Promise<void> {
  const reread = rereader(project);
  for (let failures = 0; !stop.aborted; failures += 1) {
    const silence = new AbortController();
    let timer = setTimeout(() => silence.abort(), SILENCE_MS);
    try {
      const call = request('get', '/projects/{project}/events', { path: { project } });
      const response = await open(call, AbortSignal.any([stop, silence.signal]));
      const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
      onLive(true);
      // The page may have been read before the stream began.
      void reread();
      let unread = '';
      for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader?.read()) {
        clearTimeout(timer);
        timer = setTimeout(() => silence.abort(), SILENCE_MS);
        const events = (unread + chunk.value).split('\n\n');
        unread = events.pop() ?? '';
        if (events.some((event) => event.startsWith('event: change'))) void reread();
        failures = 0;
      }
    } catch {
      // The indicator shows that the page is not live, and the page's own requests show the reason.
    }
    clearTimeout(timer);
    if (stop.aborted) return;
    onLive(false);
    await pause(Math.min(BACKOFF_MAX_MS, 1000 * 2 ** failures) * (0.5 + Math.random() / 2));
  }
}

/** Follows a project. Returns whether the stream is open. */
export function useLive(project: string | undefined): boolean {
  const [isLive, setLive] = useState(false);
  useEffect(() => {
    if (!project) return;
    let stop = new AbortController();
    const restart = (): void => {
      stop.abort();
      stop = new AbortController();
      setLive(false);
      if (!document.hidden) void follow(project, stop.signal, setLive);
    };
    restart();
    document.addEventListener('visibilitychange', restart);
    return () => {
      document.removeEventListener('visibilitychange', restart);
      stop.abort();
    };
  }, [project]);
  return isLive;
}
