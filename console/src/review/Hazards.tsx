// The hazards of a change, each with its cause and a box that allows it.
import type { ReactElement, ReactNode } from 'react';
import { messageOf } from '../alerts/kinds';
import { hazardOf, type Hazard } from '../api/hazard';
import { Checkbox } from '../ui/controls';
import { visible } from '../ui/Diff';
import { Icon } from '../ui/Icon';
import { Failure, ServerSentence } from '../ui/states';

const LABELS: Partial<Record<string, string>> = {
  plaintext: 'Store it as plaintext, which every viewer can read',
  in_use: 'Make the change, although a program may use what it affects',
  fragment: 'Leave the overrides as they are',
  new_buckets: 'Let its percentages select other users',
  idle_rule: 'Save the rule as it is',
  odd_user: 'Add the user exactly as written',
  less_protection: 'Let the policy demand less of this config',
  unknown_keyword: 'Keep the keyword, although it checks nothing',
};

interface Props {
  /** The failure of the last dry run. It is shown only if it is a hazard. */
  error: Error | null;
  allowed: Hazard[];
  onChange: (allowed: Hazard[]) => void;
  isLocked?: boolean;
}

/** Sealing does not reach the plaintext of other layers, so a change can have that hazard twice. */
const idOf = ({ name, canSeal }: Hazard): string => `${name} ${canSeal}`;

/** The server names one hazard at a time. An allowed one stays in view, so that the user can take that back. */
export function Hazards({ error, allowed, onChange, isLocked }: Props): ReactNode {
  const refused = hazardOf(error);
  const all = refused && !allowed.map(idOf).includes(idOf(refused)) ? [...allowed, refused] : allowed;
  return all.map((hazard) => {
    const isDecided = allowed.includes(hazard);
    const box = (label: string, isSealed: boolean): ReactElement => (
      <Checkbox
        label={label}
        checked={isDecided && hazard.isSealed === isSealed}
        disabled={isLocked}
        onChange={({ target }) => {
          const own = target.checked ? [{ ...hazard, isSealed }] : [];
          onChange(isDecided ? allowed.flatMap((one) => (one === hazard ? own : [one])) : [...allowed, ...own]);
        }}
      />
    );
    return (
      <div key={idOf(hazard)} className={`notice ${isDecided ? 'warn' : 'bad'}`} role="alert">
        <Icon name="alert" />
        <div className="stack">
          <p>
            <ServerSentence text={messageOf({ message: visible(hazard.cause) })} />
          </p>
          {hazard.canSeal && box('Store it as a secret. Applications then need the right to read secrets', true)}
          {box(LABELS[hazard.name] ?? 'Make the change all the same', false)}
        </div>
      </div>
    );
  });
}

/** The failure of a dry run before the review, which has the ways past a hazard. */
export function DraftFailure({ error }: { error: Error }): ReactElement {
  return <Failure error={error}>{hazardOf(error) && <p>Correct it, or decide in the review.</p>}</Failure>;
}
