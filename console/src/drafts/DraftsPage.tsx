// The drafts of this tab. The chosen ones are reviewed and saved as one transaction: all of them, or none.
import { useQuery } from '@tanstack/react-query';
import { useState, type ReactElement } from 'react';
import { reload } from '../api/queries';
import type { ApiRequest, Schemas } from '../api/request';
import { ApiError, hasCode } from '../api/transport';
import { draftId } from '../editor/configDraft';
import { useDraft } from '../editor/draft';
import { Unbinding } from '../editor/notices';
import { dryRun, waitsAsRequest } from '../review/dryRun';
import { DraftFailure } from '../review/Hazards';
import { review } from '../review/Review';
import { Badge, Button, Checkbox, EnvironmentBadge } from '../ui/controls';
import { announce, ask } from '../ui/dialogs';
import { counted } from '../ui/format';
import { PageHead, Section } from '../ui/layout';
import { Empty, Notice, Violations } from '../ui/states';
import { AddConfig, togetherHref } from './AddConfig';
import { transactionCommands } from './commands';
import './drafts.css';
import { transaction } from './transaction';
import { useDrafts, type Row } from './useDrafts';

const nameOf = ({ place }: Row): string => `${place.key} in ${place.environment}`;

interface RowProps {
  row: Row;
  isChosen: boolean;
  violations: Schemas['Violation'][];
  onChoose: (isChosen: boolean) => void;
  onDiscard: () => void;
}

function DraftRow({ row, isChosen, violations, onChoose, onDiscard }: RowProps): ReactElement {
  const { place, draft, isChanged, obstacle, loss, risk } = row;
  const discard = (): void =>
    ask({
      title: `Discard the draft of ${nameOf(row)}?`,
      submit: 'Discard draft',
      tone: 'danger',
      done: 'The draft is discarded.',
      content: <p>Its edits are lost. The saved config stays as it is.</p>,
      action: async () => onDiscard(),
    });
  return (
    <li>
      <div className="row">
        <Checkbox
          label={
            <>
              <code>{place.key}</code> in <EnvironmentBadge name={place.environment} />
            </>
          }
          checked={isChosen}
          disabled={!isChanged}
          onChange={({ target }) => onChoose(target.checked)}
        />
        {draft && !draft.origin.precondition['If-Match'] && <Badge tone="accent">new config</Badge>}
        <span className="row push">
          <Button to={togetherHref(place)} aria-label={`Edit ${nameOf(row)}`}>
            Edit
          </Button>
          <Button tone="quiet" aria-label={`Discard ${nameOf(row)}`} onClick={discard}>
            Discard
          </Button>
        </span>
      </div>
      {obstacle && <p className="refused">{obstacle}</p>}
      {loss && <p className="refused">{loss}</p>}
      {violations.length > 0 && (
        <div className="refused">
          <Violations errors={violations} />
        </div>
      )}
      {!loss && !isChanged && <small>Nothing is changed yet.</small>}
      {!loss && risk && <small>{risk}</small>}
    </li>
  );
}

export default function DraftsPage({ project }: { project: string }): ReactElement {
  const { rows, remove } = useDrafts(project);
  const [left, setLeft] = useState<string[]>([]);
  const message = useDraft<string>(`message ${project}`);
  const chosen = rows.filter(({ id, isChanged }) => isChanged && !left.includes(id));
  const parts = chosen.flatMap(({ part }) => part ?? []);
  const blocked = chosen.find(({ obstacle }) => obstacle);
  const refusal = blocked
    ? `Edit ${nameOf(blocked)} first, or leave it out.`
    : chosen.length === 0
      ? 'Choose a draft first.'
      : parts.length < chosen.length && 'Checking the configs…';
  const call = refusal ? undefined : transaction(project, parts);
  const verdict = useQuery({
    queryKey: ['dry run', call],
    queryFn: () =>
      dryRun(call as ApiRequest).catch((error: unknown) => {
        if (hasCode(error, 'version_conflict')) void reload();
        throw error;
      }),
    enabled: call !== undefined,
    gcTime: 0,
  });
  const problem = verdict.error instanceof ApiError ? verdict.error.problem?.body : undefined;
  const violations = problem?.errors ?? [];
  const culprit = chosen[problem?.operation ?? -1];
  const configs = counted(chosen.length, 'config');
  const startReview = (): void => {
    if (!call) return;
    const origins = parts.flatMap(({ draft }) => draft.from ?? []);
    const losses = rows.filter((row) => row.loss && !left.includes(row.id));
    review({
      title: `Change ${configs} as one change`,
      submit: `Save ${configs}`,
      done: `${configs} ${chosen.length === 1 ? 'is' : 'are'} saved.`,
      call: () => call,
      message: message.draft ?? chosen.find((row) => row.message)?.message,
      onMessage: message.setDraft,
      from: origins.find(({ plan }) => plan) ?? origins[0],
      note: (
        <>
          {losses.map((row) => (
            <Notice key={row.id} tone="warn">
              <strong>{nameOf(row)}:</strong> {row.loss}
            </Notice>
          ))}
          {parts.map(({ place, draft }) => (
            <Unbinding key={draftId(place)} place={place} draft={draft} />
          ))}
        </>
      ),
      commands: transactionCommands(parts),
      onConflict: () => {
        announce('Nothing is saved, because a config has changed. All drafts are kept.');
        void reload();
      },
      onDone: () => {
        message.setDraft(undefined);
        remove(parts.map(({ place }) => place));
      },
    });
  };
  return (
    <>
      <PageHead title="Drafts" summary="Save the edits of several configs as one change: all of them, or none.">
        <Button tone="primary" refusal={refusal} onClick={startReview}>
          {verdict.data && waitsAsRequest(verdict.data) ? 'Review and propose' : 'Review'}
          {chosen.length > 0 && ` ${configs}`}
        </Button>
      </PageHead>
      {rows.length === 0 ? (
        <Empty title="This tab has no drafts of configs">
          Choose a config below, and edit it. Its draft then waits here until you save or discard it.
        </Empty>
      ) : (
        <ul className="panel drafts" aria-label="Drafts">
          {rows.map((row) => (
            <DraftRow
              key={row.id}
              row={row}
              isChosen={chosen.includes(row)}
              violations={violations.filter(({ operation }) => chosen[operation ?? -1] === row)}
              onChoose={(isChosen) => setLeft(isChosen ? left.filter((id) => id !== row.id) : [...left, row.id])}
              onDiscard={() => remove([row.place])}
            />
          ))}
        </ul>
      )}
      {verdict.error && culprit && <p className="refused">The server refuses the draft of {nameOf(culprit)}.</p>}
      {verdict.error && <DraftFailure error={verdict.error} />}
      <Section
        title="Add a config"
        summary="A key that does not exist becomes a new config. Drafts of flags and schemas are saved on their own pages."
      >
        <AddConfig project={project} />
      </Section>
    </>
  );
}
