// Turns a flag on, with the rules that the screen shows, or kills it. No draft ever delays a kill.
import { type UseMutationResult } from '@tanstack/react-query';
import { useMemo, type ReactElement, type ReactNode } from 'react';
import { useAction } from '../api/action';
import { reload } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import { readSource } from '../config/source';
import { textAt } from '../json/text';
import { Button } from '../ui/controls';
import { tell } from '../ui/dialogs';
import { Failure, Notice } from '../ui/states';
import { Outcome, WrittenLoss, reviewEdits } from './changes';
import { editsOf, isOn, targetingOf } from './definition';
import { draftedIn, haveSameForm, type FlagDraft } from './draft';
import { killOf, killRule, offVariantOf } from './kill';
import { edited, switched, type Edit } from './layer';
import { usePending } from './pending';
import { DISABLED_MEANS } from './words';
import { flagOf, readBelow } from './writes';

interface Props {
  place: ConfigPlace;
  /** The saved flag, as the page has it. */
  shown: string;
  /** The form on the page, if it has unsaved changes. */
  draft?: FlagDraft;
  refusal?: string;
}

function DraftsLeft({ environments }: { environments: string[] }): ReactNode {
  if (environments.length === 0) return null;
  return (
    <Notice tone="warn">
      Your unsaved changes to this flag in {environments.join(', ')} stay a draft, and do not apply.
    </Notice>
  );
}

async function reviewOn({ place, shown, draft }: Props): Promise<void> {
  const { key, environment } = place;
  const source = await readSource(place);
  const { own } = source;
  const { text } = flagOf(place, source);
  if (!haveSameForm(shown, text)) {
    void reload();
    throw new Error('Someone has just changed this flag. Check its rules, and try again.');
  }
  const noteOf = (outcome: ReactNode): ReactNode => (
    <>
      {draft && <Notice>This also saves your changes to the variants and the targeting.</Notice>}
      {draft && <WrittenLoss environment={environment} draft={draft} />}
      <DraftsLeft environments={draftedIn(place).filter((name) => name !== environment)} />
      {outcome}
    </>
  );
  const change = {
    title: `Turn ${key} on in ${environment}`,
    submit: draft ? 'Save and turn on' : 'Turn on',
    done: `${key} is on in ${environment}.`,
    message: `Turn ${key} on`,
    onDone: draft?.discard,
  };
  const kill = killOf(text);
  const drafted = draft ? editsOf(draft.document, draft.form) : [];
  const revives = kill && !drafted.some(([[name]]) => name === 'targeting');
  const revival: Edit[] = revives ? [[['targeting'], kill.kept]] : [];
  const edits = [switched(true), ...revival, ...drafted];
  if (!draft && own?.meta.mode === 'merge' && killOf(own.text)?.isInherited) {
    // The layer inherits the rule again, unless it would inherit a kill.
    const below = await readBelow(place);
    if (!below || !killOf(below)) {
      const inheriting = { ...own, text: edited(own.text, [[['targeting'], undefined]]) };
      const after = edited(text, below ? [switched(true), [['targeting'], targetingOf(below)]] : edits);
      const done = `${key} has the rules of its base again in ${environment}.`;
      const note = noteOf(<BaseRules shown={shown} after={below && after} />);
      return reviewEdits(place, { ...source, own: inheriting }, [switched(true)], { ...change, done, note }, after);
    }
  }
  return reviewEdits(place, source, edits, { ...change, note: noteOf(<Outcome after={edited(text, edits)} />) });
}

/** A killed flag shows the rules that it had. `after` is absent if the caller may not read the base. */
function BaseRules({ shown, after }: { shown: string; after?: string }): ReactElement {
  if (!after) return <Notice>The flag gets the rules of its base again. They may have changed since the kill.</Notice>;
  return (
    <>
      {!haveSameForm(shown, after) && (
        <Notice tone="warn">
          The rules of the base have changed since the kill. The flag gets the following ones, not those on its page.
        </Notice>
      )}
      <Outcome after={after} />
    </>
  );
}

