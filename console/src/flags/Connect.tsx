// How an application reads the flags of an environment.
import { useState, type ReactElement } from 'react';
import { Link } from 'wouter';
import type { ConfigPlace } from '../api/request';
import { SERVER } from '../api/transport';
import { href } from '../shell/links';
import { Copyable, Select } from '../ui/controls';

type Place = Omit<ConfigPlace, 'key'>;

/** The base URL of OFREP, below that of the server. */
export function providerPath({ project, environment }: Place): string {
  return `compat/ofrep/${project}/${encodeURIComponent(environment)}`;
}

export function Connect({ place, names }: { place: Place; names: string[] }): ReactElement {
  const [environment, setEnvironment] = useState(place.environment);
  const url = SERVER + providerPath({ ...place, environment });
  const example = `import { OFREPProvider } from "@openfeature/ofrep-provider";
import { OpenFeature } from "@openfeature/server-sdk";

const baseUrl = ${JSON.stringify(url)};
const headers = [["Authorization", "Bearer " + process.env.GUARDIAN_TOKEN]];
await OpenFeature.setProviderAndWait(new OFREPProvider({ baseUrl, headers }));

const context = { targetingKey: "user-1" };
await OpenFeature.getClient().getBooleanValue("new-checkout", false, context);`;
  return (
    <div className="documents stack">
      <p>
        Give the OFREP provider of any OpenFeature SDK this URL, and{' '}
        <Link href={href(`/projects/${place.project}/access`, { tab: 'api-keys' })}>an API key</Link> that may evaluate
        flags (<code>config:flag:evaluate</code>).
      </p>
      <div className="filters">
        <Select
          label="Flags of"
          options={names}
          value={environment}
          onChange={(event) => setEnvironment(event.target.value)}
        />
      </div>
      <Copyable label="Base URL" text={url} />
      <Copyable label="Example for Node" text={example} />
    </div>
  );
}
