// The dialog for a new API key, which starts from a preset, and the one with its secret.
import { useState, type ReactElement } from 'react';
import type { Permission } from '../api/queries';
import type { Schemas } from '../api/request';
import { send } from '../api/session';
import { Connect } from '../start/Connect';
import { Checkbox, Field, Select } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { Notice } from '../ui/states';
import { apiKeyCalls } from './apiKeyCalls';
import { AssistantExpiry, AssistantLimits } from './assistantKeys';
import { NetworksField, networksOf } from './fields';
import { Leftovers } from './Leftovers';
import { showMonitorKey } from './monitorKeys';
import { PermissionChoice, PermissionFields, somePermissionsOf } from './PermissionFields';
import { FOR_PIPELINES, FOR_SERVICES, KEY_PERMISSIONS, PLATFORM_KEY_PERMISSIONS } from './permissions';
import { ScopeFields, scopeOf } from './ScopeFields';
import { showOnce } from './ShownOnce';

const DAY_MS = 86_400_000;
const SECRETS = 'config:secret:read';

const PRESETS = {
  'A service': ['Reads configs and flags, and reports what it runs, so that it takes part in rollouts.', FOR_SERVICES],
  'A pipeline': ['Changes and deletes configs, adds schemas, and proposes changes. Policies apply.', FOR_PIPELINES],
  'A browser': ['Only evaluates flags. It reads no rule and no other config.', ['config:flag:evaluate']],
} satisfies Record<string, [about: string, permissions: Permission[]]>;

type Preset = keyof typeof PRESETS;

export function showApiKey(project: string | undefined, created: Schemas['CreatedApiKey']): void {
  if (project && created.monitor) return showMonitorKey(project, created);

  const { key, ...apiKey } = created;
  showOnce({
    title: `The secret of ${apiKey.name}`,
    label: 'Secret',
    text: key,
    kind: project && !apiKey.assistant ? 'wide' : undefined,
    below: (
      <>
        <Leftovers {...apiKey} />
        {apiKey.assistant ? (
          <p>
            Give it to <code>guardian mcp</code> as <code>GUARDIAN_TOKEN</code>. Its proposals appear in the Inbox of
            the key’s creator.
          </p>
        ) : (
          project && <Connect project={project} apiKey={apiKey} />
        )}
      </>
    ),
  });
}

function Choice(props: { name: string; about: string; isChosen: boolean; onChoose: () => void }): ReactElement {
  return (
    <label className="choice">
      <input type="radio" name="preset" checked={props.isChosen} onChange={props.onChoose} />
      <span>
        {props.name} <small>{props.about}</small>
      </span>
    </label>
  );
}

function Access({ project }: { project: string }): ReactElement {
  const [preset, setPreset] = useState<Preset>('A service');
  const [isCustom, setCustom] = useState(false);
  const [wantsSecrets, setWantsSecrets] = useState(false);
  const isPublic = preset === 'A browser';
  const permissions: Permission[] = PRESETS[preset][1];
  return (
    <>
      <fieldset className="explained">
        <legend>Who uses it</legend>
        {(Object.keys(PRESETS) as Preset[]).map((name) => (
          <Choice
            key={name}
            name={name}
            about={PRESETS[name][0]}
            isChosen={!isCustom && name === preset}
            onChoose={() => {
              setPreset(name);
              setCustom(false);
            }}
          />
        ))}
        <Choice
          name="Custom"
          about="You choose each permission."
          isChosen={isCustom}
          onChoose={() => setCustom(true)}
        />
      </fieldset>
      {!isCustom && permissions.map((name) => <input key={name} type="hidden" name="permissions" value={name} />)}
      {isCustom ? (
        <PermissionFields
          all={KEY_PERMISSIONS}
          chosen={[...permissions, ...(wantsSecrets && !isPublic ? [SECRETS] : [])]}
        />
      ) : isPublic ? (
        <Notice>
          A web page may publish this key. Anyone can then evaluate the flags in its scope, so limit it to one
          environment. An operator adds the origin of the page to the setting <code>http.cors_origins</code>.
        </Notice>
      ) : (
        <div className="explained">
          <PermissionChoice
            value={SECRETS}
            checked={wantsSecrets}
            onChange={(event) => setWantsSecrets(event.target.checked)}
          />
          <small>An application needs this for a config with a password. Whoever has the key then sees it too.</small>
        </div>
      )}
      {preset === 'A pipeline' && !isCustom && (
        <Notice>
          Schemas belong to the whole project, so only a key for all environments and keys may change them.
        </Notice>
      )}
      <ScopeFields project={project} isCredential />
    </>
  );
}

function PlatformAccess(): ReactElement {
  return (
    <>
      <Notice>
        Its permissions apply in every project, including later ones. Choose only those that the program needs.
      </Notice>
      <PermissionFields all={PLATFORM_KEY_PERMISSIONS} chosen={[]} />
    </>
  );
}

function Expiry(): ReactElement {
  return (
    <Select
      label="Expires"
      name="days"
      options={[
        ['', 'Never'],
        ['7', 'In 7 days'],
        ['90', 'In 90 days'],
        ['365', 'In a year'],
      ]}
    />
  );
}

function Fields({ project, isOnlyForAssistant }: { project?: string; isOnlyForAssistant: boolean }): ReactElement {
  const [isAssistant, setAssistant] = useState(isOnlyForAssistant);
  return (
    <>
      <div className="side-by-side">
        <Field label="Name" name="name" required maxLength={100} hint="The program that uses it." />
        {isAssistant ? <AssistantExpiry /> : <Expiry />}
      </div>
      {project && !isOnlyForAssistant && (
        <Checkbox
          label="For an assistant"
          checked={isAssistant}
          onChange={({ target }) => setAssistant(target.checked)}
        />
      )}
      {!project ? (
        <PlatformAccess />
      ) : isAssistant ? (
        <>
          <input type="hidden" name="assistant" value="true" />
          <AssistantLimits />
          <ScopeFields project={project} />
        </>
      ) : (
        <Access project={project} />
      )}
      {!isAssistant && <NetworksField />}
    </>
  );
}

/** Without a project, the key belongs to the platform. */
export function createApiKey(project?: string, isOnlyForAssistant = false): void {
  ask({
    title: isOnlyForAssistant ? 'New API key for an assistant' : project ? 'New API key' : 'New platform API key',
    submit: 'Create API key',
    content: <Fields project={project} isOnlyForAssistant={isOnlyForAssistant} />,
    action: async (values) => {
      const days = Number(values.text('days'));
      const body = {
        name: values.text('name'),
        ...(values.text('assistant') ? { assistant: true } : { permissions: somePermissionsOf(values) }),
        expires_at: days ? new Date(Date.now() + days * DAY_MS).toISOString() : undefined,
        networks: networksOf(values),
        ...(project ? scopeOf(values) : {}),
      };
      const call = apiKeyCalls(project).create(body);
      showApiKey(project, (await send(call)).body);
    },
  });
}
