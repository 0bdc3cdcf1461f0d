// One config in one environment: its values with their origins, its document and its history.
import type { ReactElement } from 'react';
import { Link } from 'wouter';
import { useEnvironments, useReviewRefusals } from '../api/queries';
import { CONFIG, request, type ConfigPlace } from '../api/request';
import { OpenRequests } from '../changes/OpenRequests';
import { TemporaryNotices } from '../changes/Temporary';
import { stringOf } from '../json/lines';
import { masked } from '../json/secret';
import { pretty } from '../json/text';
import { review } from '../review/Review';
import { isFlag, isSegment, schemaLabel } from '../schemas/builtIn';
import { configHref, editorHref, flagHref, href, segmentHref, useQueryString } from '../shell/links';
import { Button, Copyable, EnvironmentBadge, When } from '../ui/controls';
import { CopyAs } from '../ui/CopyAs';
import { Facts, PageHead, Tabs } from '../ui/layout';
import { Empty, Loaded } from '../ui/states';
import { EnvironmentUse } from '../uses/parts';
import { Contracts } from './Contracts';
import { CopyAndMove } from './copy';
import { History } from './History';
import { Readers, Rejections } from './instances';
import { useIsOverride, useSource, type ConfigSource } from './source';
import { TextView } from './TextView';
import { Values } from './Values';
import './config.css';

function Actions({ place, source }: { place: ConfigPlace; source: ConfigSource }): ReactElement {
  const { effective, own, precondition: headers } = source;
  const { project, environment, key } = place;
  const refusals = useReviewRefusals(place);
  const isOverride = useIsOverride(place, source);
  const isText = effective?.text.startsWith('"');
  const removal = own?.meta.mode === 'hide' ? 'Stop hiding' : isOverride ? 'Remove own layer' : 'Delete';
  const change = (submit: string, call: Parameters<typeof review>[0]['call']): void =>
    review({
      title: `${submit}: ${key} in ${environment}`,
      submit,
      done: `${key} is ${submit === 'Delete' ? 'deleted' : 'changed'} in ${environment}.`,
      call,
    });
  return (
    <>
      <CopyAs
        call={request('get', CONFIG, { path: place })}
        command={['get', key, '-p', project, '-e', environment, ...(isText ? ['--string'] : [])]}
      />
      {isFlag(effective?.meta.schema) && <Button to={flagHref(place)}>Open the flag</Button>}
      {isSegment(effective?.meta.schema) && <Button to={segmentHref(place)}>Open the segment</Button>}
      {effective && <CopyAndMove place={place} />}
      {own && (
        <Button
          tone="danger"
          refusal={refusals('config:document:delete') ?? (isOverride === undefined && 'Checking the base…')}
          onClick={() => change(removal, () => request('delete', CONFIG, { path: place, headers }))}
        >
          {removal}
        </Button>
      )}
      {effective?.meta.inherited && (
        <Button
          tone="danger"
          refusal={refusals('config:document:write')}
          onClick={() =>
            change('Hide', () =>
              request('put', CONFIG, { path: place, headers, body: { content: null, mode: 'hide' } }),
            )
          }
        >
          Hide here
        </Button>
      )}
      <Button tone="primary" refusal={refusals('config:document:write')} to={editorHref(place)}>
        {effective ? 'Edit' : 'Create here'}
      </Button>
    </>
  );
}

function Content({ place, source }: { place: ConfigPlace; source: ConfigSource }): ReactElement {
  const { effective, own } = source;
  if (!effective) {
    return (
      <>
        {own ? (
          <Empty title={`${place.environment} hides this config`}>
            Its base has the config, but clients of this environment do not get it.
          </Empty>
        ) : (
          <Empty title={`${place.environment} has no such config`}>
            Create it here, or promote it from another environment on the page Compare.
          </Empty>
        )}
        <History place={place} source={source} />
        <Contracts place={place} />
      </>
    );
  }
  const { layers, schema, version, updated_at, revision } = effective.meta;
  const facts = {
    Layers: (
      <span className="row">
        {(layers ?? [{ environment: place.environment, version }]).map((layer, at) => (
          <span key={layer.environment}>
            {at > 0 && <span className="muted">over </span>}
            <code>{layer.environment}</code> v{layer.version}
          </span>
        ))}
      </span>
    ),
    Schema: schema ? (
      <Link href={href(`/projects/${place.project}/schemas`, { name: schema.name })}>{schemaLabel(schema)}</Link>
    ) : (
      'None: any JSON is accepted'
    ),
    Changed: <When at={updated_at} />,
    Revision: revision,
    'Sent to': <Readers place={place} />,
    'Last use': <EnvironmentUse place={place} />,
  };
  const document = (
    <div className="documents stack">
      <Copyable label="Effective document" text={masked(pretty(effective.text))} />
      {own && layers && <Copyable label={`Own layer of ${place.environment}`} text={masked(pretty(own.text))} />}
    </div>
  );
  const text = stringOf(effective.text);
  const values = <Values place={place} source={source} />;
  return (
    <>
      <Facts facts={facts} />
      <Tabs
        tabs={{
          ...(text === undefined
            ? { Values: values, Document: document }
            : { Text: <TextView text={text} />, Values: values }),
          History: <History place={place} source={source} />,
          Contracts: <Contracts place={place} document={effective.text} />,
        }}
      />
    </>
  );
}

export default function ConfigPage({ place }: { place: ConfigPlace }): ReactElement {
  const source = useSource(place);
  const environments = useEnvironments(place.project);
  const { get } = useQueryString();
  const others = environments.filter(({ name }) => name !== place.environment);
  const elsewhere = others.length > 0 && (
    <span className="row">
      Other environments:
      {others.map(({ name }) => (
        <Link key={name} href={configHref({ ...place, environment: name }, { tab: get('tab') })}>
          {name}
        </Link>
      ))}
    </span>
  );
  return (
    <>
      <PageHead title={place.key} isCode beside={<EnvironmentBadge name={place.environment} />} summary={elsewhere}>
        {source.data && <Actions place={place} source={source.data} />}
      </PageHead>
      <Rejections place={place} />
      <TemporaryNotices place={place} />
      <OpenRequests place={place} />
      <Loaded query={source}>{(data) => <Content place={place} source={data} />}</Loaded>
    </>
  );
}
