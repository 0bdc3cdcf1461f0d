// What an API key leaves behind after its revocation, or after a rotation without an overlap.
import type { ReactElement } from 'react';
import type { Schemas } from '../api/request';
import { counted } from '../ui/format';
import { Notice } from '../ui/states';

export function Leftovers({ withdrawn = [], remaining = [], unlisted = 0 }: Schemas['KeyLeftovers']): ReactElement {
  return (
    <>
      {withdrawn.length > 0 && (
        <Notice>
          These requests of the key have ended: <code>{withdrawn.join(', ')}</code>. Retry repeats one that you want.
        </Notice>
      )}
      {remaining.length + unlisted > 0 && (
        <Notice tone="warn">
          <p>What the key has created stays valid. After a leak, revoke what you do not recognise.</p>
          <ul className="violations" aria-label="Still valid">
            {remaining.map(({ kind, id }) => (
              <li key={`${kind} ${id}`}>
                {kind.replace('api_', 'API ').replace('_', ' ')} <code>{id}</code>
              </li>
            ))}
            {unlisted > 0 && <li>{counted(unlisted, 'unlisted item')}</li>}
          </ul>
        </Notice>
      )}
    </>
  );
}
