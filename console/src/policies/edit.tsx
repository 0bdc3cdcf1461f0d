// The dialogs that set and remove a policy. All end in the review, because the old policy judges the change.
import { diffArrays } from 'diff';
import { useState, type ReactElement } from 'react';
import { EnvironmentBoxes } from '../access/EnvironmentBoxes';
import { subjectOf } from '../access/fields';
import { useAll, useRefusals } from '../api/queries';
import { request, type ApiRequest, type Schemas } from '../api/request';
import { review } from '../review/Review';
import { FIRST_PLAN, planLines, type Plan } from '../rollout/plan';
import { PlanFields } from '../rollout/PlanFields';
import { Button, Checkbox, Field } from '../ui/controls';
import { ask, type FormValues } from '../ui/dialogs';
import { absolute, actorName, listed, localTime, utcTime } from '../ui/format';
import { Notice } from '../ui/states';
import { ExceptionFields, exceptionLines, matchText, type Exception } from './exceptions';
import { NoSpare } from './NoSpare';
import { POLICY, PROTECTION, PROTECTION_TEXT, protectionOf } from './protection';
import { WeeklyFields, weeklyOf, weeklyText } from './weekly';

type Policy = Schemas['Policy'];
type Rules = Schemas['PolicyPut'] & Pick<Policy, 'by_name'>;

/** The users with a role in the project, and those whom the policy names already. */
function ApproverFields({ project, policy }: { project: string; policy?: Policy }): ReactElement {
  const call = request('get', '/projects/{project}/members', { path: { project }, query: { page_size: 1000 } });
  const members = useAll(useRefusals({ project })('project:member:read') ? undefined : call).data ?? [];
  const chosen = policy?.approvers ?? [];
  // The built-in roles below admin cannot approve. A custom role may.
  const able = members.filter(({ email, role }) => email && role !== 'viewer' && role !== 'editor');
  return (
    <>
      <fieldset>
        <legend>Approvers</legend>
        {[...new Set([...chosen, ...able.map(({ subject }) => subject)])].map((id) => {
          const member = members.find(({ subject }) => subject === id);
          const name = member?.name ?? actorName(`user:${id}`, policy?.names ?? {});
          const label = (
            <span>
              {name} <small>{member?.email}</small>
              <input type="hidden" name={`name of ${id}`} value={member?.email ?? name} />
            </span>
          );
          return <Checkbox key={id} name="approvers" value={id} defaultChecked={chosen.includes(id)} label={label} />;
        })}
        <small>If you choose nobody, every user who may approve counts. The author of a request never does.</small>
      </fieldset>
      <Field label="Other approvers" name="others" hint="Addresses or ids of users, separated by commas." />
    </>
  );
}

function FreezeFields({ freezes }: { freezes: Schemas['Freeze'][] }): ReactElement {
  const [rows, setRows] = useState(freezes.map((freeze, id) => ({ id, ...freeze })));
  const add = (): void => setRows([...rows, { id: (rows.at(-1)?.id ?? 0) + 1, from: '', until: '', reason: '' }]);
  return (
    <fieldset className="rules">
      <legend>Freezes</legend>
      {rows.map(({ id, from, until, reason }, at) => (
        <div key={id} className="panel" role="group" aria-label={`Freeze ${at + 1}`}>
          <input type="hidden" name="exact-from" value={from} />
          <input type="hidden" name="exact-until" value={until} />
          <Field label="From" name="from" type="datetime-local" required defaultValue={localTime(from)} />
          <Field label="Until" name="until" type="datetime-local" required defaultValue={localTime(until)} />
          <div className="row">
            <Field label="Reason" name="reason" required maxLength={1000} defaultValue={reason} />
            <Button aria-label={`Remove freeze ${at + 1}`} onClick={() => setRows(rows.filter((row) => row.id !== id))}>
              Remove
            </Button>
          </div>
        </div>
      ))}
      <div className="row">
        <Button icon="plus" onClick={add}>
          Add a freeze
        </Button>
        <small>Only emergency changes pass. In your time zone.</small>
      </div>
    </fieldset>
  );
}

function MinPlanFields({ policy }: { policy?: Policy }): ReactElement {
  const first = policy?.min_plan;
  const [plan, setPlan] = useState(first ?? FIRST_PLAN);
  const [isDemanded, setDemanded] = useState(!!first);
  return (
    <fieldset>
      <legend>Rollouts</legend>
      <Checkbox
        name="min_plan"
        value={JSON.stringify(plan)}
        checked={isDemanded}
        onChange={(event) => setDemanded(event.target.checked)}
        label="Changes to documents need a rollout that is at least this careful"
      />
      {isDemanded && <PlanFields value={plan} onChange={setPlan} />}
      <div>
        <Checkbox name="automatic" defaultChecked={!policy || policy.automatic} label="Automatic" />
        <small>
          A change that needs no approval starts its rollout by itself. Kills, and rollbacks of the last change, skip
          the stages.
        </small>
      </div>
    </fieldset>
  );
}

function freezesOf({ all }: FormValues): Schemas['Freeze'][] {
  // A time that was not edited keeps its seconds: a shorter freeze would loosen the policy.
  const time = (name: string, at: number): string => {
    const exact = all(`exact-${name}`)[at] ?? '';
    const typed = all(name)[at] ?? '';
    return localTime(exact) === typed ? exact : (utcTime(typed) ?? typed);
  };
  return all('reason').map((reason, at) => ({ from: time('from', at), until: time('until', at), reason }));
}

