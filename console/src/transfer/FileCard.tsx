// One chosen file: its key, what it does to its config and to secrets, or why it cannot be imported.
import { useMemo, useState, type ReactElement, type ReactNode } from 'react';
import type { ConfigSource } from '../config/source';
import { Badge, Button, Checkbox, Copyable, Field, Select } from '../ui/controls';
import { shell, valueName } from '../ui/format';
import { Failure, Notice } from '../ui/states';
import type { Keeps } from './files/flat';
import type { Reading } from './files/read';
import type { Choices, Plan } from './plan';
import { inspect, isWithin } from './suspects';

export interface ChosenFile extends Choices {
  id: number;
  file: File;
  reading: Reading;
  keeps?: Keeps;
}

export interface FileState {
  chosen: ChosenFile;
  keyFault?: string;
  /** The config could not be read, or the server refuses its new document. */
  error?: Error | null;
  source?: ConfigSource;
  plan?: Plan;
}

interface Props extends FileState {
  project: string;
  environment: string;
  onChange: (next: Partial<Choices>) => void;
  onKeep: (next: Keeps) => void;
  onRemove: () => void;
}

const Pointers = ({ all }: { all: string[] }): ReactElement => <code>{all.map(valueName).join(', ')}</code>;

function Escapes({ chosen: { reading, keeps }, onKeep }: Props): ReactNode {
  if (!reading.escaped) return null;
  const names = <code>{reading.escaped.join(', ')}</code>;
  const isKept = !!keeps?.backslashes;
  return (
    <Notice tone={isKept ? undefined : 'warn'}>
      <div className="stack">
        {isKept ? (
          <p>The backslashes in {names} stay as the file has them.</p>
        ) : (
          <p>
            The backslashes in {names} are read as escapes, and are not stored: <code>\n</code> becomes a line break,
            and <code>\t</code> a tab. That breaks a path such as <code>C:\new</code>.
          </p>
        )}
        <div>
          <Button onClick={() => onKeep({ backslashes: !isKept })}>
            {isKept ? 'Read backslashes as escapes' : 'Keep backslashes as text'}
          </Button>
        </div>
      </div>
    </Notice>
  );
}

function StoredSecrets({ chosen, plan: { secrets, canKeep }, onChange }: Props & { plan: Plan }): ReactNode {
  const { kept, replaced, removed } = secrets;
  if (kept.length + replaced.length + removed.length === 0) return null;
  return (
    <Notice tone={replaced.length + removed.length > 0 ? 'warn' : undefined}>
      {kept.length > 0 && (
        <p>
          Keeps its secret value, whatever the file has: <Pointers all={kept} />
        </p>
      )}
      {replaced.length > 0 && (
        <p>
          Gets the value from the file, and stays secret: <Pointers all={replaced} />
        </p>
      )}
      {removed.length > 0 && (
        <p>
          This secret is removed, because the file lacks it: <Pointers all={removed} />
        </p>
      )}
      {canKeep && (
        <Checkbox
          label="Keep the stored secrets"
          checked={chosen.keepsSecrets}
          onChange={(event) => onChange({ keepsSecrets: event.target.checked })}
        />
      )}
    </Notice>
  );
}

function NewSecrets({ chosen: { key, reading, sealed }, plan, onChange }: Props): ReactElement {
  const { fields, suspects, encrypted } = useMemo(() => inspect(key, reading.json ?? ''), [key, reading.json]);
  const isPlain = (pointer: string): boolean => !isWithin(pointer, Object.values(plan?.secrets ?? {}).flat());
  // A large document has thousands of fields.
  const [isOpen, setOpen] = useState(false);
  const toggle = (pointer: string): void =>
    onChange({ sealed: sealed.includes(pointer) ? sealed.filter((one) => one !== pointer) : [...sealed, pointer] });
  const box = (pointer: string): ReactElement => (
    <Checkbox
      key={pointer}
      label={
        <span>
          Make <Pointers all={[pointer]} /> secret
        </span>
      }
      checked={sealed.includes(pointer)}
      onChange={() => toggle(pointer)}
    />
  );
  const likely = suspects.filter(isPlain);
  const added = sealed.filter(isPlain);
  const rest = fields.filter((pointer) => isPlain(pointer) && !likely.includes(pointer));
  return (
    <>
      {encrypted.length > 0 && (
        <Notice tone="warn">
          Another tool has encrypted <Pointers all={encrypted} />. Guardian cannot decrypt that, and stores it as it is.
        </Notice>
      )}
      {likely.length > 0 && (
        <Notice tone={likely.every((pointer) => sealed.includes(pointer)) ? undefined : 'warn'}>
          <p>These values look like passwords. Every viewer can read one that is not secret, also in the history.</p>
          {likely.map(box)}
        </Notice>
      )}
      {rest.length > 0 && (
        <details onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary>Make {likely.length > 0 && 'other '}fields secret</summary>
          <div className="choices">{isOpen && rest.map(box)}</div>
        </details>
      )}
      {added.length > 0 && (
        <p className="muted">
          New secrets: <Pointers all={added} />. Applications then need the permission to read secrets (
          <code>config:secret:read</code>) for this config.
        </p>
      )}
    </>
  );
}

