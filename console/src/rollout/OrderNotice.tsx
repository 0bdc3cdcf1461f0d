// The order in which a rollout will take its environments, and those that will not test the change.
import type { ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { Notice } from '../ui/states';
import { skipsBakesAtStart } from './expectation';
import { orderText, skippedText } from './order';
import type { Plan } from './plan';

/** `plan` is that of the policy, unless the user has chosen another. */
export function OrderNotice({ impact, plan }: { impact?: Schemas['Impact']; plan?: Plan }): ReactNode {
  const order = impact?.readers?.order;
  if (!order) return null;

  const shown = plan ?? impact.policies.find(({ min_plan }) => min_plan)?.min_plan;
  const ordered = orderText(shown && skipsBakesAtStart(shown, impact) ? { ...order, bake_seconds: 0 } : order);
  const skipped = skippedText(order);
  if (!ordered && !skipped) return null;
  return (
    <Notice tone={skipped ? 'warn' : undefined}>
      {ordered && <p>{ordered}</p>}
      {skipped && <p>{skipped}</p>}
    </Notice>
  );
}
