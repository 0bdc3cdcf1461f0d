// The values of the effective document: the layer that each comes from, and who set it, when and why.
import { useState, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { useRead, useRefusals, useReviewRefusals } from '../api/queries';
import { CONFIG, request, type ConfigPlace, type Schemas } from '../api/request';
import { overlaps, temporaryValues } from '../changes/ends';
import { Passage } from '../changes/Passage';
import { useEnds } from '../changes/Temporary';
import { excerpt } from '../json/lines';
import { isSealed } from '../json/secret';
import { SecretActions } from '../secrets/actions';
import { SecretValue } from '../secrets/SecretValue';
import { Withheld } from '../secrets/Withheld';
import { configHref, editorHref, useQueryString } from '../shell/links';
import { At, Button, EnvironmentBadge, When } from '../ui/controls';
import { author } from '../ui/format';
import { Loaded, Notice } from '../ui/states';
import type { ConfigSource } from './source';

const ROWS_STEP = 200;

function Origin({ place, change }: { place: ConfigPlace; change?: Schemas['HistoryItem'] }): ReactElement {
  if (!change) return <span className="muted">Older than the retained history</span>;
  return (
    <>
      <Link href={configHref(place, { tab: 'history', revision: change.revision })}>
        {change.kind === 'base' ? 'Came with a new base' : change.message || 'No message'}
      </Link>
      <small>
        {author(change)} · <When at={change.created_at} />
        <Passage project={place.project} review={change.review} />
      </small>
    </>
  );
}

const scrollTo = (row: HTMLElement | null): void => row?.scrollIntoView({ block: 'nearest' });

export function Values({ place, source }: { place: ConfigPlace; source: ConfigSource }): ReactElement {
  const { get, link } = useQueryString();
  const marked = get('at');
  const isMarked = ({ pointer }: { pointer: string }): boolean => !!marked && `${pointer}/`.startsWith(`${marked}/`);
  const whole = useRead(request('get', `${CONFIG}/blame`, { path: place }));
  const all = whole.data?.body.values ?? [];
  // A marked value beyond the first rows is read and shown alone.
  const isFar = !!marked && all.length > ROWS_STEP && !all.slice(0, ROWS_STEP).some(isMarked);
  const part = useRead(
    isFar ? request('get', `${CONFIG}/blame`, { path: place, query: { pointer: marked } }) : undefined,
  );
  const refusals = {
    write: useReviewRefusals(place)('config:document:write'),
    reveal: useRefusals(place)('config:secret:read'),
  };
  const secrets = source.effective?.meta.secrets ?? [];
  const ends = useEnds(place);
  const until = (environment: string, pointer: string): ReactNode => {
    const end = ends.find((one) =>
      temporaryValues(one, [environment], place.key).some((value) => overlaps(value.pointer, pointer)),
    );
    return (
      end?.not_before && (
        <small>
          Temporary until <At time={end.not_before} />
        </small>
      )
    );
  };
  const [rows, setRows] = useState(ROWS_STEP);
  return (
    <Loaded query={isFar ? part : whole}>
      {({ body: { values, changes, more } }) => (
        <>
          <Withheld
            place={place}
            owners={values.filter(({ preview }) => isSealed(preview)).map(({ environment }) => environment)}
          />
          {isFar && (
            <div className="row">
              <span>
                Only the values at <code>{marked}</code> are shown.
              </span>
              <Button to={link({ at: undefined })}>Show all values</Button>
            </div>
          )}
          <div className="panel values">
            <table aria-label="Values">
              <thead>
                <tr>
                  <th>Field</th>
                  <th>Value</th>
                  <th>Set in</th>
                  <th>Last change</th>
                  <th>
                    <span className="unseen">Actions</span>
                  </th>
                </tr>
              </thead>
              <tbody>
                {values.slice(0, rows).map(({ pointer, preview, environment, change }) => (
                  <tr
                    key={pointer}
                    className={isMarked({ pointer }) ? 'marked' : ''}
                    ref={pointer === values.find(isMarked)?.pointer ? scrollTo : undefined}
                  >
                    <td>
                      <code>{pointer || '(document)'}</code>
                    </td>
                    <td>
                      {secrets.includes(pointer) ? (
                        <SecretValue key={source.effective?.meta.revision} place={place} pointer={pointer} />
                      ) : !refusals.write ? (
                        <Link className="value" href={editorHref(place, pointer)} title="Edit this value">
                          <code>{excerpt(preview)}</code>
                        </Link>
                      ) : (
                        <code>{excerpt(preview)}</code>
                      )}
                      {until(environment, pointer)}
                    </td>
                    <td>
                      <EnvironmentBadge name={environment} />
                    </td>
                    <td>
                      <Origin place={place} change={changes[change ?? -1]} />
                    </td>
                    <td className="actions">
                      <SecretActions
                        place={place}
                        source={source}
                        pointer={pointer}
                        owner={environment}
                        isSecret={secrets.includes(pointer)}
                        refusals={refusals}
                      />
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
          {rows < values.length && (
            <div>
              <Button onClick={() => setRows(rows + 5 * ROWS_STEP)}>Show more</Button>
            </div>
          )}
          {more && rows >= values.length && (
            <Notice>
              The document has more values. <code>guardian blame --pointer</code> shows any part.
            </Notice>
          )}
        </>
      )}
    </Loaded>
  );
}
