// The order in which a rollout will take its environments, and those that will not test the change.
import type { ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { Notice } from '../ui/states';
import { orderText, skippedText } from './order';

export function OrderNotice({ readers }: { readers?: Schemas['Readers'] | null }): ReactNode {
  const ordered = readers?.order && orderText(readers.order);
  const skipped = readers?.order && skippedText(readers.order);
  if (!ordered && !skipped) return null;
  return (
    <Notice tone={skipped ? 'warn' : undefined}>
      {ordered && <p>{ordered}</p>}
      {skipped && <p>{skipped}</p>}
    </Notice>
  );
}
