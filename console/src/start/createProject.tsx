// The dialog that creates a project.
import { request } from '../api/request';
import { send } from '../api/session';
import { Field } from '../ui/controls';
import { ask } from '../ui/dialogs';

export function createProject(navigate: (path: string) => void): void {
  ask({
    title: 'New project',
    submit: 'Create project',
    done: 'The project is created.',
    content: (
      <>
        <Field
          label="Name"
          name="name"
          required
          hint="Lower-case letters, digits and hyphens. It is part of every URL."
        />
        <Field label="Display name" name="display" />
      </>
    ),
    action: async ({ text }) => {
      await send(
        request('post', '/projects', { body: { name: text('name'), display_name: text('display') || undefined } }),
      );
      navigate(`/projects/${text('name')}`);
    },
  });
}
