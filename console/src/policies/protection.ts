// The policy of a protected environment, as `guardian env protect` stores it.
import { request, type ApiRequest, type Schemas } from '../api/request';

export const POLICY = '/projects/{project}/environments/{environment}/policy';

export const PROTECTION: Schemas['PolicyPut'] = {
  approvals: 0,
  automatic: true,
  min_plan: {
    stages: [5, 100].map((percent) => ({ percent, bake_seconds: 60 })),
    guard_seconds: 300,
    untested: 'allow',
  },
};

export const PROTECTION_TEXT =
  'Each change then reaches 5% of the instances first, and is undone if it harms them. It needs no approval.';

/** The server refuses this request if the environment has a policy already, other than the one for its name. */
export function protectionOf(project: string, environment: string): ApiRequest {
  return request('put', POLICY, { path: { project, environment }, headers: { 'If-Match': '"0"' }, body: PROTECTION });
}
