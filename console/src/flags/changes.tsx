// The reviews of changes to a flag, and its switch.
import { useMutation, type UseMutationResult } from '@tanstack/react-query';
import type { ReactElement, ReactNode } from 'react';
import type { ConfigPlace } from '../api/request';
import { hasCode } from '../api/transport';
import { readSource, type ConfigSource } from '../config/source';
import { textAt } from '../json/text';
import { dryRun, type DryRun } from '../review/dryRun';
import { review, type Change } from '../review/Review';
import { Button } from '../ui/controls';
import { tell } from '../ui/dialogs';
import { Failure, Notice } from '../ui/states';
import { isOn, targetingOf } from './definition';
import { killOf, killRule, offVariantOf } from './kill';
import { edited, switched, type Edit } from './layer';
import { SlowKill } from './rollouts';
import { OFF_MEANS, outlineOf, rulesInWords } from './words';
import { flagOf, putOf, readBelow, readHeirs, transactionOf, writeOf } from './writes';

/** What a flag does after a change, in words. */
export function Outcome({ after }: { after: string }): ReactElement {
  return (
    <Notice>
      <strong>After this change</strong> <p>{outlineOf(after)}</p>
      {rulesInWords(after).map((words, at) => (
        <p key={at} className="flag-words">
          Rule {at + 1}: {words}
        </p>
      ))}
    </Notice>
  );
}

/** Opens the review of edits to a flag as it is in `source`. `after` is the flag that results. */
export async function reviewEdits(
  place: ConfigPlace,
  source: ConfigSource,
  edits: Edit[],
  change: Omit<Change, 'call'>,
  after = edited(flagOf(place, source).text, edits),
): Promise<void> {
  const before = flagOf(place, source).text;
  const base = { environment: place.environment, before, after, revision: source.own?.meta.revision };
  const isRetargeted = textAt(before, ['targeting']) !== textAt(after, ['targeting']);
  const [below, heirs] = await Promise.all([readBelow(place), isRetargeted ? readHeirs(place, base) : undefined]);
  const { writes = [], misses = [] } = heirs ?? {};
  const own = writeOf(place, source, edits, below);
  const whole = writes.length > 0 ? transactionOf(place, [own, ...writes]) : undefined;
  // The review shows any other failure of the dry run.
  const isForbidden =
    whole &&
    (await dryRun(whole).then(
      () => false,
      (error: unknown) => hasCode(error, 'forbidden'),
    ));
  if (isForbidden) misses.push(...writes.map(({ environment }) => `${environment} has its own rules.`));
  const call = whole && !isForbidden ? whole : putOf(place, own);
  const describe = ({ impact }: DryRun): { note: ReactNode; done: string } => ({
    note: isOn(before) && !isOn(after) && <SlowKill impact={impact} />,
    done: change.done,
  });
  const note = (
    <>
      {change.note || <Outcome after={after} />}
      {misses.length > 0 && (
        <Notice tone="warn">This does not reach every environment. {[...new Set(misses)].join(' ')}</Notice>
      )}
    </>
  );
  review({ ...change, note, describe, call: () => call });
}

async function reviewOn(place: ConfigPlace): Promise<void> {
  const { key, environment } = place;
  const source = await readSource(place);
  const { own } = source;
  const { text } = flagOf(place, source);
  const change = {
    title: `Turn ${key} on in ${environment}`,
    submit: 'Turn on',
    done: `${key} is on in ${environment}.`,
    message: `Turn ${key} on`,
  };
  const kill = killOf(text);
  const edits: Edit[] = kill ? [switched(true), [['targeting'], kill.kept]] : [switched(true)];
  if (own?.meta.mode === 'merge' && killOf(own.text)?.isInherited) {
    // The layer inherits the rule again, unless it would inherit a kill.
    const below = await readBelow(place);
    if (!below || !killOf(below)) {
      const inheriting = { ...own, text: edited(own.text, [[['targeting'], undefined]]) };
      const after = edited(text, below ? [switched(true), [['targeting'], targetingOf(below)]] : edits);
      const done = `${key} has the rules of its base again in ${environment}.`;
      const note = below ? undefined : <Notice>The flag gets the rules of its base again.</Notice>;
      return reviewEdits(place, { ...source, own: inheriting }, [switched(true)], { ...change, done, note }, after);
    }
  }
  return reviewEdits(place, source, edits, change);
}

/** A flag that cannot be killed is disabled. */
async function reviewKill(place: ConfigPlace): Promise<void> {
  const { key, environment } = place;
  const source = await readSource(place);
  const { own } = source;
  const { text, meta } = flagOf(place, source);
  const variant = killOf(text)?.variant ?? offVariantOf(text);
  if (!variant || meta.secrets?.length) {
    return reviewEdits(place, source, [switched(false)], {
      title: `Turn ${key} off in ${environment}`,
      submit: 'Turn off',
      done: `${key} is off in ${environment}.`,
      message: `Turn ${key} off`,
      note: (
        <Notice tone="warn">
          This flag has {meta.secrets?.length ? 'secrets' : 'no variant that is named off or is false'}, so it cannot be
          killed, and is turned off. {OFF_MEANS} That value may be the feature itself.
        </Notice>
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
      <Notice>
        Once the flag is killed, everyone gets the variant <code>{variant}</code>, which is{' '}
        <code>{textAt(text, ['variants', variant])}</code>. The rules are kept, and return when you turn the flag on.
      </Notice>
    ),
  });
}

interface Props {
  place: ConfigPlace;
  on: boolean;
  refusal?: string;
}

function useSwitching({ place, on }: Props): UseMutationResult<void, Error, void> {
  return useMutation({
    mutationFn: () => (on ? reviewKill(place) : reviewOn(place)),
    onError: (error) => tell(`${place.key} is not changed`, <Failure error={error} />),
  });
}

/** Shows the saved state. A click opens the review of the other one. */
export function Switch(props: Props): ReactElement {
  const { place, on, refusal } = props;
  const opening = useSwitching(props);
  return (
    <Button
      role="switch"
      aria-checked={on}
      aria-label={`${place.key} in ${place.environment}`}
      aria-busy={opening.isPending}
      refusal={refusal}
      onClick={() => opening.isPending || opening.mutate()}
    >
      <span className="track" />
    </Button>
  );
}

/** The switch as a button that says what it does. */
export function SwitchButton(props: Props): ReactElement {
  const { on, refusal } = props;
  const opening = useSwitching(props);
  return (
    <Button
      tone={on ? 'danger' : undefined}
      icon={on ? 'pause' : 'check'}
      aria-busy={opening.isPending}
      refusal={refusal}
      onClick={() => opening.isPending || opening.mutate()}
    >
      {on ? 'Kill switch' : 'Turn on'}
    </Button>
  );
}
