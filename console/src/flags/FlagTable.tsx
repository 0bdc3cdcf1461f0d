// Flags by environments. A row has the description, and a cell the switch and what users get.
import { useMemo, type ReactElement, type ReactNode } from 'react';
import { Link } from 'wouter';
import { useWriteRefusal } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import type { Layer } from '../config/source';
import { FLAG_SCHEMA } from '../schemas/builtIn';
import { flagHref } from '../shell/links';
import { Badge, When } from '../ui/controls';
import { visible } from '../ui/Diff';
import { BoundTable, type RowFilter, type TableKind, type TableProps } from './BoundTable';
import { draftedIn } from './draft';
import { lastChangeOf, matchesFlag, notesOf, type FlagFilter } from './filter';
import { Switch } from './switches';
import { servingOf, stateOf } from './words';

const UNSEEN_DRAFT = 'This flag has unsaved changes. Open it, and turn it on there.';

function Cell({ place, config: { meta, text } }: { place: ConfigPlace; config: Layer }): ReactElement {
  const denial = useWriteRefusal(place.project, place.environment);
  const state = useMemo(() => stateOf(text), [text]);
  // The whole sentence for a flag that is off would take three lines.
  const serving = useMemo(() => (state === 'Off' ? 'Default in code' : servingOf(text)), [state, text]);
  const hasDraft = draftedIn(place).includes(place.environment);
  const refusal = denial ?? (hasDraft && state !== 'On' ? UNSEEN_DRAFT : undefined);
  return (
    <div className="switched">
      <Switch place={place} shown={text} refusal={refusal} />
      <div className="row">
        <strong className={state === 'Killed' ? 'killed' : undefined}>{state}</strong>
        {meta.inherited && <small>inherited</small>}
        {hasDraft && <Badge tone="warn">draft</Badge>}
      </div>
      <Link href={flagHref(place)} aria-label={`${serving}: ${place.key} in ${place.environment}`}>
        {serving}
      </Link>
    </div>
  );
}

/** Environments may describe a flag differently, so each note appears once. */
function Notes({ configs }: { configs: Layer[] }): ReactNode {
  const documents = [...new Set(configs.map(({ text }) => text))];
  const notes = visible([...new Set(documents.flatMap(notesOf))].join(' · '));
  return (
    notes && (
      <small className="clipped" title={notes}>
        {notes}
      </small>
    )
  );
}

const FLAGS: TableKind = {
  title: 'Flag',
  schema: FLAG_SCHEMA,
  hrefOf: flagHref,
  Cell,
  Notes,
  facts: { 'Last change': (configs) => <When at={lastChangeOf(configs)} /> },
};

export function FlagTable({ filter, ...props }: TableProps & { filter?: FlagFilter }): ReactElement {
  const isAnywhere = filter?.state && props.names.length > 1;
  const rows = useMemo(
    (): RowFilter | undefined =>
      filter && {
        matches: (key, configs) => matchesFlag(filter, key, configs, Date.now()),
        remark: isAnywhere ? `Each is ${filter.state} in at least one environment.` : undefined,
      },
    [filter, isAnywhere],
  );
  return <BoundTable kind={FLAGS} filter={rows} {...props} />;
}
