// The choice that makes a change temporary.
import type { ReactElement } from 'react';
import { DURATION } from '../rollout/plan';
import { Checkbox, Field } from '../ui/controls';

interface Props {
  /** As it is typed. Without it, the change is permanent. */
  value?: string;
  onChange: (next?: string) => void;
}

export function TemporaryBox({ value, onChange, isFixed }: Props & { isFixed?: boolean }): ReactElement {
  return (
    <Checkbox
      label="Temporary"
      checked={value !== undefined}
      disabled={isFixed}
      onChange={({ target }) => onChange(target.checked ? '1h' : undefined)}
    />
  );
}

export function DurationField({ value, onChange }: Props): ReactElement {
  return (
    <Field
      label="Duration"
      required
      pattern={DURATION}
      hint="Such as 30m, 1h or 2d, from when it is applied. Then its values return by themselves."
      value={value}
      onChange={(event) => onChange(event.target.value)}
    />
  );
}
