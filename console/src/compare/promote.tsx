// A promotion: first its conflicts, if there are any, and then its review.
import type { ReactElement } from 'react';
import { request, type ApiRequest, type Schemas } from '../api/request';
import { ApiError } from '../api/transport';
import { excerpt, hasLines } from '../json/lines';
import { dryRun } from '../review/dryRun';
import { review } from '../review/Review';
import { Button, Checkbox } from '../ui/controls';
import { ask, showDialog } from '../ui/dialogs';
import { counted } from '../ui/format';
import { Notice } from '../ui/states';
import { outcomeOf, type Outcome, type Promotion } from './outcome';
import { OwnSecrets, findLack } from './OwnSecrets';
import { ConflictSide, ConflictTexts } from './words';

function call(project: string, body: Promotion): ApiRequest {
  return request('post', '/projects/{project}/promotions', { path: { project }, body });
}

interface UnchangedProps {
  body: Promotion;
  outcome: Outcome;
  /** Starts another promotion in place of this one. */
  onAgain: (body: Promotion) => void;
}

/** Names the chosen keys that stay as they are, says why, and offers the next stronger way to promote them. */
function Unchanged({ body, outcome: { changed, kept, idle }, onAgain }: UnchangedProps): ReactElement {
  const { from, to } = body;
  const isCopy = body.strategy === 'copy';
  const isAgain = body.after_revision === 0;
  const why = isCopy
    ? `Both environments set the same values themselves. What still differs is secret, or comes from a base.`
    : isAgain
      ? `${to} already has every value that ${from} sets itself. What still differs is set only in ${to}, is secret, or comes from a base.`
      : `A promotion applies only what ${from} has changed since the last promotion, and there is nothing new for ${to}. What ${to} has changed or undone since then stays.`;
  return (
    <Notice tone="warn">
      <div className="stack" role="group" aria-label="Keys that stay">
        <strong>
          {changed.length > 0
            ? `Only ${changed.length.toLocaleString('en')} of ${counted(body.keys.length, 'key')}`
            : 'No value'}{' '}
          would change in {to}
        </strong>
        {kept.length > 0 && (
          <p>
            <code>{kept.join(', ')}</code>: you chose to keep the values of {to}.
          </p>
        )}
        {idle.length > 0 && (
          <p>
            <code>{idle.join(', ')}</code>: {why}
            {changed.length > 0 && !isCopy && ' Promote such keys on their own to apply them again.'}
          </p>
        )}
        {idle.length > 0 && changed.length === 0 && !isCopy && (
          <>
            {!isAgain && (
              <div className="row">
                <Button onClick={() => onAgain({ from, to, keys: idle, after_revision: 0 })}>Apply again</Button>
                <span>Offers every value that {from} sets. You decide each conflict.</span>
              </div>
            )}
            <div className="row">
              <Button onClick={() => onAgain({ from, to, keys: idle, strategy: 'copy' })}>Copy everything</Button>
              <span>Also removes what only {to} sets. You see the result first.</span>
            </div>
          </>
        )}
      </div>
    </Notice>
  );
}

function reviewPromotion(project: string, body: Promotion, onDone: () => void): void {
  const way = `from ${body.from} to ${body.to}`;
  review({
    title: `Promote ${way}`,
    submit: 'Promote',
    done: `Promoted ${way}.`,
    note: body.strategy === 'copy' && (
      <Notice tone="warn">
        This replaces what {body.to} sets itself with what {body.from} sets, except for secrets. Check each removed
        line.
      </Notice>
    ),
    purpose: 'It gets a new version, which records the promotion.',
    describe: ({ effects }) => {
      const outcome = outcomeOf(body, effects);
      return {
        done:
          outcome.changed.length > 0
            ? `Promoted ${counted(outcome.changed.length, 'key')} ${way}.`
            : `No value changed in ${body.to}.`,
        note: outcome.changed.length < body.keys.length && (
          <Unchanged body={body} outcome={outcome} onAgain={(next) => void promote(project, next, onDone)} />
        ),
      };
    },
    onDone,
    call: (expected_revision) => call(project, { ...body, expected_revision }),
  });
}

/** What taking the value of the source does to a kill. */
function killNote({ from, to }: Promotion, { killed_in = [] }: Schemas['PromotionConflict']): string {
  if (killed_in.includes(from) === killed_in.includes(to)) return '';
  return killed_in.includes(to) ? `, for when the kill in ${to} has ended` : `, which kills the flag in ${to}`;
}

function problemOf(project: string, body: Promotion): Promise<ApiError['problem']> {
  return dryRun(call(project, body)).then(
    () => undefined,
    (error: unknown) => (error instanceof ApiError ? error.problem : undefined),
  );
}

/** Asks for the secrets that the target lacks. The review shows every other refusal. */
async function goOn(project: string, body: Promotion, problem: ApiError['problem'], onDone: () => void): Promise<void> {
  const lack = await findLack(project, body, problem?.body.failures ?? []).catch(() => undefined);
  if (lack) showDialog(<OwnSecrets lack={lack} promotion={body} />);
  else reviewPromotion(project, body, onDone);
}

export async function promote(project: string, body: Promotion, onDone: () => void): Promise<void> {
  const problem = await problemOf(project, body);
  const conflicts = problem?.body.conflicts;
  if (!problem || !conflicts) return goOn(project, body, problem, onDone);
  const total = problem.body.total ?? conflicts.length;
  const side = ({ key, pointer }: Schemas['PromotionConflict'], at: number, name: 'from' | 'to'): ReactElement => {
    const value = problem.raw('conflicts', at, name);
    const absence = pointer ? 'no value, or one too long to show here' : 'the whole config, as it is there';
    return (
      <ConflictSide place={{ project, environment: body[name], key }} pointer={pointer}>
        {value === undefined ? <em>{absence}</em> : <code>{excerpt(value)}</code>}
      </ConflictSide>
    );
  };
  const mayHaveText = (at: number): boolean =>
    ['from', 'to'].map((name) => problem.raw('conflicts', at, name)).some((value) => !value || hasLines(value));
  ask({
    title: `The environments disagree on ${counted(total, 'value')}`,
    submit: 'Review',
    content: (
      <>
        {conflicts.map((conflict, at) => (
          <fieldset key={at} className="panel conflict">
            <legend>
              <code>
                {conflict.key} {conflict.pointer}
              </code>
            </legend>
            <label className="choice">
              <input type="radio" name={String(at)} value="from" required />
              <span>
                Take from {body.from}
                {killNote(body, conflict)}: {side(conflict, at, 'from')}
              </span>
            </label>
            <label className="choice">
              <input type="radio" name={String(at)} value="to" />
              <span>
                Keep in {body.to}: {side(conflict, at, 'to')}
              </span>
            </label>
            {mayHaveText(at) && <ConflictTexts project={project} from={body.from} to={body.to} conflict={conflict} />}
          </fieldset>
        ))}
        {total > conflicts.length && (
          <Notice tone="warn">
            <p>
              Only {conflicts.length} of {counted(total, 'conflict')} can be listed. To decide each one, cancel and
              choose fewer keys.
            </p>
            <Checkbox
              required
              label={`Take the value from ${body.from} in ${counted(total - conflicts.length, 'unlisted conflict')}`}
            />
          </Notice>
        )}
      </>
    ),
    action: async ({ text }) => {
      const keep = conflicts.filter((_, at) => text(String(at)) === 'to').map(({ key, pointer }) => ({ key, pointer }));
      const decided: Promotion = { ...body, strategy: 'from', keep };
      await goOn(project, decided, await problemOf(project, decided), onDone);
    },
  });
}
