// A promotion: first its conflicts, if there are any, and then its review.
import { request, type ApiRequest, type Schemas } from '../api/request';
import { ApiError } from '../api/transport';
import { masked } from '../json/secret';
import { dryRun } from '../review/dryRun';
import { review } from '../review/Review';
import { ask } from '../ui/dialogs';
import { counted } from '../ui/format';
import { Notice } from '../ui/states';

type Promotion = Schemas['Promotion'] & { keys: string[] };

function call(project: string, body: Promotion): ApiRequest {
  return request('post', '/projects/{project}/promotions', { path: { project }, body });
}

function reviewPromotion(project: string, body: Promotion, onDone: () => void): void {
  const what = `${counted(body.keys.length, 'key')} from ${body.from} to ${body.to}`;
  review({
    title: `Promote ${what}`,
    submit: 'Promote',
    done: `Promoted ${what}.`,
    onDone,
    call: (expected_revision) => call(project, { ...body, expected_revision }),
  });
}

export async function promote(project: string, body: Promotion, onDone: () => void): Promise<void> {
  // The review shows every other refusal.
  const refusal = await dryRun(call(project, body)).then(
    () => undefined,
    (error: unknown) => error,
  );
  const problem = refusal instanceof ApiError ? refusal.problem : undefined;
  const conflicts = problem?.body.conflicts;
  if (!problem || !conflicts) return reviewPromotion(project, body, onDone);
  const unlisted = (problem.body.total ?? 0) - conflicts.length;
  // The server keeps a value by its pointer, in all promoted keys. So conflicts with one pointer share one choice.
  const choiceOf = ({ key, pointer }: Schemas['PromotionConflict']): string => pointer || key;
  const choices = [...new Set(conflicts.map(choiceOf))];
  const sides = (choice: string, side: 'from' | 'to'): string =>
    conflicts
      .flatMap((conflict, at) =>
        choiceOf(conflict) === choice ? [problem.raw('conflicts', at, side) ?? '(absent, or too long to show)'] : [],
      )
      .map(masked)
      .join(', ');
  ask({
    title: `Both environments changed ${counted(problem.body.total ?? conflicts.length, 'value')}`,
    submit: 'Review',
    content: (
      <>
        {choices.map((choice, at) => (
          <fieldset key={choice} className="panel conflict">
            <legend>
              <code>
                {conflicts
                  .filter((one) => choiceOf(one) === choice)
                  .map(({ key }) => key)
                  .join(', ')}{' '}
                {choice.startsWith('/') && choice}
              </code>
            </legend>
            <label className="choice">
              <input type="radio" name={String(at)} value="from" required />
              Take from {body.from}: <code>{sides(choice, 'from')}</code>
            </label>
            <label className="choice">
              <input type="radio" name={String(at)} value="to" />
              Keep in {body.to}: <code>{sides(choice, 'to')}</code>
            </label>
          </fieldset>
        ))}
        {unlisted > 0 && (
          <Notice tone="warn">
            {counted(unlisted, 'more conflict')} will take the value from {body.from}. Choose fewer keys to decide each
            one.
          </Notice>
        )}
      </>
    ),
    action: async ({ text }) => {
      const kept = choices.filter((_, at) => text(String(at)) === 'to');
      const keys = body.keys.filter((key) => !kept.includes(key));
      if (keys.length === 0) throw new Error(`${body.to} keeps everything, so there is nothing to promote.`);
      reviewPromotion(
        project,
        { ...body, keys, strategy: 'from', exclude: kept.filter((choice) => choice.startsWith('/')) },
        onDone,
      );
    },
  });
}
