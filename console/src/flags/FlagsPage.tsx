// The feature flags of an environment, and one flag with its variants, its targeting and an evaluation.
import { useState, type ReactElement, type ReactNode } from 'react';
import { Link, useLocation } from 'wouter';
import { useEnvironmentList, useEnvironments, useRead, useReviewRefusals, useWriteRefusal } from '../api/queries';
import { request, type ConfigPlace, type Schemas } from '../api/request';
import { hasCode } from '../api/transport';
import { OpenRequests } from '../changes/OpenRequests';
import { useSource } from '../config/source';
import { sealedValues } from '../json/secret';
import { FLAG_SCHEMA, isBuiltIn } from '../schemas/builtIn';
import { configHref, editorHref, flagHref, href, useQueryString } from '../shell/links';
import { Badge, Button, EnvironmentBadge, Field, Select, When } from '../ui/controls';
import { tell } from '../ui/dialogs';
import { isProduction } from '../ui/format';
import { Facts, PageHead, Section, Table } from '../ui/layout';
import { Empty, Loaded, Notice } from '../ui/states';
import { useDebounced } from '../ui/useDebounced';
import { Switch, askForFlag } from './changes';
import { Connect } from './Connect';
import { defaultOf, definitionOf } from './definition';
import { Evaluation } from './Evaluation';
import { FlagForm } from './FlagForm';
import { useFlags } from './listing';
import '../config/config.css';
import './flags.css';

const PAGE_SIZE = 50;

type Place = Omit<ConfigPlace, 'key'>;

function Serves({ document }: { document: string }): ReactNode {
  if (sealedValues(document).size > 0) return 'Has secrets';
  const definition = definitionOf(document);
  const { variants, targeting } = definition;
  if (targeting === 'percentages') {
    const shares = variants.filter(({ percent }) => percent !== '0');
    return <code>{shares.map(({ name, percent }) => `${percent}% ${name}`).join(', ')}</code>;
  }
  return (
    <>
      {targeting === 'rule' && 'By a rule, or else '}
      {defaultOf(definition) ? <code>{defaultOf(definition)}</code> : 'the default in the code'}
    </>
  );
}

function Origin({ meta: { inherited, layers = [] } }: { meta: Schemas['ConfigMeta'] }): ReactElement {
  if (inherited) return <Badge>inherited{layers[0] && ` from ${layers[0].environment}`}</Badge>;
  return <Badge tone="accent">own{layers[1] && `, over ${layers[1].environment}`}</Badge>;
}

function Rows({ place, prefix, refusal }: { place: Place; prefix: string; refusal?: string }): ReactElement {
  const [count, setCount] = useState(PAGE_SIZE);
  const list = useFlags({ ...place, prefix }, count);
  const empty = prefix ? (
    <Empty title="No flag has this prefix" />
  ) : (
    <>
      <Empty title={`${place.environment} has no flags yet`}>
        Choose New flag. A flag is a config, so it has layers, a history and approvals.
      </Empty>
      <Section title="Connect an application">
        <Connect {...place} />
      </Section>
    </>
  );
  return (
    <Loaded query={list}>
      {({ flags, hasMore }) => (
        <>
          <Table
            label="Flags"
            items={flags}
            empty={empty}
            columns={{
              Flag: ({ meta }) => (
                <Link href={flagHref({ ...place, key: meta.key })}>
                  <code>{meta.key}</code>
                </Link>
              ),
              State: ({ meta, text }) => (
                <Switch key={meta.key} place={{ ...place, key: meta.key }} text={text} refusal={refusal} />
              ),
              'Variant while on': ({ text }) => <Serves document={text} />,
              Layer: ({ meta }) => <Origin meta={meta} />,
              Changed: ({ meta }) => <When at={meta.updated_at} />,
              Actions: ({ meta: { key } }) => (
                <Button aria-label={`History of ${key}`} to={configHref({ ...place, key }, { tab: 'history' })}>
                  History
                </Button>
              ),
            }}
          />
          {hasMore && (
            <div>
              <Button onClick={() => setCount(count + PAGE_SIZE)}>Show more</Button>
            </div>
          )}
        </>
      )}
    </Loaded>
  );
}

/** Why the project can have no flags. */
function useObstacle(project: string): string | undefined {
  const path = { project, schema: FLAG_SCHEMA.name };
  const { data, error } = useRead(request('get', '/projects/{project}/schemas/{schema}', { path }));
  if (hasCode(error, 'schema_not_found')) return 'Flags need format version 3, which this cluster has not activated.';
  if (!data || isBuiltIn(data.body)) return undefined;
  return `This project has its own schema ${FLAG_SCHEMA.name}, which hides the built-in schema of flags.`;
}

