// The review of a change: the server's dry run with its differences and verdict, a message, and the change itself.
// It sends one request. The server makes the change, or answers with the change request that it has become.
import { useQuery } from '@tanstack/react-query';
import { useState, type MouseEvent, type ReactElement, type ReactNode } from 'react';
import { flushSync } from 'react-dom';
import { useLocation } from 'wouter';
import { useAction } from '../api/action';
import { allowing, type Hazard } from '../api/hazard';
import { usePolicies } from '../api/queries';
import { withQuery, type ApiRequest, type Schemas } from '../api/request';
import { useActor } from '../api/session';
import { ApiError, hasCode } from '../api/transport';
import { progressOf } from '../changes/progress';
import { offerStoppedSteps } from '../flags/offers';
import { duration, type Plan } from '../rollout/plan';
import { LeftOut } from '../secrets/notices';
import { ProjectName, changeHref, useProjectName } from '../shell/links';
import { Button, Field, ProtectedEnvironments } from '../ui/controls';
import { Commands } from '../ui/CopyAs';
import { Dialog, closeDialog, conclude, goBack, showStep } from '../ui/dialogs';
import { sentence } from '../ui/format';
import { Failure, Loading, Notice } from '../ui/states';
import { AtStart } from './AtStart';
import { FIRST_CHOICE, forSeconds, type Choice } from './choice';
import { commit, randomKey } from './commit';
import { dryRun, startsByItself, type Bypass, type DryRun, type Verdict } from './dryRun';
import { Effects, isNothing } from './Effects';
import { Hazards } from './Hazards';
import { OriginTerms, useOrigin } from './origin';
import { Bypasses, Planning, Readers } from './readers';
import { mayRemove, removalWarnings, type Warning } from './removal';
import { RemovalNotices } from './RemovalNotices';
import { Staging } from './Staging';
import { abortsRollout } from './stops';
import { firstChoice } from './terms';
import { Unread } from './Unread';
import { Ahead, Demands, WayFields, useWay } from './ways';
import { WayWarnings } from './WayWarnings';

export interface Change {
  title: string;
  submit: string;
  /** The confirmation. */
  done: string;
  /** The request. The change itself gets the revision of the dry run, if it has no precondition of its own. */
  call: (revision?: number) => ApiRequest;
  message?: string;
  /** Gets the message while it is typed, so that the caller can keep it and give it as `message` again. */
  onMessage?: (text: string) => void;
  note?: ReactNode;
  /** A further note and a more exact confirmation, from the result of the dry run. */
  describe?: (result: DryRun) => { note: ReactNode; done?: string };
  /** The differences of a change whose dry run has none. */
  diff?: string;
  /** What the change does to a config that it writes although no value changes. A dry run does not tell. */
  purpose?: string;
  /** Shows the request for copying, if it may have secrets. `result` is that of its dry run. */
  commands?: (call: ApiRequest, result?: DryRun) => ReactNode;
  /** Whether it is known that the caller may only propose. */
  isProposal?: boolean;
  /** The change request that this change replaces. The review starts with its time, plan, waivers and reason. */
  replaces?: number;
  /** The ended request that this change tries again. The review starts with its terms too. */
  from?: { id: number; plan?: Plan };
  /** Whether the page stays after an automatic policy has started the rollout, because it shows that rollout itself. */
  showsRollout?: boolean;
  /** Runs after the change is made or proposed. */
  onDone?: () => void;
  /** Takes over if a precondition fails. */
  onConflict?: () => void;
}

interface Entered {
  subject: string;
  message?: string;
  choice?: Choice;
}

/** What the user entered in the last review, until its change is made. The same review starts with it again. */
let last: Entered | undefined;

function useEntered(
  { title, message, onMessage }: Change,
  opener?: number,
): [Entered, (next: Partial<Entered>) => void] {
  const subject = JSON.stringify([useActor(), opener ?? [location.href, title, onMessage ? '' : message]]);
  const [entered, setEntered] = useState<Entered>(last?.subject === subject ? last : { subject });
  const enter = (next: Partial<Entered>): void => {
    const all = { ...entered, ...next };
    setEntered(all);
    if (next.message !== undefined) onMessage?.(next.message);
    // An emergency is chosen anew each time.
    const choice = all.choice?.name === 'emergency' ? { ...all.choice, name: 'propose' as const } : all.choice;
    last = { ...all, choice, message: onMessage ? undefined : all.message };
  };
  return [entered, enter];
}

