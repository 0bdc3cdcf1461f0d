// What a dry run says that a change would do. Environments with the same differences share one diff.
import type { ReactElement, ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { SecretWarnings } from '../secrets/notices';
import { Badge, EnvironmentBadge, EnvironmentBadges } from '../ui/controls';
import { Diff } from '../ui/Diff';
import { counted, sentence } from '../ui/format';
import { Failures, Notice } from '../ui/states';
import type { DryRun } from './dryRun';
import './review.css';

/** More effects than this start closed. */
const OPEN_MAX = 10;

interface Group {
  effect: Schemas['Effect'];
  name: string;
  environments: string[];
}

export function isNothing(dryRun: DryRun): boolean {
  return dryRun.unchanged === true || (dryRun.effects ?? []).every(({ action }) => action === 'unchanged');
}

function grouped(effects: Schemas['Effect'][]): Group[] {
  const groups = new Map<string, Group>();
  for (const effect of effects.filter(({ action }) => action !== 'unchanged')) {
    const [, first = effect.name, ...rest] = effect.name.split('/');
    const isConfig = effect.kind === 'config';
    const name = isConfig ? rest.join('/') : first;
    const id = [effect.kind, effect.action, name, effect.text?.replace(/^--- .*\n\+\+\+ .*\n/, '')].join('\n');
    const group = groups.get(id) ?? { effect, name, environments: [] };
    if (isConfig) group.environments.push(first);
    groups.set(id, group);
  }
  return [...groups.values()];
}

/** The environments in which a config changes. */
export function environmentsOf(effects: Schemas['Effect'][]): string[] {
  return [...new Set(grouped(effects).flatMap((group) => group.environments))];
}

export function Diffs({ effects }: { effects: Schemas['Effect'][] }): ReactNode {
  return grouped(effects).map(({ effect, name, environments }, at) => (
    <details key={at} className="panel effect" open={at < OPEN_MAX}>
      <summary>
        <code>{name}</code>
        <Badge tone={effect.action === 'delete' ? 'bad' : undefined}>
          {effect.action}
          {effect.kind !== 'config' && ` ${effect.kind}`}
        </Badge>
        <span className="push">
          <EnvironmentBadges names={environments} />
        </span>
      </summary>
      {effect.text ? (
        <Diff text={effect.text} />
      ) : (
        effect.kind === 'config' && <p className="muted">No value changes that you may read.</p>
      )}
    </details>
  ));
}

/** `children` go between the verdict and the differences. */
export function Effects({
  result,
  diff,
  children,
}: {
  result: DryRun;
  diff?: string;
  children: ReactNode;
}): ReactElement {
  const { effects = [], unbound = [], warnings = [], failures, failing_documents } = result;
  if (isNothing(result)) return <Notice>Nothing would change.</Notice>;
  const reached = environmentsOf(effects);
  return (
    <>
      <Notice tone="good">
        <div className="row">
          The server accepts this change.
          {reached.length > 0 && (
            <span className="row push" role="group" aria-label="Environments reached">
              It reaches{' '}
              {reached.map((name) => (
                <EnvironmentBadge key={name} name={name} />
              ))}
            </span>
          )}
        </div>
      </Notice>
      {unbound.length > 0 && (
        <Notice tone="warn">
          These configs lose their schema:{' '}
          {unbound.map(({ environment, key }) => `${key} in ${environment}`).join(', ')}.
        </Notice>
      )}
      {warnings.map((warning, at) => (
        <Notice key={at} tone="warn">
          {typeof warning === 'string' ? (
            sentence(warning)
          ) : (
            <>
              <code>{warning.pointer}</code> {warning.message}
            </>
          )}
        </Notice>
      ))}
      {!!failing_documents && (
        <Notice tone="warn">
          {counted(failing_documents, 'document')} would fail, and stay until the next change.
          <Failures failures={failures ?? []} total={failing_documents} />
        </Notice>
      )}
      <SecretWarnings effects={effects} />
      {children}
      <Diffs effects={effects.map((effect) => ({ ...effect, text: effect.text ?? diff }))} />
    </>
  );
}