function List({ place, names }: { place: Place; names: string[] }): ReactElement {
  const { project, environment } = place;
  const [[, navigate], { get, set }] = [useLocation(), useQueryString()];
  const [typed, setTyped] = useState(get('prefix'));
  const prefix = useDebounced(get('prefix'), 150);
  const [obstacle, refusal] = [useObstacle(project), useWriteRefusal(project, environment)];
  return (
    <>
      <PageHead
        title="Flags"
        beside={<EnvironmentBadge name={environment} />}
        summary="A killed flag serves its off variant. While a flag is off, applications use the default in their code."
      >
        <Button icon="terminal" onClick={() => tell('Connect an application', <Connect {...place} />, 'wide')}>
          Connect
        </Button>
        <Button
          tone="primary"
          icon="plus"
          refusal={obstacle ?? refusal}
          onClick={() => askForFlag(place, names, (created) => navigate(flagHref(created)))}
        >
          New flag
        </Button>
      </PageHead>
      <div className="filters">
        <Select
          label="Environment"
          value={environment}
          options={[...new Set([...names, environment])]}
          onChange={(event) => set({ env: event.target.value })}
        />
        <Field
          label="Key prefix"
          type="search"
          value={typed}
          onChange={(event) => {
            setTyped(event.target.value);
            set({ prefix: event.target.value.trim() });
          }}
        />
      </div>
      {obstacle ? (
        <Notice tone="warn">{obstacle}</Notice>
      ) : (
        <Rows key={environment} place={place} prefix={prefix} refusal={refusal} />
      )}
    </>
  );
}

function Flag({ place, names }: { place: ConfigPlace; names: string[] }): ReactElement {
  const { project, environment, key } = place;
  const [source, refusal] = [useSource(place), useReviewRefusals(place)('config:document:write')];
  const links = (
    <span className="row">
      <Link href={href(`/projects/${project}/flags`, { env: environment })}>All flags</Link>
      {names.length > 1 && '· Other environments:'}
      {names
        .filter((name) => name !== environment)
        .map((name) => (
          <Link key={name} href={flagHref({ ...place, environment: name })}>
            {name}
          </Link>
        ))}
    </span>
  );
  return (
    <>
      <PageHead title={key} isCode beside={<EnvironmentBadge name={environment} />} summary={links}>
        <Button to={configHref(place, { tab: 'history' })}>History</Button>
        <Button refusal={refusal} to={editorHref(place)}>
          Open in the editor
        </Button>
      </PageHead>
      <OpenRequests place={place} />
      <Loaded query={source}>
        {(data) => {
          if (!data.effective || !isBuiltIn(data.effective.meta.schema)) {
            return (
              <Empty title={`${environment} has no such flag`}>
                A flag is a config that is bound to the schema <code>{FLAG_SCHEMA.name}</code>.
              </Empty>
            );
          }
          const { meta, text } = data.effective;
          const facts = {
            State: <Switch place={place} text={text} refusal={refusal} />,
            'Variant while on': <Serves document={text} />,
            Layer: <Origin meta={meta} />,
            Changed: <When at={meta.updated_at} />,
          };
          return (
            <>
              <Facts facts={facts} />
              <div className="flag">
                {meta.secrets?.length ? (
                  <Empty title="This flag has secrets">Choose Open in the editor, which keeps them unseen.</Empty>
                ) : (
                  <FlagForm place={place} source={data} document={text} refusal={refusal} />
                )}
                <Evaluation place={place} revision={meta.revision} />
              </div>
            </>
          );
        }}
      </Loaded>
    </>
  );
}

export default function FlagsPage({ project }: { project: string }): ReactElement {
  const [list, environments, { get }] = [useEnvironmentList(project), useEnvironments(project), useQueryString()];
  const names = environments.map(({ name }) => name);
  const [environment, key] = [get('env') || (names.find(isProduction) ?? names.at(-1)), get('key')];
  if (!environment || list.isPending) {
    return (
      <>
        <PageHead title="Flags" />
        <Loaded query={list}>{() => <Empty title="You can read no environment of this project" />}</Loaded>
      </>
    );
  }
  return key ? (
    <Flag key={`${environment}/${key}`} place={{ project, environment, key }} names={names} />
  ) : (
    <List place={{ project, environment }} names={names} />
  );
}
