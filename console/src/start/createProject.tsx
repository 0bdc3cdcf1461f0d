// The dialog that creates a project with its first environments.
import { reload } from '../api/queries';
import { request } from '../api/request';
import { send } from '../api/session';
import { Field } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { EnvironmentFields, createEnvironments, wantedOf } from './environments';
import { DEFAULT, missingEnvironments } from './layout';
import { NameField } from './NameField';

export function createProject(navigate: (path: string) => void): void {
  let created: string | undefined;
  ask({
    title: 'New project',
    submit: 'Create project',
    done: 'The project is created.',
    content: (
      <>
        <NameField hint="It is part of every URL, and cannot be changed later." />
        <Field label="Display name" name="display" hint="Optional. Any text, such as My Shop." />
        <EnvironmentFields hasEmptyDefault />
      </>
    ),
    action: async (values) => {
      const name = values.text('name');
      // A fault in the list is refused before anything is created.
      missingEnvironments(wantedOf(values), [{ name: DEFAULT }]);
      if (created !== name) {
        await send(request('post', '/projects', { body: { name, display_name: values.text('display') || undefined } }));
        created = name;
      }
      await createEnvironments(name, values).catch((error: Error) => {
        void reload();
        throw new Error(`The project ${name} is created, but not complete. ${error.message}`, { cause: error });
      });
      navigate(`/projects/${name}/start`);
    },
  });
}
