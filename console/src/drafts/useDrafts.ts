// The drafts of configs that this tab has for a project, each with the present state of its config.
import { useQueries } from '@tanstack/react-query';
import { useState } from 'react';
import { useEnvironmentList } from '../api/queries';
import { CONFIG, request, type ConfigPlace } from '../api/request';
import { useActor } from '../api/session';
import { readBase, readSource, type ConfigSource } from '../config/source';
import { LOST, discard, isStale, lostSecrets, messageId, sealedIn, type Draft } from '../editor/configDraft';
import { draftIds, findDraft, type Found } from '../editor/draft';
import { sentence, valueName } from '../ui/format';
import { faultOf, isChanged, type Part } from './transaction';

const STALE = 'The config has changed since this draft began. Edit it to merge both changes.';

interface Listed {
  id: string;
  place: ConfigPlace;
  /** Missing if all its edits are lost. */
  draft?: Draft;
  isChanged: boolean;
  message?: string;
  fault?: string;
  /** What it has lost. */
  loss?: string;
  /** What a reload would lose. */
  risk?: string;
}

export interface Row extends Listed {
  /** Missing while the config is being read. */
  part?: Part;
  /** Why it cannot be saved as it is. */
  obstacle?: string;
}

function lossOf({ draft, isLost }: Found<Draft>): string | undefined {
  const lost = draft ? lostSecrets(draft).map(valueName) : [];
  const secrets =
    lost.length > 0 &&
    `A reload has lost the secret that you typed for ${lost.join(', ')}. Type it again. If its field was new, add that again.`;
  return [isLost && LOST, secrets].filter(Boolean).join(' ') || undefined;
}

function list(project: string, actor: string): Listed[] {
  return draftIds(`${project}/`).map((id) => {
    const [, environment = '', ...key] = id.split('/');
    const place = { project, environment, key: key.join('/') };
    const found = findDraft<Draft>(id, actor);
    const { draft } = found;
    const hasSecrets = draft?.found?.length || draft?.seal?.length;
    const risk = found.isUnstored
      ? 'Its last edits are not stored. A reload would lose them.'
      : hasSecrets
        ? 'A reload would lose any secret that you typed.'
        : undefined;
    const message = findDraft<string>(messageId(place), actor).draft;
    return {
      id,
      place,
      draft,
      isChanged: !!draft && isChanged(draft),
      fault: draft && faultOf(draft),
      message,
      loss: lossOf(found),
      risk,
    };
  });
}

export function useDrafts(project: string): { rows: Row[]; remove: (places: ConfigPlace[]) => void } {
  const actor = useActor();
  const environments = useEnvironmentList(project);
  const [listed, setListed] = useState(() => list(project, actor));
  const states = useQueries({
    queries: listed.map(({ place }) => {
      const below = environments.data?.find(({ name }) => name === place.environment)?.base;
      const queryFn = async (): Promise<{ source: ConfigSource; sealed: string[] }> => {
        const [source, base] = await Promise.all([
          readSource(place),
          below && readBase({ ...place, environment: below }),
        ]);
        return { source, sealed: sealedIn(source, base ?? undefined) };
      };
      const queryKey = [request('get', CONFIG, { path: place }).url, 'secrets', below];
      return { queryKey, queryFn, enabled: !environments.isPending, gcTime: 0 };
    }),
  });
  const rows = listed.map((one, at): Row => {
    const { place, draft, fault } = one;
    const { data, error } = states[at] ?? {};
    if (error) return { ...one, obstacle: `The config cannot be read: ${sentence(error.message)}` };
    if (!draft || !data) return one;
    const part = { place, draft, named: [...data.sealed, ...(draft.seal ?? [])] };
    return { ...one, part, obstacle: isStale(draft, data.source) ? STALE : fault };
  });
  const remove = (places: ConfigPlace[]): void => {
    places.forEach(discard);
    setListed(list(project, actor));
  };
  return { rows, remove };
}