function Review({ opener, ...change }: Change & { opener?: number }): ReactElement {
  const { title, submit, done, note, replaces, from, onDone, onConflict } = change;
  const [key] = useState(randomKey);
  const [, navigate] = useLocation();
  const origin = useOrigin(replaces ?? from?.id);
  const kept = { plan: from?.plan, ...(origin.change && origin.kept) };
  const [entered, enter] = useEntered(change, opener);
  const { message = change.message ?? origin.change?.message ?? '', choice: chosen = firstChoice(kept) } = entered;
  const [hasAllWays, setAllWays] = useState(chosen !== FIRST_CHOICE);
  const [bypass = { waive: kept.waive ?? [] }, setBypass] = useState<Bypass>();
  const [allowed, setAllowed] = useState<Hazard[]>([]);
  const call = (revision?: number): ApiRequest =>
    withQuery(change.call(revision), { secrets: bypass.secrets, ...allowing(allowed) });
  const handOver = (error: unknown): never => {
    if (onConflict && hasCode(error, 'version_conflict')) {
      closeDialog();
      onConflict();
    }
    throw error;
  };
  const check = (): Promise<Verdict> => {
    const { waive, isEmergency } = bypass;
    // The user gives the real reason after the dry run.
    const query = isEmergency ? { emergency: 'Dry run' } : { waive: waive.join(',') };
    return dryRun(withQuery(call(), query), !isEmergency && (change.isProposal || waive.length > 0)).catch(handOver);
  };
  const dryRunQuery = useQuery({
    queryKey: ['dry run', key, bypass, allowing(allowed)],
    queryFn: check,
    enabled: !origin.isLoading,
    staleTime: Infinity,
    gcTime: 0,
  });
  const way = useWay(dryRunQuery.data, { chosen, onChoice: (choice) => enter({ choice }), bypass, replaces, kept });
  const described = dryRunQuery.data && change.describe?.(dryRunQuery.data.result);
  const isPlain = way.isPlain && !hasAllWays && chosen.duration === undefined;
  const isEmpty = !!dryRunQuery.data && isNothing(dryRunQuery.data.result);
  const aborts = abortsRollout(dryRunQuery.data?.result.impact);
  const exact = withQuery(call(dryRunQuery.data?.revision), {
    message: message.trim(),
    ...way.query,
  });
  const [late, setLate] = useState<Warning[]>([]);
  const removals = [...late, ...removalWarnings(dryRunQuery.data?.result ?? {}, late)];
  /** Takes only the warnings of the new dry run. The change keeps the revision whose differences the user has seen. */
  const findNewWarnings = async (): Promise<boolean> => {
    if (!dryRunQuery.data || !mayRemove(dryRunQuery.data.result)) return false;
    const { result } = await check().catch((error: unknown) => {
      if (!(error instanceof ApiError && error.isTransient)) throw error;
      throw new Error(`Nothing is changed, because the last check has failed. ${sentence(error.message)}`);
    });
    const unseen = removalWarnings(result, removals);
    setLate([...unseen, ...late]);
    return unseen.length > 0;
  };
  const saving = useAction({
    mutationFn: async (mayBeMade: boolean) => {
      // The dry run of a change that is already made would fail, and hide its outcome.
      if (!mayBeMade && (await findNewWarnings())) return undefined;
      const { status, body } = await commit(exact, key).catch(handOver);
      const proposed = status === 202 ? (body as Schemas['ChangeRequest']) : undefined;
      if (proposed) return { proposed, text: progressOf(proposed, dryRunQuery.data?.result.impact) };
      const written = isEmpty ? 'The stable documents stay as they are.' : (described?.done ?? done);
      const seconds = way.mayBeTemporary && forSeconds(way.choice.duration);
      const end = seconds ? ` The change ends in ${duration(seconds)}.` : '';
      return { text: `${aborts ? 'The rollout is aborted. ' : ''}${written}${end}` };
    },
    onSuccess: async (outcome) => {
      if (!outcome) return;
      const { proposed, text } = outcome;
      last = undefined;
      await conclude(text);
      const here = location.href;
      onDone?.();
      if (change.showsRollout && way.isAutomatic && way.choice.name === 'start') return;
      // The request's page takes the place of a page that `onDone` has opened.
      if (proposed) navigate(changeHref(proposed.project, proposed.id), { replace: location.href !== here });
      else if (dryRunQuery.data) offerStoppedSteps(dryRunQuery.data.result);
    },
    onError: async (error) => {
      // A policy, a freeze, a contract, a rollout or a use has begun since the dry run.
      if (hasCode(error, 'approval_required', 'frozen', 'contract_violated', 'rollout_in_progress', 'unsafe_change'))
        await dryRunQuery.refetch();
    },
  });
  const showAllWays = ({ currentTarget: { form } }: MouseEvent<HTMLButtonElement>): void => {
    flushSync(() => setAllWays(true));
    form?.querySelector<HTMLElement>('.ways :checked')?.focus();
  };
  const isUnknown = saving.error instanceof ApiError && saving.error.isTransient;
  const isLocked = saving.isPending || isUnknown;
  const refusal = dryRunQuery.error
    ? 'The server refuses this change.'
    : !dryRunQuery.data
      ? 'The server is checking the change.'
      : isEmpty && !aborts && 'There is nothing to change.';
  return (
    <Dialog title={title} kind="wide">
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (!refusal) saving.mutate(isUnknown);
        }}
      >
        <Hazards
          error={dryRunQuery.error}
          allowed={allowed}
          isLocked={isLocked}
          onChange={(next) => {
            saving.reset();
            setAllowed(next);
          }}
        />
        {dryRunQuery.isSuccess && (
          <RemovalNotices result={dryRunQuery.data.result} warnings={removals} lateCount={late.length} />
        )}
        {note}
        {described?.note}
        <OriginTerms origin={origin} way={way} bypass={bypass} onBypass={setBypass} isLocked={isLocked} />
        <LeftOut secrets={dryRunQuery.data?.result.secrets_left_out} />
        {dryRunQuery.error ? (
          <>
            {!hasCode(dryRunQuery.error, 'unsafe_change') && <Failure error={dryRunQuery.error} />}
            <Bypasses
              error={dryRunQuery.error}
              bypass={bypass}
              onChange={(next) => {
                saving.reset();
                setBypass(next);
              }}
            />
          </>
        ) : dryRunQuery.data ? (
          <Effects result={dryRunQuery.data.result} diff={change.diff} purpose={change.purpose} above={removals}>
            <Unread impact={dryRunQuery.data.result.impact} way={way} />
            <Ahead way={way} />
            <Demands verdict={dryRunQuery.data} bypass={bypass} />
            {way.plan && startsByItself(dryRunQuery.data) && (
              <Staging impact={dryRunQuery.data.result.impact} plan={way.plan} />
            )}
            <AtStart readers={dryRunQuery.data.result.impact?.readers} />
            <WayWarnings way={way} call={call()} result={dryRunQuery.data.result} above={removals} />
            <Readers readers={dryRunQuery.data.result.impact?.readers} />
          </Effects>
        ) : (
          <Loading />
        )}
        {!refusal && isPlain && (way.offered.length > 1 || way.mayBeTemporary) && (
          <div>
            <Button onClick={showAllWays}>More ways to make this change</Button>
          </div>
        )}
        {!refusal && !isPlain && way.isPlannable && <Planning way={way} call={call()} isLocked={isLocked} />}
        <details>
          <summary>Show command</summary>
          <div className="stack">
            {allowing(allowed).seal ? (
              <p className="muted">The request is not shown, because it has the plaintext of secrets.</p>
            ) : (
              (change.commands?.(exact, dryRunQuery.data?.result) ?? <Commands call={exact} />)
            )}
          </div>
        </details>
        <footer className="row saving">
          {saving.error && !dryRunQuery.error && <Failure error={saving.error} />}
          {isUnknown && <Notice tone="warn">The change may have been made. Try again: it is never made twice.</Notice>}
          {!refusal && !isPlain && <WayFields way={way} isLocked={isLocked} />}
          {!dryRunQuery.error && (
            <Field
              label="Message"
              placeholder="Why is this change needed?"
              required
              maxLength={1000}
              spellCheck
              readOnly={isLocked}
              value={message}
              onChange={(event) => enter({ message: event.target.value })}
            />
          )}
          <Button onClick={goBack}>Back</Button>
          <Button
            type="submit"
            tone={way.choice.name === 'emergency' ? 'danger' : 'primary'}
            refusal={refusal}
            aria-busy={saving.isPending}
          >
            {way.submit ?? (isEmpty && aborts ? 'Abort the rollout' : submit)}
          </Button>
        </footer>
      </form>
    </Dialog>
  );
}

/** On a page that belongs to no project, the review takes the project from its request, and names it. */
function ReviewInProject(change: Change & { opener?: number }): ReactElement {
  const project = useProjectName() ? undefined : /^\/projects\/([^/?]+)/.exec(change.call().url)?.[1];
  const policies = usePolicies(project).data ?? [];
  if (!project) return <Review {...change} />;
  return (
    <ProjectName value={project}>
      <ProtectedEnvironments value={policies.map(({ environment }) => environment)}>
        <Review {...change} title={`${project}: ${change.title}`} />
      </ProtectedEnvironments>
    </ProjectName>
  );
}

export function review(change: Change): void {
  showStep((opener) => <ReviewInProject {...change} opener={opener} />);
}
