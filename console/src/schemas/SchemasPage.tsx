// The schemas of a project, and one schema with its versions and its configs.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { useEnvironments, usePaged, useRead, useReviewRefusals } from '../api/queries';
import { request, type Schemas } from '../api/request';
import { pretty } from '../json/text';
import { review } from '../review/Review';
import { configHref, href, useQueryString } from '../shell/links';
import { checkedPrefix } from '../transfer/keys';
import { Badge, Button, Copyable, EnvironmentBadge, Field, Select, When } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { ask } from '../ui/dialogs';
import { author } from '../ui/format';
import { PageHead, PagedList, PagedTable, Tabs } from '../ui/layout';
import { Empty, Failures, Loaded, Notice } from '../ui/states';
import { BUILT_IN_REFUSAL, BUILT_IN_SCHEMAS, FLAG_SCHEMA, SEGMENT_SCHEMA, isBuiltIn } from './builtIn';
import { DeleteSchema } from './DeleteSchema';
import { Unbind } from './Unbind';
import '../config/config.css';

const SCHEMA = '/projects/{project}/schemas/{schema}';

interface Props {
  path: { project: string; schema: string };
}

function Text({ path }: Props): ReactElement {
  const version = Number(useQueryString().get('version'));
  const read = useRead(
    version
      ? request('get', `${SCHEMA}/versions/{version}`, { path: { ...path, version } })
      : request('get', SCHEMA, { path }),
  );
  return (
    <Loaded query={read}>
      {(reply) => (
        <div className="documents">
          <Copyable
            label={isBuiltIn(reply.body) ? 'Built-in schema' : `Version ${reply.body.version}`}
            text={pretty(reply.raw('schema') ?? '')}
          />
        </div>
      )}
    </Loaded>
  );
}

function Versions({ path }: Props): ReactElement {
  const { link } = useQueryString();
  return (
    <PagedTable
      label="Versions"
      list={usePaged(request('get', `${SCHEMA}/versions`, { path }))}
      columns={{
        Version: ({ version }) => <Link href={link({ tab: '', version })}>Version {version}</Link>,
        Author: (item) => author(item),
        Created: (item) => <When at={item.created_at} />,
      }}
    />
  );
}

function Bound({ path }: Props): ReactElement {
  const list = usePaged(request('get', `${SCHEMA}/configs`, { path }));
  const environments = [...new Set(list.items.map(({ environment }) => environment))];
  return (
    <>
      <PagedTable
        label="Bound configs"
        list={list}
        empty={
          <Empty title="No config is bound to this schema">Bind configs, and every change to them is checked.</Empty>
        }
        columns={{
          Key: ({ environment, key }) => (
            <Link href={configHref({ project: path.project, environment, key })}>
              <code>{key}</code>
            </Link>
          ),
          Environment: (item) => <EnvironmentBadge name={item.environment} />,
          Follows: (item) => (item.pinned_version ? `Version ${item.pinned_version}` : 'The newest version'),
        }}
      />
      {environments.length > 0 && (
        <div>
          <Unbind {...path} environments={environments} />
        </div>
      )}
    </>
  );
}

function Failing({ path }: Props): ReactElement {
  const list = usePaged(request('get', `${SCHEMA}/failures`, { path }));
  const hidden = list.query.data?.pages.some((page) => page.hidden > 0);
  const empty = (
    <Empty
      title={hidden ? 'Some documents fail that you may not read' : 'Every bound document satisfies the newest version'}
    />
  );
  return (
    <PagedList list={list} empty={empty}>
      {(failures) => <Failures failures={failures} />}
    </PagedList>
  );
}

