// A masked value that can be revealed for a moment. Its plaintext is only in the state of this component.
import { useEffect, useState, type ReactElement } from 'react';
import { useRefusals } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import { readLayer } from '../config/source';
import { MASK } from '../json/secret';
import { pretty, stepsOf, textAt } from '../json/text';
import { Button } from '../ui/controls';
import { announce, tell } from '../ui/dialogs';
import { valueName } from '../ui/format';
import { Icon } from '../ui/Icon';
import { Failure } from '../ui/states';
import './secrets.css';

const SHOWN_MS = 30_000;

async function reveal(place: ConfigPlace, pointer: string): Promise<string> {
  const layer = await readLayer(place, { reveal: true });
  const text = layer && textAt(layer.text, stepsOf(pointer));
  if (text === undefined) throw new Error('The value was removed a moment ago.');
  return text.startsWith('"') ? String(JSON.parse(text)) : pretty(text);
}

async function copy(text: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    announce('The secret is copied.');
  } catch {
    announce('Select the text to copy it.');
  }
}

export function SecretValue({ place, pointer }: { place: ConfigPlace; pointer: string }): ReactElement {
  const refusal = useRefusals(place)('config:secret:read');
  const [plain, setPlain] = useState<string>();
  const [isReading, setReading] = useState(false);
  const isShown = plain !== undefined;
  useEffect(() => {
    if (!isShown) return;
    const hide = (): void => setPlain(undefined);
    const timer = setTimeout(hide, SHOWN_MS);
    document.addEventListener('visibilitychange', hide);
    return () => {
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', hide);
    };
  }, [isShown]);
  const show = (): void => {
    setReading(true);
    void reveal(place, pointer)
      .then(setPlain, (error: Error) => tell('The secret cannot be revealed', <Failure error={error} />))
      .finally(() => setReading(false));
  };
  const verb = isShown ? 'Hide' : 'Reveal';
  return (
    <div className="row secret">
      <Icon name="lock" />
      {isShown ? (
        <code translate="no">{plain}</code>
      ) : (
        <code role="img" aria-label="secret">
          {MASK}
        </code>
      )}
      <Button
        aria-label={`${verb} ${valueName(pointer)}`}
        aria-busy={isReading}
        refusal={!isShown && refusal}
        onClick={() => (isShown ? setPlain(undefined) : isReading || show())}
      >
        {verb}
      </Button>
      {isShown && <Button icon="copy" aria-label={`Copy ${valueName(pointer)}`} onClick={() => void copy(plain)} />}
    </div>
  );
}
