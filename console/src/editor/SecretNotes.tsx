// Above the editor of a config with secrets: what the user has to type again, and why.
import type { ReactElement } from 'react';
import type { ConfigSource } from '../config/source';
import { sealedValues } from '../json/secret';
import { stepsOf, textAt } from '../json/text';
import { valueName } from '../ui/format';
import { Notice } from '../ui/states';
import { lostSecrets, type Draft } from './configDraft';

export function SecretNotes({ draft, source }: { draft: Draft; source: ConfigSource }): ReactElement {
  const own = source.own?.text ?? '';
  const isShown = (pointer: string): boolean =>
    [draft.text, source.effective?.text ?? ''].some((text) => textAt(text, stepsOf(pointer)) !== undefined);
  const all = lostSecrets(draft);
  const lost = all.filter(isShown);
  const gone = all.filter((pointer) => !isShown(pointer));
  const foreign = draft.mode === draft.origin.mode ? [] : [...sealedValues(draft.text)];
  const inherited = foreign.filter(([, ciphertext]) => !own.includes(ciphertext)).map(([pointer]) => pointer);
  return (
    <>
      {lost.length > 0 && (
        <Notice tone="warn">
          A draft does not keep secrets. Type <code>{lost.map(valueName).join(', ')}</code> again.
        </Notice>
      )}
      {gone.length > 0 && (
        <Notice tone="warn">
          A draft does not keep new secret fields. Add <code>{gone.map(valueName).join(', ')}</code> again.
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
