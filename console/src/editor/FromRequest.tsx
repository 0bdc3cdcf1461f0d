// Above the editor: starts the draft from a change request, and says so, or why not. It never replaces a draft unasked.
import { useEffect, useEffectEvent, useMemo, useRef, type ReactElement } from 'react';
import { Link } from 'wouter';
import { useRead } from '../api/queries';
import { request, type ConfigPlace } from '../api/request';
import { CHANGE, titleOf } from '../changes/change';
import { writableLayer, type ConfigSource } from '../config/source';
import { changeHref, configHref } from '../shell/links';
import { Button } from '../ui/controls';
import { sentence } from '../ui/format';
import { Loading, Notice } from '../ui/states';
import type { Draft } from './configDraft';
import { proposedDraft } from './proposed';

interface Props {
  /** The number of the request, as the address has it. */
  from: string;
  place: ConfigPlace;
  source: ConfigSource;
  base?: string;
  /** The draft, if there is one. */
  draft?: Draft;
  onStart: (draft: Draft) => void;
}

export function FromRequest({ from, place, source, base, draft, onStart }: Props): ReactElement {
  const { project } = place;
  const id = /^[1-9]\d{0,14}$/.test(from) ? Number(from) : undefined;
  const { data, error } = useRead(id ? request('get', CHANGE, { path: { project, change: id } }) : undefined);
  const proposed = useMemo(
    () => data && proposedDraft(data, place, { source, latest: writableLayer(source), base }),
    [data, place, source, base],
  );
  const isTried = useRef(false);
  const start = useEffectEvent(() => {
    if (!isTried.current && !draft && proposed?.draft) onStart(proposed.draft);
    isTried.current = true;
  });
  useEffect(() => {
    if (data) start();
  }, [data]);

  const failure = id ? error && sentence(error.message) : 'That is not the number of a change request.';
  if (!data || !proposed?.draft) {
    const reason = proposed?.refusal ?? failure;
    if (!reason) return <Loading />;
    return (
      <Notice tone="warn">
        This edit cannot start from #{from}. {reason}
      </Notice>
    );
  }
  const { body } = data;
  const title = (
    <Link href={changeHref(project, body.id)}>
      #{body.id} {titleOf(body)}
    </Link>
  );
  if (!draft || draft.from?.id !== id) {
    return (
      <Notice tone="warn">
        <div className="row">
          <p>
            {draft ? 'You had a draft of this config already. It' : 'This edit'} does not start from {title}.
          </p>
          <span className="push">
            <Button onClick={() => onStart(proposed.draft)}>
              {draft ? 'Replace my draft with' : 'Start from'} #{id}
            </Button>
          </span>
        </div>
      </Notice>
    );
  }
  const others = body.targets.filter(
    ({ kind, name, environment }) => kind === 'config' && (name !== place.key || environment !== place.environment),
  );
  return (
    <Notice>
      <p>This draft starts from the document that {title} proposed. Correct it, and then review it.</p>
      {body.plan && <p>The review starts with the stages of its rollout.</p>}
      {body.not_before && <p>The review keeps its time, unless that has passed.</p>}
      {!proposed.isCompared && <p>The config may have changed since then. Look for that in the review.</p>}
      {base !== undefined && (
        <p>
          The draft {draft.mode === 'merge' ? 'overrides some values of the base' : 'replaces the document of the base'}
          , as the config does now. If the request changed that, the review shows other differences.
        </p>
      )}
      {others.length > 0 && (
        <p>
          This draft lacks the other configs of the request:{' '}
          {others.map(({ name, environment = '' }, at) => (
            <span key={at}>
              {at > 0 && ', '}
              <Link href={configHref({ project, environment, key: name }, { from, together: 1 }, 'edit')}>
                {name} in {environment}
              </Link>
            </span>
          ))}
          {body.target_count > body.targets.length && ', and more'}.
        </p>
      )}
    </Notice>
  );
}
