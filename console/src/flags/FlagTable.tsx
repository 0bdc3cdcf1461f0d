// Flags by environments. A cell has the switch, and what users get.
import { useMemo, type ReactElement } from 'react';
import { Link } from 'wouter';
import { useWriteRefusal } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import type { Layer } from '../config/source';
import { FLAG_SCHEMA } from '../schemas/builtIn';
import { flagHref } from '../shell/links';
import { Badge } from '../ui/controls';
import { BoundTable, type TableKind, type TableProps } from './BoundTable';
import { draftedIn } from './draft';
import { Switch } from './switches';
import { servingOf, stateOf } from './words';

const UNSEEN_DRAFT = 'This flag has unsaved changes. Open it, and turn it on there.';

function Cell({ place, config: { meta, text } }: { place: ConfigPlace; config: Layer }): ReactElement {
  const denial = useWriteRefusal(place.project, place.environment);
  const [state, serving] = useMemo(() => [stateOf(text), servingOf(text)], [text]);
  const hasDraft = draftedIn(place).includes(place.environment);
  const refusal = denial ?? (hasDraft && state !== 'On' ? UNSEEN_DRAFT : undefined);
  return (
    <>
      <div className="row">
        <Switch place={place} shown={text} refusal={refusal} />
        <strong className={state === 'Killed' ? 'killed' : undefined}>{state}</strong>
        {meta.inherited && <small>inherited</small>}
        {hasDraft && <Badge tone="warn">draft</Badge>}
      </div>
      <Link href={flagHref(place)} aria-label={`${serving}: ${place.key} in ${place.environment}`}>
        {serving}
      </Link>
    </>
  );
}

const FLAGS: TableKind = { title: 'Flag', schema: FLAG_SCHEMA, hrefOf: flagHref, Cell };

export function FlagTable(props: TableProps): ReactElement {
  return <BoundTable kind={FLAGS} {...props} />;
}
