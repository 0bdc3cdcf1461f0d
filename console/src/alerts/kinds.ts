// For each kind of alert: its title, the page of its cause, and what to do there.
import type { Schemas } from '../api/request';
import { changeHref, fleetHref, href } from '../shell/links';
import { absolute } from '../ui/format';

export const ALERTS = '/projects/{project}/alerts';

export interface Lead {
  title: string;
  /** The path of the page that shows the cause. */
  cause: string;
  /** What to do on that page. */
  step: string;
  /** Whether its change request may be undone, retried or edited. */
  hasSequel?: boolean;
}

/** The environment in which instances reject a config, if the alert is about that and is not resolved. */
export function rejectingIn({ kind, state, environment }: Schemas['Alert']): string | undefined {
  return kind === 'instances_rejecting' && state !== 'resolved' ? environment : undefined;
}

/** The message of an alert, with its times in the zone of the browser. */
export function messageOf({ message = '' }: { message?: string }): string {
  const times = /\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g;
  return message.replace(times, (time) => (isNaN(Date.parse(time)) ? time : absolute(time)));
}

/** Nothing for a kind of a later release. */
export function leadOf(project: string, alert: Schemas['Alert']): Lead | undefined {
  const { kind, environment: env, webhook, change_request: id, count } = alert;
  const lead = (title: string, cause: string, step: string): Lead => ({ title, cause, step });
  const page = (name: string, values = {}): string => href(`/projects/${project}/${name}`, values);
  const fleet = (state?: string): string => fleetHref(project, { env, state });
  const change = id ? changeHref(project, id) : page('changes', { env, state: 'all' });
  const ended = (title: string): Lead => ({ ...lead(title, change, 'Open the request'), hasSequel: true });
  const emergency = count > 1 ? `${count} emergency changes` : 'Emergency change';
  const isOfRoute = alert.harm?.symptoms.includes('failed_route');
  const harm = isOfRoute ? 'A route broke after a change' : 'A service is worse after a change';
  const leads: Record<string, Lead> = {
    emergency_change: lead(emergency, page('activity', { env }), 'Check or undo'),
    webhook_disabled: lead(`Webhook ${webhook} is disabled`, page('webhooks', { id: webhook }), 'Repair the webhook'),
    rollout_aborted: ended(id ? `The rollout of #${id} was aborted` : 'A rollout was aborted'),
    change_undone: ended('A change was undone'),
    undo_failed: ended('A failing change could not be undone'),
    schedule_missed: ended('A scheduled change cannot be applied'),
    harm_after_change: id ? lead(harm, change, 'Open the request') : lead(harm, fleet(), 'Show the instances'),
    shared_failure: lead('Instances do worse since a rollout began', change, 'Open the rollout'),
    untested_guard: lead('The readers of a change have no work any more', change, 'Open the rollout'),
    guard_crash: lead('An instance has crashed during a guard', change, 'Open the rollout'),
    rollout_paused: lead('A rollout has been paused for a day', change, 'Resume or abort'),
    contract_suspended: lead('A contract is suspended', page('activity', { env }), 'Find and undo the change'),
    join_token_reused: lead('A join token was used again', page('access', { tab: 'enrolment' }), 'Check the token'),
    instances_rejecting: lead('Instances reject a config', fleet('rejected'), 'Show the instances'),
    instances_lost: lead('Instances are lost', fleet('lost'), 'Check or forget them'),
    instances_behind: lead('Instances are behind', fleet('behind'), 'Show the instances'),
    instances_restarting: lead('Instances keep restarting', fleet(), 'Show the instances'),
    quota_nearly_used: lead('A quota is nearly used', page('access', { tab: 'quotas' }), 'Show the quotas'),
    api_key_expiring: lead('An API key in use expires soon', page('access', { tab: 'api-keys' }), 'Rotate the key'),
    audit_stopped: lead('Changes do not reach the audit', page('audit'), 'Show the audit'),
    secrets_overdue: lead('Secret values are overdue', page('policies'), 'Show the secrets'),
  };
  return leads[kind];
}
