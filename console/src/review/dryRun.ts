// The dry run of a change, and whether the change has to be proposed.
import { withQuery, type ApiRequest, type Schemas } from '../api/request';
import { send } from '../api/session';
import { hasCode } from '../api/transport';

export type DryRun = Partial<
  Omit<Schemas['UpdatedSchemaResult'], 'warnings'> & {
    /** Those of a policy are sentences. */
    warnings: ({ pointer: string; message: string } | string)[];
    lacks_approvers: boolean;
    unchanged: boolean;
    impact: Schemas['Impact'];
    secrets: string[];
    secrets_left_out: Schemas['SecretPlace'][];
  }
>;

export interface Verdict {
  result: DryRun;
  revision: number;
  /** Whether the caller may only propose the change. */
  isProposal: boolean;
}

/** How a change gets past what refuses it: the consumers whose contracts it waives, or an emergency. */
export interface Bypass {
  waive: string[];
  isEmergency?: boolean;
  /** What a rollback does with newer secrets. */
  secrets?: 'keep' | 'restore';
}

/**
 * A change that the caller may not make is tried again as a proposal. Any other is tried behind the queue of its keys,
 * unless it is an emergency change.
 */
export async function dryRun(call: ApiRequest, isProposal = false): Promise<Verdict> {
  const isEmergency = new URLSearchParams(call.url.split('?')[1]).has('emergency');
  const route = isProposal ? { propose: true } : isEmergency ? {} : { apply: 'when_ready' };
  try {
    const { body, revision } = await send(withQuery(call, { dry_run: true, ...route }));
    return { result: body as DryRun, revision, isProposal };
  } catch (error) {
    if (isProposal || !hasCode(error, 'forbidden')) throw error;
    return dryRun(call, true).catch((next: unknown) => Promise.reject(hasCode(next, 'forbidden') ? error : next));
  }
}

/** Whether an automatic policy demands stages, and nothing else: saving then starts a rollout. */
export function startsByItself({ result: { impact }, isProposal }: Verdict): boolean {
  return (
    !isProposal && !!impact?.automatic && impact.approvals_needed === 0 && !impact.policies.some(({ freeze }) => freeze)
  );
}

/** Whether the change writes configs and nothing else, so that it can be temporary. */
export function writesOnlyConfigs({ effects = [] }: DryRun): boolean {
  const written = effects.filter(({ kind, action }) => kind !== 'change_request' && action !== 'unchanged');
  return written.length > 0 && written.every(({ kind }) => kind === 'config');
}

/** Whether the user has to ask for a change request. */
export const waitsAsRequest = (verdict: Verdict): boolean => mustPropose(verdict) && !startsByItself(verdict);

export function mustPropose({ result: { impact }, isProposal }: Verdict): boolean {
  return (
    isProposal ||
    (!!impact && (impact.approvals_needed > 0 || impact.policies.some(({ freeze, min_plan }) => freeze ?? min_plan)))
  );
}
