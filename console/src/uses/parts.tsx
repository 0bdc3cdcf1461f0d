// The last use in a list and on the page of a key, and its filter.
import { useEffect, useState, type ReactElement, type ReactNode } from 'react';
import type { ConfigPlace } from '../api/request';
import { useQueryString } from '../shell/links';
import { Button, Select } from '../ui/controls';
import { sentence } from '../ui/format';
import { Notice } from '../ui/states';
import { USE_FILTERS, describeUse, unknownReasons, type LastUse } from './lastUse';
import { useUseFilter, useUses, type Uses } from './useUses';
import './uses.css';

export function UseSelect(): ReactElement {
  const { set } = useQueryString();
  return (
    <Select
      label="Last use"
      value={useUseFilter()?.value ?? ''}
      options={[['', 'Any'], ...USE_FILTERS.map(({ value, text }): [string, string] => [value, text])]}
      onChange={(event) => set({ use: event.target.value })}
    />
  );
}

function UseText({ use, uses }: { use?: LastUse; uses: Uses }): ReactElement {
  const [now] = useState(Date.now);
  if (!use) return <span className="last-use">{uses.error ? 'Could not be read' : '…'}</span>;
  const { text, detail } = describeUse(use, now);
  return (
    <span className={use.state === 'unused' ? 'last-use unused' : 'last-use'} title={detail}>
      {text}
    </span>
  );
}

/** The last use of a key in all shown environments together. */
export function KeyUse({ uses, name }: { uses: Uses; name: string }): ReactElement {
  const { byKey, show } = uses;
  const isMissing = !byKey?.has(name);
  useEffect(() => {
    if (isMissing) show(name);
  }, [isMissing, name, show]);
  return <UseText use={byKey?.get(name)} uses={uses} />;
}

/** What stands above a list: why the uses could not be read, or why those that the filter finds are unknown. */
export function UseNotice({ uses, isListed }: { uses: Uses; isListed?: (key: string) => boolean }): ReactNode {
  const { byKey, filter, error, retry } = uses;
  if (error) {
    return (
      <Notice tone="warn">
        <div className="row">
          The last uses could not be read. {sentence(error.message)}
          <Button onClick={() => void retry()}>Try again</Button>
        </div>
      </Notice>
    );
  }
  if (filter?.state !== 'unknown' || !byKey) return null;
  const reasons = unknownReasons([...byKey.values()].filter(({ key }) => isListed?.(key) ?? true));
  return (
    reasons.length > 0 && (
      <Notice>
        {reasons.map(([brief, reason]) => (
          <p key={brief}>
            <strong>Unknown: {brief}.</strong> {reason}
          </p>
        ))}
      </Notice>
    )
  );
}

/** The last use in one environment and its heirs, with the reason if it is unknown. */
export function EnvironmentUse({ place: { project, environment, key } }: { place: ConfigPlace }): ReactElement {
  const [now] = useState(Date.now);
  const uses = useUses(project, { environment, prefix: key, isWhole: true });
  const use = uses.byKey?.get(key);
  const detail = uses.error
    ? sentence(uses.error.message)
    : use && use.state !== 'used' && describeUse(use, now).detail;
  return (
    <>
      <UseText use={use} uses={uses} />
      {detail && <small className="use-detail"> {detail}</small>}
    </>
  );
}
