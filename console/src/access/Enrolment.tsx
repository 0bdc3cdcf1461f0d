// How hosts, pods and jobs get access without an API key: join tokens, trust rules, and the enrolled instances.
import type { ReactElement } from 'react';
import { POLL_MS, usePaged, useRefusals, type Permission } from '../api/queries';
import { RawJson, request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { compact, parse } from '../json/text';
import { DURATION, LABELS, labelsOf, labelsText, secondsOf } from '../rollout/plan';
import { NameField } from '../start/NameField';
import { checkLabels } from '../start/names';
import { Badge, Button, Checkbox, Field, TextArea, When } from '../ui/controls';
import { ask, type FormValues } from '../ui/dialogs';
import { PagedTable, Section } from '../ui/layout';
import { Empty, Notice } from '../ui/states';
import { Confirmed } from './confirm';
import { NetworksField, networksOf, scopeText } from './fields';
import { PermissionFields, PermissionList, somePermissionsOf } from './PermissionFields';
import { FOR_SERVICES, KEY_PERMISSIONS } from './permissions';
import { ScopeFields, scopeOf } from './ScopeFields';
import { showOnce } from './ShownOnce';

const TOKENS = '/projects/{project}/join-tokens';
const RULES = '/projects/{project}/trust-rules';
const ENROLLED = '/projects/{project}/enrolled-instances';
const FOR_HOSTS: Permission[] = [...FOR_SERVICES, 'config:secret:read', 'config:schema:read', 'config:contract:write'];

function AccessFields({ project, offered }: { project: string; offered: Permission[] }): ReactElement {
  return (
    <>
      <Field
        label="Labels"
        name="labels"
        pattern={LABELS}
        title="Such as zone=a, tier=web"
        hint="Such as zone=a, tier=web. Its instances cannot claim others."
      />
      <PermissionFields all={offered} chosen={FOR_SERVICES} />
      <ScopeFields project={project} isCredential />
      <NetworksField />
    </>
  );
}

function accessOf(
  values: FormValues,
): Pick<Schemas['NewTrustRule'], 'name' | 'labels' | 'permissions' | 'networks' | 'environments' | 'key_prefixes'> {
  const { text } = values;
  const labels = labelsOf(text('labels'));
  checkLabels(labels);
  return {
    name: text('name'),
    labels,
    permissions: somePermissionsOf(values),
    networks: networksOf(values),
    ...scopeOf(values),
  };
}

function Access(access: Schemas['EntryAccess']): ReactElement {
  return (
    <>
      {scopeText(access)} <code>{labelsText(access.labels)}</code>
      <PermissionList names={access.permissions} />
      {access.access_ends_at && (
        <small>
          End of access: <When at={access.access_ends_at} />
        </small>
      )}
    </>
  );
}

function createToken(project: string): void {
  ask({
    title: 'New join token',
    submit: 'Create join token',
    content: (
      <>
        <Field label="Name" name="name" required maxLength={100} hint="The hosts that use it." />
        <div className="filters">
          <Field
            label="Instances that can enrol"
            name="uses"
            type="number"
            required
            min={1}
            max={20_000}
            defaultValue={1}
          />
          <Field
            label="Valid for"
            name="valid"
            required
            pattern={DURATION}
            title="Such as 30m, 1h or 7d"
            defaultValue="1h"
          />
        </div>
        <AccessFields project={project} offered={FOR_HOSTS} />
      </>
    ),
    action: async (values) => {
      const expires_at = new Date(Date.now() + 1000 * secondsOf(values.text('valid'))).toISOString();
      const body = { ...accessOf(values), uses: Number(values.text('uses')), expires_at };
      const { name, token } = (await send(request('post', TOKENS, { path: { project }, body }))).body;
      showOnce({
        title: `The join token for ${name}`,
        label: 'Join token',
        text: token,
        below: (
          <p className="muted">
            Put it in a file on the host, and name that in the agent's <code>enrolment.join_token_file</code>.
          </p>
        ),
      });
    },
  });
}

function deleteToken(project: string, { id, name, enrolled }: Schemas['JoinToken']): void {
  ask({
    title: `Delete ${name}?`,
    submit: 'Delete',
    tone: 'danger',
    done: 'The join token is deleted.',
    content: (
      <>
        <p>No further instance can enrol with it.</p>
        {enrolled > 0 && (
          <Checkbox name="deregister" label="Also deregister its instances. They are refused at once." />
        )}
      </>
    ),
    action: ({ text }) => {
      const query = { deregister: text('deregister') !== '' };
      return send(request('delete', `${TOKENS}/{join_token}`, { path: { project, join_token: id }, query }));
    },
  });
}

function claimsOf(text: string): Record<string, string> {
  const lines = text.split('\n').filter((line) => line.trim());
  const pairs = lines.map((line): [string, string] => {
    const [name = '', ...value] = line.split('=');
    if (value.length === 0) throw new Error(`The claim "${line.trim()}" needs the form name=value.`);
    return [name.trim(), value.join('=').trim()];
  });
  if (new Map(pairs).size < pairs.length) throw new Error('A claim can have only one value. Make a rule for each.');
  return Object.fromEntries(pairs);
}

function createRule(project: string): void {
  ask({
    title: 'New trust rule',
    submit: 'Create trust rule',
    done: 'The trust rule is saved.',
    content: (
      <>
        <NameField hint="A pod or job names it in its exchange." />
        <Field label="Issuer" name="issuer" required maxLength={500} hint="The claim iss of the tokens." />
        <Field label="Audience" name="audience" required maxLength={500} defaultValue="guardian" />
        <TextArea
          label="Claims"
          name="claims"
          required
          rows={2}
          placeholder="sub=system:serviceaccount:shop:*"
          hint="One name=value per line. A value that ends in * is a prefix."
        />
        <Checkbox name="open" label="Create the rule even if the jobs of other owners can satisfy it" />
        <TextArea
          label="Public keys"
          name="keys"
          rows={2}
          hint="A JWK set. Empty if the nodes can fetch the keys from the issuer."
        />
        <AccessFields project={project} offered={KEY_PERMISSIONS} />
      </>
    ),
    action: async (values) => {
      const { text } = values;
      const keys = values.text('keys').trim();
      const fault = keys && parse(keys).fault;
      if (fault) throw new Error(`The public keys are not JSON. ${fault.message}`);
      const body = {
        ...accessOf(values),
        issuer: text('issuer').trim(),
        audience: text('audience').trim(),
        claims: claimsOf(text('claims')),
        any_owner: !!text('open'),
        keys: keys ? (new RawJson(compact(keys)) as never) : undefined,
      };
      await send(request('post', RULES, { path: { project }, body }));
    },
  });
}

function JoinTokens({ project }: { project: string }): ReactElement {
  const refusal = useRefusals({ project })('project:enrolment:write', 'change');
  return (
    <Section
      title="Join tokens"
      summary="A host spends one on its own key pair, and needs no other secret."
      actions={
        <Button tone="primary" icon="plus" refusal={refusal} onClick={() => createToken(project)}>
          New join token
        </Button>
      }
    >
      <PagedTable
        label="Join tokens"
        list={usePaged(request('get', TOKENS, { path: { project } }), { pollMs: POLL_MS })}
        empty={
          <Empty title="This project has no join tokens">Create one for each group of hosts, with their labels.</Empty>
        }
        columns={{
          Name: ({ name }) => name,
          Access: (token) => <Access {...token} />,
          Used: ({ used, uses, enrolled }) => (
            <>
              {used} of {uses}
              <small>{enrolled} enrolled</small>
            </>
          ),
          Expires: ({ expires_at }) =>
            new Date(expires_at) < new Date() ? <Badge>expired</Badge> : <When at={expires_at} />,
          Actions: (token) => (
            <Button tone="danger" aria-label={`Delete ${token.name}`} onClick={() => deleteToken(project, token)}>
              Delete
            </Button>
          ),
        }}
      />
    </Section>
  );
}

function TrustRules({ project }: { project: string }): ReactElement {
  const refusal = useRefusals({ project })('project:enrolment:write', 'change');
  return (
    <Section
      title="Trust rules"
      summary="A pod or a CI job exchanges the token that it already has for a short-lived one."
      actions={
        <Button icon="plus" refusal={refusal} onClick={() => createRule(project)}>
          New trust rule
        </Button>
      }
    >
      <PagedTable
        label="Trust rules"
        list={usePaged(request('get', RULES, { path: { project } }))}
        empty={
          <Empty title="This project has no trust rules">
            A rule names an issuer, and the claims that its tokens must have.
          </Empty>
        }
        columns={{
          Name: ({ name }) => <code>{name}</code>,
          Trusts: ({ issuer, audience, claims, warning }) => (
            <>
              {issuer}
              <small>
                <code>{`aud=${audience}, ${labelsText(claims)}`}</code>
              </small>
              {warning && <Notice tone="warn">Warning: {warning}.</Notice>}
            </>
          ),
          Access: (rule) => <Access {...rule} />,
          Actions: ({ name }) => (
            <Confirmed
              verb="Delete"
              what={`the rule ${name}`}
              consequence="Every pod and job that uses this rule is refused at once."
              call={request('delete', `${RULES}/{trust_rule}`, { path: { project, trust_rule: name } })}
            />
          ),
        }}
      />
    </Section>
  );
}

function Enrolled({ project }: { project: string }): ReactElement {
  return (
    <Section title="Enrolled instances">
      <PagedTable
        label="Enrolled instances"
        list={usePaged(request('get', ENROLLED, { path: { project } }), { pollMs: POLL_MS })}
        empty={<Empty title="No instance is enrolled">A host appears here once it has used a join token.</Empty>}
        columns={{
          Instance: ({ id }) => <code>{id}</code>,
          Access: (instance) => <Access {...instance} />,
          Enrolled: ({ enrolled_at }) => <When at={enrolled_at} />,
          Actions: ({ id }) => (
            <Confirmed
              verb="Deregister"
              what={id}
              consequence="Its tokens and certificates are refused at once. To return, it needs a new join token."
              call={request('delete', `${ENROLLED}/{instance}`, { path: { project, instance: id } })}
            />
          ),
        }}
      />
    </Section>
  );
}

export function Enrolment({ project }: { project: string }): ReactElement {
  return (
    <>
      <JoinTokens project={project} />
      <TrustRules project={project} />
      <Enrolled project={project} />
    </>
  );
}
