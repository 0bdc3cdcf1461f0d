// The changed configs that instances read only at their start.
import type { ReactNode } from 'react';
import type { Schemas } from '../api/request';
import { Notice } from '../ui/states';
import { named } from './gaps';

export function AtStart({ readers }: { readers?: Schemas['Readers'] | null }): ReactNode {
  const keys = (readers?.at_start ?? []).map(({ environment, key }) => `${key} in ${environment}`);
  if (keys.length === 0) return null;
  return (
    <Notice>
      <p>
        {readers?.only_at_start ? 'The' : 'Some'} instances read <strong>{named(keys)}</strong> only at their start.
        They keep the earlier value until they restart, so only a restart tests the change there.
      </p>
    </Notice>
  );
}