function bind({ project, schema }: Props['path'], environments: Schemas['Environment'][]): void {
  ask({
    title: `Bind configs to ${schema}`,
    submit: 'Review',
    content: (
      <>
        <Select label="Environment" name="environment" options={environments.map(({ name }) => name)} />
        <Field
          label="Key prefix"
          name="prefix"
          hint="Empty for all configs. Flags and segments are skipped. Environments that inherit a config inherit its schema too."
        />
      </>
    ),
    action: async ({ text }) => {
      const path = { project, environment: text('environment') };
      const body = { prefixes: [checkedPrefix(text('prefix'))], schema: { name: schema } };
      const call = request('post', '/projects/{project}/environments/{environment}/bindings', { path, body });
      review({
        title: `Bind configs to ${schema}`,
        submit: 'Bind',
        done: 'The configs are bound.',
        message: `Bind to ${schema}`,
        purpose: `It gets the schema ${schema}.`,
        note: (
          <Notice>
            The schema {schema} checks these configs afterwards, and any config that inherits its schema from them.
          </Notice>
        ),
        call: () => call,
      });
    },
  });
}

function Schema({ path }: Props): ReactElement {
  const { project, schema } = path;
  const refusals = useReviewRefusals({ project });
  const environments = useEnvironments(project);
  const isFixed = isBuiltIn(
    useRead(BUILT_IN_SCHEMAS.some(({ name }) => name === schema) ? request('get', SCHEMA, { path }) : undefined).data
      ?.body,
  );
  return (
    <>
      <PageHead title={schema} isCode beside={<Badge>{isFixed ? 'built-in schema' : 'schema'}</Badge>}>
        <CopyAs call={request('get', SCHEMA, { path })} command={['schema', 'get', schema, '-p', project]} />
        <DeleteSchema {...path} />
        <Button refusal={refusals('config:document:write')} onClick={() => bind(path, environments)}>
          Bind configs
        </Button>
        <Button
          tone="primary"
          refusal={isFixed ? BUILT_IN_REFUSAL : refusals('config:schema:write')}
          to={href(`/projects/${project}/schemas/edit`, { name: schema })}
        >
          New version
        </Button>
      </PageHead>
      <Tabs
        tabs={{
          Schema: <Text path={path} />,
          ...(!isFixed && { Versions: <Versions path={path} /> }),
          'Bound configs': <Bound path={path} />,
          'Failing documents': <Failing path={path} />,
        }}
      />
    </>
  );
}

function List({ project }: { project: string }): ReactElement {
  const { link } = useQueryString();
  return (
    <>
      <PageHead
        title="Schemas"
        summary="A document that breaks its schema is refused, in every environment that would get it."
      >
        <Button
          tone="primary"
          icon="plus"
          refusal={useReviewRefusals({ project })('config:schema:write')}
          to={`/projects/${project}/schemas/edit`}
        >
          New schema
        </Button>
      </PageHead>
      <PagedTable
        label="Schemas"
        list={usePaged(request('get', '/projects/{project}/schemas', { path: { project } }))}
        empty={
          <Empty title="This project has no schemas yet">
            Choose New schema. It can start from the documents that you have.
          </Empty>
        }
        columns={{
          Name: ({ name }) => (
            <Link href={link({ name })}>
              <code>{name}</code>
            </Link>
          ),
          Version: (item) => item.version,
          'Bound configs': (item) => item.bound_documents,
          Mode: (item) => <Badge tone={item.mode === 'strict' ? undefined : 'warn'}>{item.mode}</Badge>,
          Changed: (item) => <When at={item.created_at} />,
        }}
      />
      <p className="muted">
        Feature flags have the built-in schema <Link href={link({ name: FLAG_SCHEMA.name })}>{FLAG_SCHEMA.name}</Link>,
        and segments have <Link href={link({ name: SEGMENT_SCHEMA.name })}>{SEGMENT_SCHEMA.name}</Link>.
      </p>
    </>
  );
}

export default function SchemasPage({ project }: { project: string }): ReactElement {
  const schema = useQueryString().get('name');
  return schema ? <Schema path={{ project, schema }} /> : <List project={project} />;
}