function TomlCommand({ project, environment, chosen: { key, file } }: Props): ReactElement {
  const place = ['-p', project, '-e', environment || 'ENVIRONMENT'];
  return (
    <Copyable label="Command" text={shell(['guardian', 'set', key || 'KEY', `@${file.name}`, ...place, '--dry-run'])} />
  );
}

function effectOf({ own, effective }: ConfigSource, { base, operation }: Plan, environment: string): string {
  if (own?.meta.mode === 'hide')
    return `${environment} hides this config. It gets it again, with the content of the file.`;
  if (!effective) return `Creates the config in ${environment}.`;
  const layer = own ? `Replaces version ${own.meta.version} in ${environment}.` : '';
  if (!base) return layer;
  return operation.mode === 'merge'
    ? `${layer} Fields that the file lacks come from ${base}, and null removes a field.`
    : `${layer} ${environment} then inherits nothing of this config from ${base}.`;
}

export function FileCard(props: Props): ReactElement {
  const { chosen, keyFault, error, source, plan, environment, onChange, onKeep, onRemove } = props;
  const { json, exported, hasVariables, isToml } = chosen.reading;
  const fault = exported
    ? 'An export of Guardian is imported on its own. Remove it, or the other files.'
    : chosen.reading.fault;
  return (
    <li className="panel stack chosen-file" aria-label={chosen.file.name}>
      <div className="row">
        <strong className="code">{chosen.file.name}</strong>
        {fault && <Badge tone="bad">cannot be imported</Badge>}
        {source && (source.effective ? <Badge tone="warn">replaces</Badge> : <Badge tone="good">new</Badge>)}
        <span className="push">
          <Button tone="quiet" icon="close" aria-label={`Remove ${chosen.file.name}`} onClick={onRemove} />
        </span>
      </div>
      {fault && <Failure error={new Error(fault)} />}
      {isToml && <TomlCommand {...props} />}
      {hasVariables && (
        <div>
          <Button onClick={() => onKeep({ variables: true })}>Keep variables as text</Button>
        </div>
      )}
      <Escapes {...props} />
      {json !== undefined && (
        <div className="filters">
          <Field
            label="Key"
            className="code"
            size={32}
            value={chosen.key}
            aria-invalid={!!keyFault}
            onChange={(event) => onChange({ key: event.target.value })}
          />
          {plan?.base && (
            <Select
              label="The file is"
              value={chosen.merges ? 'merge' : 'replace'}
              options={[
                ['replace', 'The whole config'],
                ['merge', `Only what differs from ${plan.base}`],
              ]}
              onChange={(event) => onChange({ merges: event.target.value === 'merge' })}
            />
          )}
        </div>
      )}
      {keyFault && (
        <p className="refused" role="alert">
          {keyFault}
        </p>
      )}
      {error && <Failure error={error} />}
      {source && plan && <p className="muted">{effectOf(source, plan, environment)}</p>}
      {json?.startsWith('"') && (
        <Notice tone="warn">
          The whole file is one text, without fields. In YAML, a field needs a space after its colon.
        </Notice>
      )}
      {plan && <StoredSecrets {...props} plan={plan} />}
      {plan && <NewSecrets {...props} />}
    </li>
  );
}
