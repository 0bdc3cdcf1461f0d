// The commands for a transaction of drafts, without the plaintext of its secrets.
import { concealed, plainSecrets } from '../json/secret';
import { ANY } from '../json/shape';
import { compact, setAt } from '../json/text';
import type { Change } from '../review/Review';
import { PLACEHOLDER } from '../secrets/commands';
import { sealedBy } from '../secrets/secrecy';
import { Commands } from '../ui/CopyAs';
import type { Part } from './transaction';

export function transactionCommands(parts: Part[]): Change['commands'] {
  return (call, result) => {
    // Only the server knows which values a schema makes secret.
    if (!result) return <p className="muted">The command is shown once the server accepts the change.</p>;
    const hidden = parts.reduce((body, { place, draft, named }, at) => {
      const layer = compact(draft.text);
      const typed = plainSecrets(layer, [...named, ...(draft.found ?? []), ...sealedBy(result, place)], ANY);
      if (typed.length === 0) return body;
      // The body has to stay JSON until the last part is done.
      return setAt(body, ['operations', at, 'content'], concealed(layer, typed));
    }, call.body ?? '');
    return (
      <>
        <Commands call={{ ...call, body: concealed(hidden, [], PLACEHOLDER) }} />
        {hidden !== call.body && (
          <p className="muted">
            Replace <code>{PLACEHOLDER}</code> with the value as JSON, where the history of your shell does not keep it.
          </p>
        )}
      </>
    );
  };
}
