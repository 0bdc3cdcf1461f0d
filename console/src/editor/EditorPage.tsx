// The editor of a config: reads what it needs, and keeps the draft.
import { useQuery } from '@tanstack/react-query';
import type { ReactElement } from 'react';
import { CHECKING, useAll, useEnvironmentList, useRefusals, useReviewRefusals } from '../api/queries';
import { CONFIG, request, type ConfigPlace } from '../api/request';
import { OpenRequests } from '../changes/OpenRequests';
import { Replaced } from '../changes/Replaced';
import { TemporaryNotices } from '../changes/Temporary';
import { Rejections } from '../config/instances';
import { readBase, useSource } from '../config/source';
import { withBuiltIn } from '../schemas/builtIn';
import { useQueryString } from '../shell/links';
import { EnvironmentBadge } from '../ui/controls';
import { PageHead } from '../ui/layout';
import { Failure, Loading, Notice } from '../ui/states';
import { Editor } from './Editor';
import { LocksFromAbove } from './notices';
import './editor.css';

export default function EditorPage({ place }: { place: ConfigPlace }): ReactElement {
  const { project, environment } = place;
  const source = useSource(place);
  const environments = useEnvironmentList(project);
  const baseName = environments.data?.find(({ name }) => name === environment)?.base ?? undefined;
  const below = { ...place, environment: baseName ?? '' };
  const base = useQuery({
    queryKey: [request('get', CONFIG, { path: below }).url, 'base'],
    // Without the right to read the base, the form takes inherited values from the effective document.
    queryFn: () => readBase(below),
    enabled: baseName !== undefined,
  });
  const schemas = useAll(
    request('get', '/projects/{project}/schemas', { path: { project }, query: { page_size: 1000 } }),
  );
  const refusal = useReviewRefusals(place)('config:document:write');
  const isProposal = !!useRefusals(place)('config:document:write') && !refusal;
  const replaces = Number(useQueryString().get('replaces')) || undefined;
  const error = source.error ?? base.error;
  const isReady = source.data && !schemas.isPending && !environments.isPending && !base.isLoading;
  return (
    <>
      <PageHead
        title={place.key}
        isCode
        beside={<EnvironmentBadge name={environment} />}
        summary="Nothing is saved before you have reviewed it."
      />
      {error && <Failure error={error} retry={source.refetch} />}
      {isReady && refusal && refusal !== CHECKING && <Notice tone="warn">{refusal}</Notice>}
      <Rejections place={place} />
      <LocksFromAbove place={place} />
      <TemporaryNotices place={place} />
      {replaces ? <Replaced project={project} id={replaces} /> : <OpenRequests place={place} />}
      {isReady ? (
        <Editor
          place={place}
          source={source.data}
          base={base.data ?? undefined}
          schemas={schemas.data ? withBuiltIn(schemas.data) : []}
          refusal={refusal}
          isProposal={isProposal}
          replaces={replaces}
        />
      ) : (
        !error && <Loading />
      )}
    </>
  );
}
