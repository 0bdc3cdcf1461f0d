// The dialog that changes what an environment inherits.
import { request, type Schemas } from '../api/request';
import { send } from '../api/session';
import { review } from '../review/Review';
import { Checkbox, Select } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { Notice } from '../ui/states';

const ENVIRONMENT = '/projects/{project}/environments/{environment}';

type Environment = Schemas['Environment'];

/** Whether `one` is the environment `name`, or inherits from it through any number of bases. */
function buildsOn(one: Environment | undefined, name: string, all: Environment[]): boolean {
  return (
    !!one &&
    (one.name === name ||
      buildsOn(
        all.find((other) => other.name === one.base),
        name,
        all,
      ))
  );
}

export function changeInheritance(shown: Environment, all: Environment[]): void {
  const { project, name } = shown;
  const path = { project, environment: name };
  const bases = all.filter((one) => !buildsOn(one, name, all)).map((one) => one.name);
  ask({
    title: `Change ${name}`,
    submit: 'Review',
    content: (
      <>
        <Select
          label="Inherits from"
          name="base"
          defaultValue={shown.base}
          // The caller may be unable to list the present base.
          options={[['', 'Nothing'], ...new Set([...bases, ...(shown.base ? [shown.base] : [])])]}
        />
        <Checkbox label="Only a base for other environments" name="abstract" defaultChecked={shown.abstract} />
        <p className="muted">
          The configs of an environment that is only a base may be incomplete. Applications should not read it.
        </p>
      </>
    ),
    action: async ({ text }) => {
      const base = text('base');
      const isAbstract = text('abstract') !== '';
      const isRebased = base !== (shown.base ?? '');
      const isSwitched = isAbstract !== !!shown.abstract;
      if (!isRebased && !isSwitched) throw new Error('Nothing is changed yet.');
      const { tag, body: present } = await send(request('get', ENVIRONMENT, { path }));
      // Only what was edited is sent: setting the same base again decides anew whether it passes on its secrets.
      const body = { base: isRebased ? base || null : undefined, abstract: isSwitched ? isAbstract : undefined };
      const summary = [
        isRebased && `${name} inherits from ${base || 'nothing'} instead of ${present.base ?? 'nothing'}.`,
        isSwitched && `${name} is ${isAbstract ? 'now' : 'no longer'} only a base.`,
      ]
        .filter(Boolean)
        .join(' ');
      review({
        title: `Change ${name}`,
        submit: 'Save the environment',
        done: summary,
        message: summary,
        note: (
          <Notice tone="warn">
            {summary} {isRebased && 'No rollback restores a base: to go back, change it here again.'}
          </Notice>
        ),
        call: () => request('patch', ENVIRONMENT, { path, body, headers: { 'If-Match': tag } }),
      });
    },
  });
}