/** The rules of two policies, one per line, as a diff. */
function diffOf(before: Rules | undefined, after: Rules | undefined, nameOf: (id: string) => string): string {
  const lines = (rules?: Rules): string[] =>
    !rules
      ? []
      : [
          `approvals: ${rules.approvals}`,
          ...(rules.approvers?.map((id) => `approver: ${nameOf(id)}`).sort() ?? ['approver: any user who may approve']),
          ...(rules.freezes ?? []).map(
            ({ from, until, reason }) => `freeze: ${absolute(from)} to ${absolute(until)}: ${reason}`,
          ),
          ...(rules.weekly_freezes ?? []).map((freeze) => `weekly freeze: ${weeklyText(freeze)}: ${freeze.reason}`),
          ...(rules.after ?? []).toSorted().map((name) => `after: ${name}`),
          ...(rules.automatic ? ['automatic'] : []),
          ...(rules.by_name ? ['only for what instances read'] : []),
          ...(rules.min_plan ? planLines(rules.min_plan).map((line) => `rollout ${line}`) : []),
          ...exceptionLines(rules.exceptions ?? []),
        ];
  return diffArrays(lines(before), lines(after))
    .flatMap(({ added, removed, value }) =>
      value.map((line) => `${added ? '+' : removed ? '-' : ' '} ${line.replace(/\s+/g, ' ')}`),
    )
    .join('\n');
}

/** `policy` is the one that the environment has for its name. */
export function protect(project: string, environment: string, policy?: Policy): void {
  review({
    title: `Protect ${environment}`,
    submit: `Protect ${environment}`,
    done: `${environment} is protected.`,
    message: `Protect ${environment}`,
    note: <Notice>{PROTECTION_TEXT}</Notice>,
    diff: diffOf(policy, PROTECTION, String),
    call: () => protectionOf(project, environment),
  });
}

export function askForPolicy(project: string, environment: string, policy?: Policy): void {
  const title = policy ? `Change the policy of ${environment}` : `Write a policy for ${environment}`;
  ask({
    title,
    submit: 'Review',
    content: (
      <>
        <Field
          label="Approvals"
          name="approvals"
          type="number"
          min={0}
          max={10}
          required
          defaultValue={policy?.approvals ?? 1}
          hint="How many users must approve a change. With 0, only rollouts and freezes apply."
        />
        <ApproverFields project={project} policy={policy} />
        <MinPlanFields policy={policy} />
        <EnvironmentBoxes
          project={project}
          legend="Only after these environments"
          name="after"
          chosen={policy?.after}
          except={environment}
          hint={`They finish the stages of a change before ${environment} gets it, if the change reaches them too. Production always follows the other environments.`}
        />
        <ExceptionFields exceptions={policy?.exceptions ?? []} />
        <FreezeFields freezes={policy?.freezes ?? []} />
        <WeeklyFields freezes={policy?.weekly_freezes ?? []} />
      </>
    ),
    action: async (values) => {
      const typed = listed(values.text('others')) ?? [];
      const others = await Promise.all(typed.map((one) => subjectOf(one, project)));
      const approvers = [...new Set([...values.all('approvers'), ...others])];
      const body = {
        approvals: Number(values.text('approvals')),
        approvers: approvers.length > 0 ? approvers : undefined,
        freezes: freezesOf(values),
        weekly_freezes: weeklyOf(values),
        min_plan: values.text('min_plan') ? (JSON.parse(values.text('min_plan')) as Plan) : undefined,
        // Without these fields, the server would keep what was removed in the form.
        automatic: values.text('automatic') !== '',
        after: values.all('after'),
        exceptions: values.all('exceptions').map((text) => JSON.parse(text) as Exception),
      };
      // The review would show these refusals too, but the form would be gone.
      if (body.approvers && approvers.length < body.approvals)
        throw new Error(`Choose at least ${body.approvals} approvers, or none.`);
      if (!body.exceptions.every(matchText)) throw new Error('Give each exception keys, prefixes or a schema.');
      const headers = { 'If-Match': `"${policy?.version ?? 0}"` };
      const put = (approvals: number): ApiRequest =>
        request('put', POLICY, { path: { project, environment }, headers, body: { ...body, approvals } });
      review({
        title,
        submit: 'Save the policy',
        done: `The policy of ${environment} is saved.`,
        message: policy ? undefined : `Protect ${environment}`,
        diff: diffOf(policy, body, (id) => values.text(`name of ${id}`) || (typed[others.indexOf(id)] ?? id)),
        describe: (result) => ({
          note: body.approvals > 0 && !result.lacks_approvers && (
            <NoSpare
              approvals={body.approvals}
              stricter={body.approvals === approvers.length ? undefined : put(body.approvals + 1)}
            />
          ),
        }),
        call: () => put(body.approvals),
      });
    },
  });
}

export function removePolicy(project: string, policy: Policy): void {
  const { environment, version, names } = policy;
  review({
    title: `Remove the policy of ${environment}`,
    submit: 'Remove the policy',
    done: `${environment} has no policy any more.`,
    diff: diffOf(policy, undefined, (id) => actorName(`user:${id}`, names)),
    call: () => request('delete', POLICY, { path: { project, environment }, headers: { 'If-Match': `"${version}"` } }),
  });
}
