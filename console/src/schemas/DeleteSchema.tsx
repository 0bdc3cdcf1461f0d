// The button that deletes a schema with all its versions.
import type { ReactElement } from 'react';
import { useLocation } from 'wouter';
import { CHECKING, useRead, useRefusals } from '../api/queries';
import { request } from '../api/request';
import { review } from '../review/Review';
import { confirmName } from '../settings/confirmName';
import { Button } from '../ui/controls';
import { counted } from '../ui/format';
import { BUILT_IN_REFUSAL, isBuiltIn } from './builtIn';

const SCHEMA = '/projects/{project}/schemas/{schema}';

export function DeleteSchema(path: { project: string; schema: string }): ReactElement {
  const { project, schema } = path;
  const [, navigate] = useLocation();
  const read = useRead(request('get', SCHEMA, { path }));
  const found = read.data?.body;
  const denial = useRefusals({ project })('config:schema:delete');
  const bound = found?.bound_documents;
  const obstacle = !found
    ? (read.error?.message ?? CHECKING)
    : !!bound && `It is bound to ${counted(bound, 'config')}. Unbind them first, under Bound configs.`;
  const open = (): void =>
    confirmName({
      kind: 'schema',
      name: schema,
      content: <p>All its versions are lost. This cannot be undone.</p>,
      action: () =>
        review({
          title: `Delete the schema ${schema}`,
          submit: 'Delete the schema',
          done: `The schema ${schema} is deleted.`,
          message: `Delete the schema ${schema}`,
          call: () => request('delete', SCHEMA, { path, headers: { 'If-Match': `"${found?.version}"` } }),
          onDone: () => navigate(`/projects/${project}/schemas`),
        }),
    });
  return (
    <Button tone="danger" refusal={isBuiltIn(found) ? BUILT_IN_REFUSAL : (denial ?? obstacle)} onClick={open}>
      Delete
    </Button>
  );
}