/** A flag that cannot be killed is disabled. */
async function reviewKill(place: ConfigPlace): Promise<void> {
  const { key, environment } = place;
  const source = await readSource(place);
  const { own } = source;
  const { text, meta } = flagOf(place, source);
  const variant = killOf(text)?.variant ?? offVariantOf(text);
  const drafts = <DraftsLeft environments={draftedIn(place).filter((name) => name === environment)} />;
  const isRuleSecret = meta.secrets?.some((pointer) => /^($|\/state|\/targeting)/.test(pointer));
  if (!variant || isRuleSecret) {
    return reviewEdits(place, source, [switched(false)], {
      title: `Disable ${key} in ${environment}`,
      submit: 'Disable flag',
      done: `${key} is disabled in ${environment}.`,
      message: `Disable ${key}`,
      note: (
        <>
          <Notice tone="warn">
            This flag has {isRuleSecret ? 'a secret rule' : 'no variant that is named off or is false'}, so it cannot be
            killed, only disabled. {DISABLED_MEANS} That value may be the feature itself.
          </Notice>
          {drafts}
        </>
      ),
    });
  }
  const isInherited =
    !own || (own.meta.mode === 'merge' && (killOf(own.text)?.isInherited ?? !textAt(own.text, ['targeting'])));
  const rule = killRule({ variant, kept: targetingOf(text), isInherited });
  return reviewEdits(place, source, [switched(true), [['targeting'], rule]], {
    title: `Kill ${key} in ${environment}`,
    submit: 'Kill flag',
    done: `${key} is killed in ${environment}. Everyone gets ${variant}.`,
    message: `Kill ${key}`,
    note: (
      <>
        <Notice>
          Once the flag is killed, everyone gets the variant <code>{variant}</code>, which is{' '}
          <code>{textAt(text, ['variants', variant])}</code>. The rules are kept, and return when you turn the flag on.
        </Notice>
        {drafts}
      </>
    ),
  });
}

interface Switching {
  on: boolean;
  refusal?: string;
  opening: UseMutationResult<void, Error, void>;
}

/** With `isComingOn`, the flag counts as on, whatever its stable document says. */
function useSwitching(props: Props, isComingOn = false): Switching {
  const { place, shown, draft, refusal } = props;
  const on = useMemo(() => isOn(shown), [shown]) || isComingOn;
  const opening = useAction({
    mutationFn: () => (on ? reviewKill(place) : reviewOn(props)),
    onError: (error) => tell(`${place.key} is not changed`, <Failure error={error} />),
  });
  return { on, opening, refusal: refusal ?? (on ? undefined : draft?.obstacle) };
}

/** Shows the saved state. A click opens the review of the other one. */
export function Switch(props: Props): ReactElement {
  const { place } = props;
  const { on, refusal, opening } = useSwitching(props);
  return (
    <Button
      role="switch"
      aria-checked={on}
      aria-label={`${place.key} in ${place.environment}`}
      aria-busy={opening.isPending}
      refusal={refusal}
      onClick={() => opening.mutate()}
    >
      <span className="switch-track" />
    </Button>
  );
}

/** The switch as a button that says what it does. During a rollout that a kill would abort, it is the kill switch. */
export function SwitchButton(props: Props): ReactElement {
  const { project, environment, key } = props.place;
  const pending = usePending(project).of(environment, key);
  const isRolling = pending.some(({ state, impact }) => state === 'rolling' && impact.automatic);
  const { on, refusal, opening } = useSwitching(props, isRolling);
  return (
    <Button
      tone={on ? 'danger' : undefined}
      icon={on ? 'pause' : 'check'}
      aria-busy={opening.isPending}
      refusal={refusal}
      onClick={() => opening.mutate()}
    >
      {on ? 'Kill switch' : props.draft ? 'Save and turn on' : 'Turn on'}
    </Button>
  );
}
