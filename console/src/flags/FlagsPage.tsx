// The feature flags of all environments, and one flag with its rules, its coming changes and an evaluation.
import type { ReactElement } from 'react';
import { Link, useLocation } from 'wouter';
import { useEnvironmentList, useEnvironments, useRefusals, useReviewRefusals, useWriteRefusal } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import { TemporaryNotices } from '../changes/Temporary';
import { useSource, type Layer } from '../config/source';
import { FLAG_SCHEMA, isFlag } from '../schemas/builtIn';
import { configHref, editorHref, flagHref, href, useQueryString } from '../shell/links';
import { Button, EnvironmentBadge, When } from '../ui/controls';
import { showDialog, tell } from '../ui/dialogs';
import { isProduction } from '../ui/format';
import { Facts, PageHead, Section } from '../ui/layout';
import { Empty, Loaded, Notice } from '../ui/states';
import { EnvironmentUse } from '../uses/parts';
import { Connect } from './Connect';
import { askForFlag } from './create';
import { definitionOf } from './definition';
import { useFlagDraft } from './draft';
import { Evaluation } from './Evaluation';
import { FlagFilters, useFlagFilter } from './FlagFilters';
import { FlagForm } from './FlagForm';
import { FlagTable } from './FlagTable';
import { useBoundConfigs } from './listing';
import { Elsewhere, Origin, useObstacle } from './parts';
import { ComingChanges } from './pending';
import { ScheduleDialog } from './ScheduleDialog';
import { Switch, SwitchButton } from './switches';
import { servingInFull, stateOf } from './words';
import '../config/config.css';
import './flags.css';

type Place = Omit<ConfigPlace, 'key'>;

function List({ place, names }: { place: Place; names: string[] }): ReactElement {
  const { project } = place;
  const [, navigate] = useLocation();
  const { get } = useQueryString();
  const filter = useFlagFilter();
  const obstacle = useObstacle(project, FLAG_SCHEMA.name);
  const environments = useEnvironments(project);
  const refusal = useWriteRefusal(project);
  const only = get('env');
  const connect = <Connect key={only} place={place} names={names} />;
  const empty = (
    <>
      <Empty title={`${only || project} has no flags yet`}>
        Choose New flag. A flag is a config, so it has layers, a history and approvals.
      </Empty>
      <Section title="Connect an application">{connect}</Section>
    </>
  );
  return (
    <>
      <PageHead
        title="Flags"
        summary="What users get in each environment. A switch kills a flag, so that everyone gets its off variant, or turns it on."
      >
        <Button icon="terminal" onClick={() => tell('Connect an application', connect, 'wide')}>
          Connect
        </Button>
        <Button
          tone="primary"
          icon="plus"
          refusal={obstacle ?? refusal}
          onClick={() =>
            askForFlag({ project, environments, only }, place.environment, (created) => navigate(flagHref(created)))
          }
        >
          New flag
        </Button>
      </PageHead>
      <FlagFilters environments={[...new Set([...names, place.environment])]} />
      {obstacle ? (
        <Notice tone="warn">{obstacle}</Notice>
      ) : (
        <FlagTable
          key={only}
          project={project}
          names={only ? [only] : names}
          only={only}
          filter={filter}
          empty={empty}
        />
      )}
    </>
  );
}

interface ScheduleProps {
  place: ConfigPlace;
  flag: Layer;
  hasDraft: boolean;
}

function ScheduleButton({ place, flag: { meta, text }, hasDraft }: ScheduleProps): ReactElement {
  const { variants, fallback } = definitionOf(text);
  const refusal =
    useRefusals(place)('change:request:propose') ??
    (hasDraft ? 'Steps build on the saved flag. Save or discard your changes first.' : undefined) ??
    (meta.secrets?.length
      ? 'This flag has secrets. Schedule its changes in the editor.'
      : fallback.written
        ? 'The steps would remove the hand-written fallback. Remove it first.'
        : variants.length < 2 && 'Percentages need two variants.');
  return (
    <Button icon="clock" refusal={refusal} onClick={() => showDialog(<ScheduleDialog place={place} document={text} />)}>
      Schedule steps
    </Button>
  );
}

/** Links to Compare, from each environment that has its own layer of a flag that is missing here. */
function Promotions({ place, names }: { place: ConfigPlace; names: string[] }): ReactElement {
  const { project, environment: to, key } = place;
  const columns = useBoundConfigs(FLAG_SCHEMA, { project, names, prefix: key, count: 1 }).data?.columns ?? [];
  const sources = columns.filter(({ configs }) => configs.has(key) && !configs.get(key)?.meta.inherited);
  return (
    <>
      {sources.map(({ environment: from }) => (
        <p key={from}>
          <Link href={href(`/projects/${project}/compare`, { from, to, prefix: key })}>
            Promote it from {from} on the page Compare
          </Link>
        </p>
      ))}
    </>
  );
}

function Flag({ place, names }: { place: ConfigPlace; names: string[] }): ReactElement {
  const { environment, key } = place;
  const source = useSource(place);
  const refusal = useReviewRefusals(place)('config:document:write');
  const flag = isFlag(source.data?.effective?.meta.schema) ? source.data?.effective : undefined;
  const draft = useFlagDraft(place, flag?.text ?? '{}');
  // A flag with secrets has no form.
  const hasDraft = draft.isUnsaved && !flag?.meta.secrets?.length;
  const switching = { place, refusal, draft: hasDraft ? draft : undefined };
  const links = <Elsewhere all="All flags" others={names.filter((name) => name !== environment)} />;
  return (
    <>
      <PageHead title={key} isCode beside={<EnvironmentBadge name={environment} />} summary={links}>
        <Button to={configHref(place, { tab: 'history' })}>History</Button>
        <Button refusal={refusal} to={editorHref(place)}>
          Open in the editor
        </Button>
        {flag && <SwitchButton {...switching} shown={flag.text} />}
      </PageHead>
      <TemporaryNotices place={place} />
      <Loaded query={source}>
        {(data) => {
          if (!flag) {
            return (
              <Empty title={`${environment} has no such flag`}>
                A flag is a config that is bound to the schema <code>{FLAG_SCHEMA.name}</code>.
                {!data.effective && <Promotions place={place} names={names} />}
              </Empty>
            );
          }
          const { meta, text } = flag;
          const facts = {
            State: (
              <span className="row">
                <Switch {...switching} shown={text} />
                {stateOf(text)}
              </span>
            ),
            'What users get': servingInFull(text),
            Layer: <Origin meta={meta} />,
            Changed: <When at={meta.updated_at} />,
            'Last use': <EnvironmentUse place={place} />,
          };
          return (
            <>
              <Facts facts={facts} />
              <div className="flag">
                {meta.secrets?.length ? (
                  <Empty title="This flag has secrets">Choose Open in the editor, which keeps them unseen.</Empty>
                ) : (
                  <FlagForm place={place} source={data} draft={draft} refusal={refusal} />
                )}
                <div className="stack">
                  <ComingChanges
                    place={place}
                    actions={<ScheduleButton place={place} flag={flag} hasDraft={hasDraft} />}
                  />
                  <Evaluation place={place} flag={flag} hasDraft={hasDraft} />
                </div>
              </div>
            </>
          );
        }}
      </Loaded>
    </>
  );
}

export default function FlagsPage({ project }: { project: string }): ReactElement {
  const list = useEnvironmentList(project);
  const environments = useEnvironments(project);
  const { get } = useQueryString();
  const names = environments.map(({ name }) => name);
  const environment = get('env') || (names.find(isProduction) ?? names.at(-1));
  const key = get('key');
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
