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
import { Loading } from '../ui/states';
import { KeyUse, UseNotice } from '../uses/parts';
import { useUseFilter, useUses } from '../uses/useUses';
import { BoundTable, type RowFilter, type TableKind, type TableProps } from './BoundTable';
import { DeleteFound } from './deletion';
import { draftedIn } from './draft';
import { lastChangeOf, matchesFlag, notesOf, type FlagFilter } from './filter';
import { Switch } from './switches';
import { servingInBrief, stateOf } from './words';

const UNSEEN_DRAFT = 'This flag has unsaved changes. Open it, and turn it on there.';

function Cell({ place, config: { meta, text } }: { place: ConfigPlace; config: Layer }): ReactElement {
  const denial = useWriteRefusal(place.project, place.environment);
  const state = useMemo(() => stateOf(text), [text]);
  const serving = useMemo(() => servingInBrief(text), [text]);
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
};

interface Props extends TableProps {
  filter?: FlagFilter;
  /** The one environment that is shown, if the user has chosen one. */
  only?: string;
}

export function FlagTable({ filter, only, ...props }: Props): ReactElement {
  const { project, names } = props;
  // The deletion of the found flags needs the uses of those that are not shown too.
  const uses = useUses(project, { environment: only, isWhole: !!filter }, useUseFilter());
  const denial = useWriteRefusal(project);
  // Without its own layer, an environment would get the flag of its base, which may be on.
  const refusal =
    denial ?? (only ? 'Flags are deleted from every environment. Choose the environment All.' : undefined);
  const isAnywhere = filter?.state && names.length > 1;
  const rows = useMemo(
    (): RowFilter | undefined =>
      (filter ?? uses.filter) && {
        matches: (key, configs) =>
          (!uses.filter || !!uses.byKey?.has(key)) && (!filter || matchesFlag(filter, key, configs, Date.now())),
        remark: isAnywhere ? `Each is ${filter.state} in at least one environment.` : undefined,
        substitute: uses.filter && !uses.byKey && (uses.error ? <UseNotice uses={uses} /> : <Loading />),
        actions: (keys, columns) => (
          <DeleteFound project={project} keys={keys} columns={columns} uses={uses} refusal={refusal} />
        ),
      },
    [filter, isAnywhere, project, refusal, uses],
  );
  return (
    <BoundTable
      kind={FLAGS}
      filter={rows}
      facts={{
        'Last use': (key) => <KeyUse uses={uses} name={key} />,
        'Last change': (_, configs) => <When at={lastChangeOf(configs)} />,
      }}
      notice={(keys) => <UseNotice uses={uses} isListed={(key) => keys.includes(key)} />}
      {...props}
    />
  );
}
