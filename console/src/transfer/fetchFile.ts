// Reads a download completely, so that a part of one is never saved.
import type { ApiRequest } from '../api/request';
import { open } from '../api/session';

/** The server's own limit for an export. */
const DOWNLOAD_MS_MAX = 30 * 60_000;

export const CUT_OFF = 'The download was cut off, so no file was saved. Try again.';

export async function fetchFile(call: ApiRequest, type: string): Promise<Blob> {
  const response = await open({ ...call, headers: { Accept: type } }, AbortSignal.timeout(DOWNLOAD_MS_MAX));
  return response.blob().catch(() => Promise.reject(new Error(CUT_OFF)));
}
