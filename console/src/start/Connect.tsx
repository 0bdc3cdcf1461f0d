// The ready lines for an application, with the choice of its tool, its environment and its config.
import { use, useId, useState, type ReactElement, type ReactNode } from 'react';
import { useEnvironmentList, useEnvironments, useRead } from '../api/queries';
import { CONFIG, request, type Schemas } from '../api/request';
import { SERVER } from '../api/transport';
import { Copyable, ProtectedEnvironments, Select } from '../ui/controls';
import { Failure, Loaded, Loading, Notice } from '../ui/states';
import { protectedFirst } from './layout';
import { suggestedName } from './names';
import { SNIPPETS, settings, toolsFor, type Target, type Tool } from './snippets';
import './start.css';

const KEYS_OFFERED = 200;

interface Props {
  project: string;
  /** The key whose scope and permissions limit the choices. */
  apiKey?: Schemas['ApiKey'];
}

function Parts({ tool, target }: { tool: Tool; target: Target }): ReactElement {
  const { note, parts } = SNIPPETS[tool](target);
  const all = tool === 'Browser' ? parts : { 'In your shell': settings(target), ...parts };
  return (
    <>
      <p className="muted">{note}</p>
      {Object.entries(all).map(([label, text]) => (
        <Copyable key={text} label={label} text={text} />
      ))}
    </>
  );
}

function Lines({ project, apiKey, tool, environments }: Props & { tool: Tool; environments: string[] }): ReactElement {
  const [picked, setPicked] = useState({ environment: '', key: '' });
  const environment = environments.find((name) => name === picked.environment) ?? environments[0] ?? '';
  const readsConfig = tool !== 'Pipeline' && tool !== 'Browser';
  const call = request('get', '/projects/{project}/environments/{environment}/configs', {
    path: { project, environment },
    query: { prefix: apiKey?.key_prefixes ?? undefined, page_size: KEYS_OFFERED },
  });
  const list = useRead(readsConfig ? call : undefined);
  const configs = list.data?.body.items ?? [];
  const config = configs.find(({ key }) => key === picked.key) ?? configs[0];
  // A list does not say which configs have secret values.
  const chosen = useRead(config && request('get', CONFIG, { path: { project, environment, key: config.key } }));
  const error = list.error ?? chosen.error;
  const target = {
    server: SERVER.slice(0, -1),
    project,
    environment,
    key: config?.key ?? `${apiKey?.key_prefixes?.[0] ?? 'app.'}settings`,
    service: suggestedName(apiKey?.name ?? '') || 'my-app',
    hasSecrets: !!chosen.data?.body.secrets?.length,
  };
  const lacks = (permission: string): boolean => !!apiKey && !apiKey.permissions.includes(permission);
  const warnings = [
    !config && `The lines read ${target.key} as an example. They fail until ${environment} has that config.`,
    target.hasSecrets &&
      (!apiKey || lacks('config:secret:read')) &&
      `${target.key} has secret values. The lines work only with an API key that may read secret values.`,
    tool !== 'curl' &&
      lacks('fleet:instance:report') &&
      'This API key may not report, so the application is not in the fleet and takes no part in rollouts.',
  ];
  return (
    <>
      <div className="filters">
        {tool !== 'Pipeline' && (
          <Select
            label="Environment"
            options={environments}
            value={environment}
            onChange={(event) => setPicked({ ...picked, environment: event.target.value })}
          />
        )}
        {config && (
          <Select
            label={list.data?.body.next_page_token ? `Config (the first ${configs.length})` : 'Config'}
            options={configs.map(({ key }) => key)}
            value={config.key}
            onChange={(event) => setPicked({ ...picked, key: event.target.value })}
          />
        )}
      </div>
      {error && <Failure error={error} />}
      {list.data &&
        warnings.filter(Boolean).map((text) => (
          <Notice key={String(text)} tone="warn">
            {text}
          </Notice>
        ))}
      {list.isLoading || chosen.isLoading ? <Loading /> : <Parts tool={tool} target={target} />}
    </>
  );
}

export function Connect({ project, apiKey }: Props): ReactNode {
  const tools = toolsFor(apiKey?.permissions ?? ['config:document:read']);
  const [tool, setTool] = useState(tools[0]);
  const group = useId();
  const list = useEnvironmentList(project);
  const scope = apiKey?.environments;
  // A key reads a base only if its scope names it, and an application rarely wants one.
  const environments = protectedFirst(useEnvironments(project), use(ProtectedEnvironments))
    .filter(({ name, abstract }) => scope?.includes(name) ?? !abstract)
    .toSorted((a, b) => Number(!!a.abstract) - Number(!!b.abstract))
    .map(({ name }) => name);
  if (!tool) return null;
  return (
    <div className="stack connect">
      <fieldset>
        <legend>Connect with</legend>
        <div className="row">
          {tools.map((name) => (
            <label key={name} className="choice">
              <input type="radio" name={group} checked={name === tool} onChange={() => setTool(name)} />
              {name}
            </label>
          ))}
        </div>
      </fieldset>
      <Loaded query={list}>
        {() =>
          environments.length > 0 ? (
            <Lines project={project} apiKey={apiKey} tool={tool} environments={environments} />
          ) : (
            <Notice tone="warn">There is no environment that an application could read. Add one first.</Notice>
          )
        }
      </Loaded>
    </div>
  );
}
