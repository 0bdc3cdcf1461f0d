// What a dry run says that a change would do. Environments with the same differences share one diff.
import { useState, type ReactElement, type ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { SecretWarnings } from '../secrets/notices';
import { Badge, Button, EnvironmentBadge, EnvironmentBadges } from '../ui/controls';
import { Diff, isLong } from '../ui/Diff';
import { counted, sentence } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Failures, Notice } from '../ui/states';
import type { DryRun } from './dryRun';
import { environmentsOf, gapsOf, grouped, isUnreadable } from './gaps';
import './review.css';

/** More effects than this start closed. */
const OPEN_MAX = 10;

export function isNothing(dryRun: DryRun): boolean {
  return dryRun.unchanged === true || (dryRun.effects ?? []).every(({ action }) => action === 'unchanged');
}

/** The number of diffs that start closed or cut. */
export function foldedCount(effects: Schemas['Effect'][]): number {
  return grouped(effects).filter(
    ({ effect }, at) => !isUnreadable(effect) && (at >= OPEN_MAX || isLong(effect.text ?? '')),
  ).length;
}

/** Says what a review cannot show. */
export function Gaps({ gaps }: { gaps: string[] }): ReactNode {
  if (gaps.length === 0) return null;
  return (
    <div className="notice bad" role="alert">
      <Icon name="alert" />
      <div>
        <strong>You do not see all of this change</strong>
        {gaps.map((gap) => (
          <p key={gap}>{gap}</p>
        ))}
      </div>
    </div>
  );
}

/** `onWhole` runs when the user unfolds all of them. */
export function Diffs({ effects, onWhole }: { effects: Schemas['Effect'][]; onWhole?: () => void }): ReactElement {
  const [isWhole, setWhole] = useState(false);
  const [groups, folded] = [grouped(effects), isWhole ? 0 : foldedCount(effects)];
  const unfold = (): void => {
    setWhole(true);
    onWhole?.();
  };
  return (
    <>
      {folded > 0 && (
        <Notice tone="warn">
          <div className="row">
            Not everything is in view: {counted(folded, 'difference')} below {folded === 1 ? 'is' : 'are'} folded or cut
            short.
            <Button onClick={unfold}>Unfold all</Button>
          </div>
        </Notice>
      )}
      {groups.map(({ effect, name, environments, gap }, at) => (
        <details key={at} className="panel effect" open={isWhole || at < OPEN_MAX}>
          <summary>
            {isUnreadable(effect) ? 'Other documents' : <code>{name}</code>}
            <Badge tone={effect.action === 'delete' ? 'bad' : undefined}>
              {effect.action}
              {effect.kind !== 'config' && !isUnreadable(effect) && ` ${effect.kind.replace('api_key', 'API key')}`}
            </Badge>
            {gap && <Badge tone="bad">{effect.text && !isUnreadable(effect) ? 'incomplete' : 'not shown'}</Badge>}
            <span className="push">
              <EnvironmentBadges names={environments} />
            </span>
          </summary>
          {gap && <p>{gap}</p>}
          {effect.text
            ? !isUnreadable(effect) && <Diff text={effect.text} isWhole={isWhole} onWhole={unfold} />
            : effect.kind === 'config' &&
              !gap && <p className="muted">No value changes. Its schema or the way it inherits may change.</p>}
        </details>
      ))}
    </>
  );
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
  const shown = effects.map((effect) => ({ ...effect, text: effect.text ?? diff }));
  return (
    <>
      <Gaps gaps={gapsOf(shown)} />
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
      <Diffs effects={shown} />
    </>
  );
}
