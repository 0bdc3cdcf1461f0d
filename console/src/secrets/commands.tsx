// The commands for the write of a config, without the plaintext of its secrets.
import type { ApiRequest, ConfigPlace } from '../api/request';
import { writableLayer, type ConfigSource } from '../config/source';
import { concealed, plainSecrets } from '../json/secret';
import { compact, setAt, stepsOf, textAt } from '../json/text';
import type { Change } from '../review/Review';
import { Commands } from '../ui/CopyAs';
import { reverted, sealedBy, type Secrecy } from './secrecy';

/** It is no JSON, so the server refuses a command in which it is left. */
export const PLACEHOLDER = '<secret>';

/** The flags of `guardian set` for the parameters of a request; nothing if one has no flag. */
function flagsOf({ url }: ApiRequest): string[] | undefined {
  const parameters = [...new URLSearchParams(url.split('?')[1])];
  // The command makes a change in its turn without a flag.
  const chosen = parameters.filter(([name, value]) => name !== 'queue' && !(name === 'apply' && value === 'if_ready'));
  if (chosen.some(([name]) => !['message', 'propose', 'emergency', 'allow'].includes(name))) return undefined;
  return chosen.map(([name, value]) => (name === 'propose' ? '--propose' : `--${name}=${value}`));
}

export function writeCommands(place: ConfigPlace, source: ConfigSource, secrecy: Secrecy): Change['commands'] {
  return (call, result) => {
    if (!result && secrecy.hasSecrets)
      return <p className="muted">A change with secrets can be copied once the server accepts it.</p>;
    const pointers = [...secrecy.pointers, ...(result ? sealedBy(result, place) : [])];
    if (pointers.length === 0 && !secrecy.hasSecrets) return <Commands call={call} />;
    const body = call.body ?? '';
    const origin = writableLayer(source);
    const layer = textAt(body, ['content']) ?? '';
    const typed = plainSecrets(layer, pointers, secrecy.shape);
    const [first] = typed;
    if (first === undefined) return <Commands call={call} />;
    const isSealing = compact(layer) === compact(origin.text);
    // The prompt of the command takes one line of text, and changes nothing else.
    const hasCommand =
      typed.length === 1 &&
      (isSealing || /^"(?!.*\\n)/.test(textAt(layer, stepsOf(first)) ?? '')) &&
      compact(reverted(layer, origin.text, typed)) === compact(origin.text) &&
      textAt(body, ['mode']) === `"${origin.mode}"` &&
      !textAt(body, ['schema']) &&
      source.effective;
    const flags = hasCommand ? flagsOf(call) : undefined;
    return (
      <>
        <Commands
          call={{ ...call, body: setAt(body, ['content'], concealed(layer, typed, PLACEHOLDER)) }}
          command={
            flags && [
              'set',
              place.key,
              isSealing ? '--seal' : '--secret',
              first,
              '-p',
              place.project,
              '-e',
              place.environment,
              ...flags,
            ]
          }
        />
        <p className="muted">
          {flags && !isSealing && 'The command asks for the value. '}Replace <code>{PLACEHOLDER}</code> with the value
          as JSON, where the history of your shell does not keep it.
        </p>
      </>
    );
  };
}
