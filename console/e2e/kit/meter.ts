// Measures what a step in the console costs: its time, its requests, their bytes, and the work of the page.
import type { Page } from '@playwright/test';

/** A step has ended once the page has sent no request for this long. It exceeds the pause between two readings. */
const QUIET_MS = 1000;

export interface Cost {
  /** Until the step's result is on the screen. */
  shownMs: number;
  /** Until the last response. */
  loadedMs: number;
  /** CPU time of the page's main thread. */
  busyMs: number;
  /** The requests to the API, without the event stream. */
  requests: number;
  /** The responses to those, as they were sent, and after decompression. */
  sentKB: number;
  plainKB: number;
}

/** Returns a function that measures a step. The step ends when its result is on the screen. */
export async function meterOf(page: Page): Promise<(step: () => Promise<unknown>) => Promise<Cost>> {
  const session = await page.context().newCDPSession(page);
  await session.send('Network.enable');
  await session.send('Performance.enable', { timeDomain: 'threadTicks' });
  const busyMs = async (): Promise<number> => {
    const { metrics } = await session.send('Performance.getMetrics');
    return 1000 * (metrics.find(({ name }) => name === 'TaskDuration')?.value ?? 0);
  };

  const open = new Set<string>();
  let traffic = { requests: 0, sentKB: 0, plainKB: 0 };
  let lastAt = 0;
  let busyBefore = 0;
  session.on('Network.requestWillBeSent', ({ requestId, request, type }) => {
    if (type === 'Document') {
      // A new document ends the requests of the one before it, without an event for each. Its CPU time begins at 0.
      open.clear();
      busyBefore = 0;
    }
    if (!request.url.includes('/api/v1/') || request.url.includes('/events')) return;
    open.add(requestId);
    traffic.requests += 1;
  });
  session.on('Network.dataReceived', ({ requestId, dataLength }) => {
    if (open.has(requestId)) traffic.plainKB += dataLength / 1000;
  });
  const end = ({ requestId, encodedDataLength = 0 }: { requestId: string; encodedDataLength?: number }): void => {
    if (!open.delete(requestId)) return;
    traffic.sentKB += encodedDataLength / 1000;
    lastAt = performance.now();
  };
  session.on('Network.loadingFinished', end);
  session.on('Network.loadingFailed', end);

  return async (step) => {
    busyBefore = await busyMs();
    traffic = { requests: 0, sentKB: 0, plainKB: 0 };
    const began = (lastAt = performance.now());
    await step();
    const shownMs = performance.now() - began;
    while (open.size > 0 || performance.now() - lastAt < QUIET_MS) await page.waitForTimeout(50);
    return { shownMs, loadedMs: lastAt - began, busyMs: (await busyMs()) - busyBefore, ...traffic };
  };
}
