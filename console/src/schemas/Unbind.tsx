// The button that takes a schema from the configs of an environment. Only a schema without configs can be deleted.
import type { ReactElement } from 'react';
import { pagesOf, useReviewRefusals } from '../api/queries';
import { request } from '../api/request';
import { review } from '../review/Review';
import { Button, Select } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { counted } from '../ui/format';
import { Notice } from '../ui/states';

/** How many keys one request may name. */
const KEYS_MAX = 128;

interface Props {
  project: string;
  schema: string;
  /** Those in which configs are bound. */
  environments: string[];
}

async function reviewUnbinding({ project, schema }: Props, environment: string): Promise<void> {
  const all: string[] = [];
  const bound = request('get', '/projects/{project}/schemas/{schema}/configs', { path: { project, schema } });
  for await (const { body } of pagesOf(bound))
    all.push(...body.items.filter((one) => one.environment === environment).map(({ key }) => key));
  const keys = all.slice(0, KEYS_MAX);
  if (keys.length === 0) throw new Error(`No config of ${environment} is bound to ${schema} any more.`);
  review({
    title: `Unbind configs of ${environment} from ${schema}`,
    submit: `Unbind ${counted(keys.length, 'config')}`,
    done: `The schema ${schema} no longer checks ${counted(keys.length, 'config')}.`,
    message: `Unbind from ${schema}`,
    purpose: `It loses the schema ${schema}.`,
    note: (
      <Notice tone="warn">
        No schema checks these configs afterwards.
        {all.length > keys.length && ` They are the first ${keys.length} of ${all.length}: repeat this for the rest.`}
      </Notice>
    ),
    call: () =>
      request('post', '/projects/{project}/environments/{environment}/bindings', {
        path: { project, environment },
        body: { keys, schema: null },
      }),
  });
}

export function Unbind(props: Props): ReactElement {
  const open = (): void =>
    ask({
      title: `Unbind configs from ${props.schema}`,
      submit: 'Review',
      content: <Select label="Environment" name="environment" options={props.environments} />,
      action: ({ text }) => reviewUnbinding(props, text('environment')),
    });
  return (
    <Button refusal={useReviewRefusals({ project: props.project })('config:document:write')} onClick={open}>
      Unbind configs
    </Button>
  );
}
