// Above the editor of a config with secrets: what the user has to type again, and why.
import type { ReactElement } from 'react';
import { sealedValues } from '../json/secret';
import { valueName } from '../ui/format';
import { Notice } from '../ui/states';
import { lostSecrets, type Draft } from './configDraft';

/** `own` is the saved layer of the environment. */
export function SecretNotes({ draft, own = '' }: { draft: Draft; own?: string }): ReactElement {
  const lost = lostSecrets(draft);
  const foreign = draft.mode === draft.origin.mode ? [] : [...sealedValues(draft.text)];
  const inherited = foreign.filter(([, ciphertext]) => !own.includes(ciphertext)).map(([pointer]) => pointer);
  return (
    <>
      {lost.length > 0 && (
        <Notice tone="warn">
          A draft does not keep secrets. Type <code>{lost.map(valueName).join(', ')}</code> again.
        </Notice>
      )}
      {inherited.length > 0 && (
        <Notice tone="warn">
          A layer that replaces the document cannot keep a secret of the base. Replace or remove{' '}
          <code>{inherited.map(valueName).join(', ')}</code>.
        </Notice>
      )}
    </>
  );
}
