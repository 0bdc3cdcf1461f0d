// The choice of how long a rotated secret stays valid. The server keeps one previous secret, so a rotation ends the one
// before it.
import type { ReactElement } from 'react';
import { At, Select } from '../ui/controls';
import { Notice } from '../ui/states';

interface Props {
  label: string;
  hint?: string;
  /** When the secret from before the last rotation ends. */
  previousEnd?: string | null;
  /** Who would lose that secret, as the start of a sentence. */
  holders: string;
}

export function Overlap({ label, hint, previousEnd, holders }: Props): ReactElement {
  return (
    <>
      {previousEnd && new Date(previousEnd) > new Date() ? (
        <Notice tone="warn">
          <strong>This ends the previous secret at once</strong>, whatever you choose below. The last rotation has left
          it valid until <At time={previousEnd} />. {holders} that still use it need the present secret first.
        </Notice>
      ) : (
        <p>Only one previous secret stays valid. Another rotation ends it at once.</p>
      )}
      <Select
        label={label}
        name="overlap"
        hint={hint}
        options={[
          ['86400', 'In a day'],
          ['3600', 'In an hour'],
          ['0', 'Now: it has leaked'],
        ]}
      />
    </>
  );
}
