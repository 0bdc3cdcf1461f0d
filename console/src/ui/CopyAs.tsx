// A request as a command of `guardian`, and of curl.
import type { ReactElement } from 'react';
import type { ApiRequest } from '../api/request';
import { SERVER } from '../api/transport';
import { Button, Copyable } from './controls';
import { tell } from './dialogs';
import { shell } from './format';

interface Props {
  call: ApiRequest;
  /** The words of a command that does the same. The default is `guardian api`. */
  command?: string[];
}

export function Commands({ call, command }: Props): ReactElement {
  const headers = Object.entries(call.headers ?? {}).flatMap(([name, value]) => ['-H', `${name}: ${value}`]);
  const plain = ['api', call.method, call.url.slice(1), ...(call.body ? ['--body', '-'] : []), ...headers];
  const input = call.body && !command ? `${shell(['printf', '%s', call.body])} | ` : '';
  const body = call.body ? ['-H', 'Content-Type: application/json', '--data-raw', call.body] : [];
  const curl = shell(['curl', '-X', call.method, `${SERVER}api/v1${call.url}`, ...headers, ...body]);
  return (
    <>
      <Copyable label="Command" text={input + shell(['guardian', ...(command ?? plain)])} />
      <Copyable label="curl" text={`${curl} -H "Authorization: Bearer $GUARDIAN_TOKEN"`} />
    </>
  );
}

export function CopyAs(props: Props): ReactElement {
  return (
    <Button icon="terminal" onClick={() => tell('The command and the curl call', <Commands {...props} />)}>
      Show command
    </Button>
  );
}
