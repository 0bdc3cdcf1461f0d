// The dialog that creates an environment.
import { request, type Schemas } from '../api/request';
import { review } from '../review/Review';
import { ProtectionBox } from '../start/environments';
import { NameField } from '../start/NameField';
import { Checkbox, Select } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { isProduction } from '../ui/format';

export function askForEnvironment(project: string, existing: Schemas['Environment'][]): void {
  ask({
    title: 'New environment',
    submit: 'Review',
    content: (
      <>
        <NameField>{(name) => isProduction(name) && <ProtectionBox name={name} />}</NameField>
        <Select label="Inherits from" name="base" options={[['', 'Nothing'], ...existing.map(({ name }) => name)]} />
        <Checkbox label="Only a base for other environments" name="abstract" />
      </>
    ),
    action: async ({ text }) => {
      const name = text('name');
      const unprotected = (isProduction(name) && !text('protected')) || undefined;
      const body = { name, base: text('base') || undefined, abstract: text('abstract') !== '', unprotected };
      review({
        title: `Create ${body.name}`,
        submit: 'Create environment',
        done: `The environment ${body.name} is created.`,
        message: `Create ${body.name}`,
        call: () => request('post', '/projects/{project}/environments', { path: { project }, body }),
      });
    },
  });
}
