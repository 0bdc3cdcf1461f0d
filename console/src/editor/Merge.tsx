// Shown when the config changed during an edit: the other change, and a choice for each value that both touched.
import { useMemo, type ReactElement } from 'react';
import type { ConfigPlace } from '../api/request';
import { excerpt } from '../json/lines';
import { threeWay, type Conflict } from '../json/merge';
import { MASK, concealed, plainSecrets } from '../json/secret';
import { stepsOf, textAt } from '../json/text';
import type { Secrecy } from '../secrets/secrecy';
import { Button } from '../ui/controls';
import { Form } from '../ui/dialogs';
import { counted } from '../ui/format';
import { Notice } from '../ui/states';
import { TextConflict } from '../ui/TextConflict';
import { OtherChange } from './OtherChange';

interface Side<Mode> {
  text: string;
  mode: Mode;
}

interface Props<Mode> {
  place: ConfigPlace;
  origin: Side<Mode>;
  mine: Side<Mode>;
  theirs: Side<Mode>;
  hasFault: boolean;
  /** The change request that the draft started from. */
  from?: number;
  secrecy: Secrecy;
  onMerged: (text: string, mode: Mode) => void;
}

function shortened(value = '(absent)'): string {
  const text = excerpt(value);
  return text.length > 300 ? `${text.slice(0, 300)}…` : text;
}

export function Merge<Mode>(props: Props<Mode>): ReactElement {
  const { place, origin, mine, theirs, hasFault, from, secrecy, onMerged } = props;
  // A merging layer and a whole document have no values in common, so the choice is between the two.
  const isWhole = mine.mode !== theirs.mode;
  const documents = useMemo(
    () => ({ origin: origin.text, mine: mine.text, theirs: theirs.text }),
    [origin.text, mine.text, theirs.text],
  );
  const conflicts = useMemo(
    () => (isWhole ? [{ pointer: '', ...documents }] : threeWay(documents).conflicts),
    [documents, isWhole],
  );
  const unseen = concealed(mine.text, plainSecrets(mine.text, secrecy.pointers, secrecy.shape));
  const mineOf = ({ pointer, mine: value }: Conflict): string | undefined =>
    unseen === mine.text ? value : value && (textAt(unseen, stepsOf(pointer)) ?? MASK);
  return (
    <section className="panel merge stack" aria-label="Merge">
      <Notice tone="warn">
        <OtherChange
          place={place}
          deed={`changed this config ${from ? `after #${from} was proposed` : 'while you were editing'}`}
        />
        <p>
          {hasFault
            ? 'Your draft is kept. Correct it, and then merge.'
            : conflicts.length === 0
              ? 'Your draft is kept, and touches other values. Merge to have both changes.'
              : `Your draft is kept. You both changed ${counted(conflicts.length, 'value')}.`}
        </p>
      </Notice>
      {!hasFault && (
        <Form
          submit="Merge into my draft"
          action={async ({ text }) => {
            const taken = new Set(
              conflicts.filter((_, at) => text(String(at)) === 'theirs').map(({ pointer }) => pointer),
            );
            const side = taken.has('') ? theirs : mine;
            onMerged((!isWhole && threeWay(documents, taken).text) || side.text, side.mode);
          }}
        >
          {conflicts.map((conflict, at) => (
            <fieldset key={conflict.pointer} className="panel conflict">
              <legend>
                <code>{conflict.pointer || 'The whole document'}</code>
              </legend>
              <label className="choice">
                <input type="radio" name={String(at)} value="mine" required />
                Keep mine: <code>{shortened(mineOf(conflict))}</code>
              </label>
              <label className="choice">
                <input type="radio" name={String(at)} value="theirs" />
                Take theirs: <code>{shortened(conflict.theirs)}</code>
              </label>
              <TextConflict
                before={conflict.theirs}
                after={mineOf(conflict)}
                names={{ before: 'their version', after: 'your draft' }}
              />
            </fieldset>
          ))}
        </Form>
      )}
    </section>
  );
}

interface DeletedProps {
  place: ConfigPlace;
  refusal?: string;
  onKeep: () => void;
}

/** A deleted config has no values to merge with, so the draft is kept whole or not at all. */
export function Deleted({ place, refusal, onKeep }: DeletedProps): ReactElement {
  return (
    <section className="panel merge stack" aria-label="Merge">
      <Notice tone="warn">
        <OtherChange place={place} deed="deleted this config while you were editing" />
        <p>Your draft is kept, with all its values and its schema. Discard it, or create the config again.</p>
      </Notice>
      <div>
        <Button tone="primary" refusal={refusal} onClick={onKeep}>
          Keep my draft as a new config
        </Button>
      </div>
    </section>
  );
}
