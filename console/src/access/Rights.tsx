// Who may do what, with the grant behind each answer. The question is in the URL.
import { useMutation } from '@tanstack/react-query';
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { useEnvironments, useRead } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { useQueryString } from '../shell/links';
import { Badge, Button, Field, Select } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { counted } from '../ui/format';
import { Section, Table } from '../ui/layout';
import { Empty, Failure, Loaded, Notice } from '../ui/states';
import { scopeText, subjectOf } from './fields';
import { PermissionText } from './PermissionFields';
import { describe, inOrder } from './permissions';

const KINDS: Record<string, string> = { api_key: 'API key', join_token: 'join token', trust_rule: 'trust rule' };
/** A longer list of permissions starts folded. */
const UNFOLDED_MAX = 3;

/** A filter that shows the value of the URL, also before its choices are read. */
function Choice({
  label,
  name,
  all,
  words,
}: {
  label: string;
  name: string;
  all: string[];
  words?: (value: string) => string;
}): ReactElement {
  const chosen = useQueryString().get(name);
  const options = [...new Set([...all, chosen])]
    .filter(Boolean)
    .map((value): [string, string] => [value, words?.(value) ?? value]);
  return <Select label={label} name={name} defaultValue={chosen} options={[['', 'Any'], ...options]} />;
}

function PlaceFields({ project }: { project: string }): ReactElement {
  return (
    <>
      <Choice label="Environment" name="env" all={useEnvironments(project).map(({ name }) => name)} />
      <Field label="Config key" name="key" placeholder="Any" defaultValue={useQueryString().get('key')} />
    </>
  );
}

function Question({ project }: { project?: string }): ReactElement {
  const { get, set } = useQueryString();
  const actions = useRead(request('get', '/auth/actions', { query: { project } })).data?.body.items ?? [];
  const asking = useMutation({
    mutationFn: async (typed: FormData) => {
      const values = Object.fromEntries([...typed].map(([name, value]) => [name, String(value).trim()]));
      if (values.principal?.includes('@')) values.principal = `user:${await subjectOf(values.principal, project)}`;
      set(values);
    },
  });
  return (
    <>
      <form
        className="filters"
        onSubmit={(event) => {
          event.preventDefault();
          asking.mutate(new FormData(event.currentTarget));
        }}
      >
        <Choice
          label="Permission"
          name="permission"
          all={inOrder(actions.map(({ permission }) => permission))}
          words={(name) => describe(name)[1]}
        />
        {project && <PlaceFields project={project} />}
        <Field
          label="Principal"
          name="principal"
          size={28}
          placeholder="Address, user:ID or api-key:ID"
          defaultValue={get('principal')}
        />
        <Button type="submit">Filter</Button>
      </form>
      {asking.error && <Failure error={asking.error} />}
    </>
  );
}

function Permissions({ permissions, through_bases }: Schemas['AccessGrant']): ReactElement {
  const list = (
    <ul>
      {permissions.map((name) => (
        <li key={name}>
          <PermissionText name={name} />
        </li>
      ))}
      {through_bases.map(({ permission, environment, base }, at) => (
        <li key={at}>
          <PermissionText name={permission} /> in {environment},{' '}
          {base === environment ? 'as a base' : `through the base ${base}`}
        </li>
      ))}
    </ul>
  );
  if (permissions.length + through_bases.length <= UNFOLDED_MAX) return list;
  return (
    <details>
      <summary>
        {counted(permissions.length, 'permission')}
        {through_bases.length > 0 && `, and ${through_bases.length} through bases`}
      </summary>
      {list}
    </details>
  );
}

function Report({ items, withheld, includes_users }: Schemas['AccessReport']): ReactElement {
  const { link } = useQueryString();
  return (
    <>
      {!includes_users && <Notice tone="warn">Users are missing, because this node has no identity database.</Notice>}
      {withheld.map(({ source, principals, needs }, at) => (
        <Notice key={at} tone="warn">
          Not shown: {counted(principals, 'principal')} with access through {source}. Seeing them needs {needs}.
        </Notice>
      ))}
      <Table
        label="Grants"
        items={items}
        empty={<Empty title="No grant that you may see matches">Remove a filter to see more.</Empty>}
        columns={{
          Who: ({ principal, name }) => (
            <Link href={link({ principal, permission: '', env: '', key: '' })} title="All rights of this principal">
              {name ?? principal}
            </Link>
          ),
          Grant: ({ kind, role, group, organisation }) => (
            <>
              <Badge>{role ?? KINDS[kind] ?? kind}</Badge>
              {group && <small>through the group {group}</small>}
              {organisation && <small>in the organisation {organisation}</small>}
            </>
          ),
          Project: ({ project }) => project ?? 'All projects',
          Scope: scopeText,
          Permissions: (grant) => <Permissions {...grant} />,
        }}
      />
    </>
  );
}

export function Rights({ project }: { project?: string }): ReactElement {
  const { get } = useQueryString();
  const call = request('get', '/access', {
    query: {
      project,
      environment: get('env'),
      key: get('key'),
      permission: get('permission'),
      principal: get('principal'),
    },
  });
  const summary = project
    ? 'Every grant that reaches this project. A policy, a suspension or a list of networks may still refuse a request.'
    : 'The grants on the platform. Name a principal to see its grants in all projects too.';
  return (
    <Section title="Who may do what" summary={summary} actions={<CopyAs call={call} />}>
      <Question key={call.url} project={project} />
      <Loaded query={useRead(call)}>{({ body }) => <Report {...body} />}</Loaded>
    </Section>
  );
}
