// The dialog that writes a first config, without leaving the steps.
import type { ChangeEvent, ReactElement } from 'react';
import { CONFIG, CREATE_ONLY, RawJson, request, type Schemas } from '../api/request';
import { checkUnused } from '../config/source';
import { removeDraft, useDraft } from '../editor/draft';
import { compact, parse, rangeFault } from '../json/text';
import { review } from '../review/Review';
import { Field, Select, TextArea } from '../ui/controls';
import { ask } from '../ui/dialogs';

const EXAMPLE = { key: 'app.settings', environment: '', document: '{\n  "greeting": "Hello"\n}' };

const draftId = (project: string): string => `first config ${project}`;

/** What is typed stays in the tab until it is saved. */
function Fields({ project, options }: { project: string; options: [string, string][] }): ReactElement {
  const { draft = EXAMPLE, setDraft } = useDraft<typeof EXAMPLE>(draftId(project));
  const kept = (
    name: keyof typeof EXAMPLE,
  ): { name: string; defaultValue: string; onChange: (event: ChangeEvent<{ value: string }>) => void } => ({
    name,
    defaultValue: draft[name],
    onChange: ({ target }) => setDraft({ ...draft, [name]: target.value }),
  });
  return (
    <>
      <Field label="Key" required hint="Your application asks for this key." {...kept('key')} />
      <Select label="Environment" options={options} {...kept('environment')} />
      <TextArea
        label="Document"
        required
        rows={6}
        hint="JSON, without passwords. Add those later in the editor, where you can make a field secret."
        {...kept('document')}
      />
    </>
  );
}

/** The first of the environments is chosen at first. */
export function askForFirstConfig(project: string, environments: Schemas['Environment'][]): void {
  const options = environments.map(({ name }): [string, string] => {
    const heirs = environments.filter(({ base }) => base === name).map((heir) => heir.name);
    return [name, heirs.length > 0 ? `${name}, inherited by ${heirs.join(', ')}` : name];
  });
  ask({
    title: 'Write a config',
    submit: 'Review',
    content: <Fields project={project} options={options} />,
    action: async ({ text }) => {
      const path = { project, environment: text('environment'), key: text('key').trim() };
      const { fault } = parse(text('document'));
      if (fault) throw new Error(`The document is not JSON. ${fault.message}`);
      const excess = rangeFault(text('document'));
      if (excess) throw new Error(excess.message);
      await checkUnused(path);
      const body = { content: new RawJson(compact(text('document'))) };
      review({
        title: `Create ${path.key}`,
        submit: `Save to ${path.environment}`,
        done: `${path.key} is saved.`,
        message: `Create ${path.key}`,
        call: () => request('put', CONFIG, { path, body, headers: CREATE_ONLY }),
        showsRollout: true,
        onDone: () => removeDraft(draftId(project)),
      });
    },
  });
}
