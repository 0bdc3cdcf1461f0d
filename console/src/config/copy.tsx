// Copies or moves a key in all environments: a dialog for the new key, and then the review.
import type { ReactElement } from 'react';
import { useLocation } from 'wouter';
import { useReviewRefusals, useWriteRefusal } from '../api/queries';
import { request, type ConfigPlace } from '../api/request';
import { review } from '../review/Review';
import { configHref } from '../shell/links';
import { Button, Field } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { checkUnused } from './source';

function askForKey(place: ConfigPlace, verb: 'Copy' | 'Move', onDone: (key: string) => void): void {
  const { project, key: from } = place;
  const move = verb === 'Move';
  ask({
    title: `${verb} ${from}`,
    submit: 'Review',
    content: (
      <>
        <p>
          The new key gets the values, schema and secrets of <code>{from}</code> in <strong>all environments</strong>.
          The history stays with the old key.
        </p>
        {move && <p>The old key is deleted, so applications that still read it no longer get the config.</p>}
        <Field label="New key" name="key" className="code" required pattern=".*\S.*" defaultValue={from} />
      </>
    ),
    action: async ({ text }) => {
      const to = text('key').trim();
      if (to === from) throw new Error(`Choose another key than ${from}.`);
      await checkUnused({ ...place, key: to });
      const title = `${verb} ${from} to ${to}`;
      review({
        title,
        submit: verb,
        done: `${from} is ${move ? 'moved' : 'copied'} to ${to}.`,
        message: title,
        call: (expected_revision) =>
          request('post', '/projects/{project}/copies', {
            path: { project },
            body: { from, to, move, expected_revision },
          }),
        onDone: () => onDone(to),
      });
    },
  });
}

export function CopyAndMove({ place }: { place: ConfigPlace }): ReactElement {
  const [, navigate] = useLocation();
  // A copy writes another key, so the right to write this one says nothing.
  const noWriter = useWriteRefusal(place.project);
  const noDeleter = useReviewRefusals(place)('config:document:delete');
  const open = (key: string): void => navigate(configHref({ ...place, key }));
  return (
    <>
      <Button refusal={noWriter} onClick={() => askForKey(place, 'Copy', open)}>
        Copy
      </Button>
      <Button refusal={noWriter ?? noDeleter} onClick={() => askForKey(place, 'Move', open)}>
        Move
      </Button>
    </>
  );
}
