// The guards of values that are read only at the start: which requests wait for a restart, and of which services.
import { request, type ApiRequest, type Schemas } from '../api/request';
import { CHANGES, type ChangeRequest } from './change';

type Service = Schemas['AwaitedService'];

/** A guard may wait for a week, so nobody follows it closely. */
export const WAITING_POLL_MS = 10_000;

/** More services than this are counted. */
const NAMED_MAX = 3;

export function awaitingRestart(project: string, environment?: string): ApiRequest<Schemas['ChangeRequestList']> {
  return request('get', CHANGES, { path: { project }, query: { state: 'awaiting_restart', environment } });
}

export const serviceName = ({ service }: Service): string => service ?? 'the instances without a service label';

/** Such as "web in prod and jobs in prod". The server leaves out the environments that the user may not read. */
export function servicesText(services: Service[] = []): string {
  const names = services.slice(0, NAMED_MAX).map((one) => `${serviceName(one)} in ${one.environment}`);
  if (services.length > NAMED_MAX) names.push(`${services.length - NAMED_MAX} more`);
  return new Intl.ListFormat('en').format(names) || 'its readers';
}

/** Whether the guard waits for this service. */
export function awaits({ guard }: ChangeRequest, { environment, service }: Service): boolean {
  return !!guard?.awaited?.some((one) => one.environment === environment && one.service === service);
}
