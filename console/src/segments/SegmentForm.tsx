// Edits a segment. Its draft survives a reload, and a change by someone else.
import type { ReactElement } from 'react';
import { reload } from '../api/queries';
import type { ConfigPlace } from '../api/request';
import type { ConfigSource } from '../config/source';
import { useDraft } from '../editor/draft';
import { MergeOffer } from '../flags/parts';
import { audienceChangeInWords, segmentInWords } from '../flags/words';
import { putOf } from '../flags/writes';
import { review } from '../review/Review';
import { Button } from '../ui/controls';
import { Section } from '../ui/layout';
import { mergedSegment, segmentFault, segmentOf, segmentText, type Segment } from './segment';
import { SegmentFields } from './SegmentFields';

interface Props {
  place: ConfigPlace;
  source: ConfigSource;
  /** The effective document. */
  document: string;
  refusal?: string;
}

export function SegmentForm({ place, source: { precondition }, document, refusal }: Props): ReactElement {
  const { project, environment, key } = place;
  const { draft, setDraft } = useDraft<{ origin: string; form: Segment }>(`${project} segment ${environment}/${key}`);
  const saved = segmentOf(document);
  const { origin, form } = draft ?? { origin: document, form: saved };
  const fault = segmentFault(form);
  const isStale = origin !== document;
  const merge = isStale && !fault ? mergedSegment(segmentOf(origin), form, saved) : undefined;
  const blocker =
    refusal ??
    fault ??
    (isStale ? 'Merge the other change first.' : segmentText(form) === segmentText(saved) && 'Change something first.');
  const open = (): void =>
    review({
      title: `Change ${key} in ${environment}`,
      submit: `Save to ${environment}`,
      done: `${key} is saved in ${environment}.`,
      // A merging layer could end up with its own list and a condition of its base.
      call: () => putOf(place, { environment, layer: segmentText(form), mode: 'replace', precondition }),
      onConflict: () => void reload(),
      onDone: () => setDraft(undefined),
    });
  return (
    <Section title="Members" summary="Saving also changes the flags that use this segment.">
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (!blocker) open();
        }}
      >
        <fieldset className="stack" disabled={!!refusal}>
          <SegmentFields form={form} onChange={(next) => setDraft({ origin, form: next })} />
        </fieldset>
        {isStale && (
          <MergeOffer
            place={place}
            noun="segment"
            theirs={[...audienceChangeInWords(origin, document), `Now: ${segmentInWords(document)}`]}
            hasConflict={merge?.hasConflict}
            refusal={fault}
            onMerge={() => merge && setDraft({ origin: document, form: merge.form })}
          />
        )}
        <footer className="row">
          <span className="muted" role="status">
            {fault}
          </span>
          {draft && <Button onClick={() => setDraft(undefined)}>Discard draft</Button>}
          <Button type="submit" tone="primary" refusal={blocker}>
            Review
          </Button>
        </footer>
      </form>
    </Section>
  );
}
