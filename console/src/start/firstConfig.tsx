// The dialog that writes a first config, without leaving the steps.
import { CONFIG, RawJson, request, type Schemas } from '../api/request';
import { checkUnused } from '../config/source';
import { compact, parse } from '../json/text';
import { review } from '../review/Review';
import { Field, Select, TextArea } from '../ui/controls';
import { ask } from '../ui/dialogs';

export function askForFirstConfig(project: string, environments: Schemas['Environment'][]): void {
  const options = environments.map(({ name }): [string, string] => {
    const heirs = environments.filter(({ base }) => base === name).map((heir) => heir.name);
    return [name, heirs.length > 0 ? `${name}, inherited by ${heirs.join(', ')}` : name];
  });
  ask({
    title: 'Write a config',
    submit: 'Review',
    content: (
      <>
        <Field label="Key" name="key" required defaultValue="app.settings" hint="Your application asks for this key." />
        <Select label="Environment" name="environment" options={options} />
        <TextArea
          label="Document"
          name="document"
          required
          rows={6}
          defaultValue={'{\n  "greeting": "Hello"\n}'}
          hint="JSON, without passwords. Add those later in the editor, where you can make a field secret."
        />
      </>
    ),
    action: async ({ text }) => {
      const path = { project, environment: text('environment'), key: text('key').trim() };
      const { fault } = parse(text('document'));
      if (fault) throw new Error(`The document is not JSON. ${fault.message}`);
      await checkUnused(path);
      const body = { content: new RawJson(compact(text('document'))) };
      review({
        title: `Create ${path.key}`,
        submit: `Save to ${path.environment}`,
        done: `${path.key} is saved.`,
        message: `Create ${path.key}`,
        call: () => request('put', CONFIG, { path, body, headers: { 'If-None-Match': '*' } }),
      });
    },
  });
}
