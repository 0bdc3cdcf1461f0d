// The segments of all environments, and one segment with its members, its flags and its history.
import { useMemo, type ReactElement } from 'react';
import { Link, useLocation } from 'wouter';
import { useEnvironmentList, useEnvironments, useReviewRefusals, useWriteRefusal } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import { OpenRequests } from '../changes/OpenRequests';
import { TemporaryNotices } from '../changes/Temporary';
import { History } from '../config/History';
import { useSource, type Layer } from '../config/source';
import { BoundTable, type TableKind } from '../flags/BoundTable';
import { Elsewhere, Origin, useObstacle } from '../flags/parts';
import { segmentInWords } from '../flags/words';
import { SEGMENT_SCHEMA, isSegment } from '../schemas/builtIn';
import { configHref, editorHref, segmentHref, useQueryString } from '../shell/links';
import { Button, EnvironmentBadge, When } from '../ui/controls';
import { showDialog } from '../ui/dialogs';
import { counted } from '../ui/format';
import { Facts, PageHead, Section } from '../ui/layout';
import { Empty, Loaded, Notice } from '../ui/states';
import { NewSegment } from './NewSegment';
import { usersOf } from './segment';
import { SegmentForm } from './SegmentForm';
import { UsedBy } from './UsedBy';
import '../config/config.css';
import '../flags/flags.css';

function summaryOf(document: string): string {
  const users = usersOf(document);
  return users ? counted(users.length, 'user') : segmentInWords(document);
}

function Cell({ place, config: { meta, text } }: { place: ConfigPlace; config: Layer }): ReactElement {
  const summary = useMemo(() => summaryOf(text), [text]);
  return (
    <>
      <Link href={segmentHref(place)} aria-label={`${summary}: ${place.key} in ${place.environment}`}>
        {summary}
      </Link>
      {meta.inherited && <small>inherited</small>}
    </>
  );
}

const SEGMENTS: TableKind = { title: 'Segment', schema: SEGMENT_SCHEMA, hrefOf: segmentHref, opensOwner: true, Cell };

function List({ project }: { project: string }): ReactElement {
  const [, navigate] = useLocation();
  const list = useEnvironmentList(project);
  const environments = useEnvironments(project);
  const obstacle = useObstacle(project, SEGMENT_SCHEMA.name);
  const refusal = useWriteRefusal(project);
  const names = environments.map(({ name }) => name);
  const create = (): void =>
    showDialog(
      <NewSegment to={{ project, environments, only: '' }} onDone={(place) => navigate(segmentHref(place))} />,
    );
  const empty = (
    <Empty title={`${project} has no segments yet`}>
      Choose New segment, for example for your beta testers. Then choose Add a segment on the page of a flag.
    </Empty>
  );
  return (
    <>
      <PageHead title="Segments" summary="Lists of users and conditions that several flags share.">
        {names.length > 0 && (
          <Button tone="primary" icon="plus" refusal={obstacle ?? refusal} onClick={create}>
            New segment
          </Button>
        )}
      </PageHead>
      <Loaded query={list}>
        {() => {
          if (names.length === 0) return <Empty title="You can read no environment of this project" />;
          if (obstacle) return <Notice tone="warn">{obstacle}</Notice>;
          return <BoundTable kind={SEGMENTS} project={project} names={names} empty={empty} />;
        }}
      </Loaded>
    </>
  );
}

function Inherited({ place, base }: { place: ConfigPlace; base?: string }): ReactElement {
  return (
    <Notice>
      <p>
        {place.environment} inherits this segment. If you save it here, it no longer follows its base.{' '}
        {base && <Link href={segmentHref({ ...place, environment: base })}>Edit it in {base}</Link>}
      </p>
    </Notice>
  );
}

function Segment({ place }: { place: ConfigPlace }): ReactElement {
  const { project, environment, key } = place;
  const source = useSource(place);
  const refusal = useReviewRefusals(place)('config:document:write');
  const names = useEnvironments(project).map(({ name }) => name);
  const links = <Elsewhere all="All segments" others={names.filter((name) => name !== environment)} />;
  return (
    <>
      <PageHead title={key} isCode beside={<EnvironmentBadge name={environment} />} summary={links}>
        <Button to={configHref(place)}>Open the config</Button>
        <Button refusal={refusal} to={editorHref(place)}>
          Open in the editor
        </Button>
      </PageHead>
      <TemporaryNotices place={place} />
      <OpenRequests place={place} />
      <Loaded query={source}>
        {(data) => {
          if (!data.effective || !isSegment(data.effective.meta.schema)) {
            return (
              <Empty title={`${environment} has no such segment`}>
                Create it on the page Segments, or promote it from another environment on the page Compare.
              </Empty>
            );
          }
          const { meta, text } = data.effective;
          const facts = {
            Members: summaryOf(text),
            Layer: <Origin meta={meta} />,
            Changed: <When at={meta.updated_at} />,
          };
          return (
            <>
              <Facts facts={facts} />
              {meta.inherited && <Inherited place={place} base={meta.layers?.[0]?.environment} />}
              <div className="flag">
                <SegmentForm place={place} source={data} document={text} refusal={refusal} />
                <UsedBy place={place} />
              </div>
              <Section title="History">
                <History place={place} source={data} />
              </Section>
            </>
          );
        }}
      </Loaded>
    </>
  );
}

export default function SegmentsPage({ project }: { project: string }): ReactElement {
  const { get } = useQueryString();
  const place = { project, environment: get('env'), key: get('key') };
  if (!place.key || !place.environment) return <List project={project} />;
  return <Segment key={`${place.environment}/${place.key}`} place={place} />;
}
