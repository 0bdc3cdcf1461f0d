// The dialog of a new segment.
import { useState, type ReactElement } from 'react';
import type { ConfigPlace } from '../api/request';
import { CreateIn, reviewCreation, type Destinations } from '../flags/destinations';
import { SEGMENT_SCHEMA } from '../schemas/builtIn';
import { Button, Field } from '../ui/controls';
import { Dialog, Form, closeDialog, type FormValues } from '../ui/dialogs';
import { segmentFault, segmentOf, segmentText } from './segment';
import { SegmentFields } from './SegmentFields';

export function NewSegment({ to, onDone }: { to: Destinations; onDone: (place: ConfigPlace) => void }): ReactElement {
  const [form, setForm] = useState(() => segmentOf('{}'));
  const create = async ({ text }: FormValues): Promise<void> => {
    const fault = segmentFault(form);
    if (fault) throw new Error(fault);
    await reviewCreation(
      { ...to, only: text('environment') },
      { noun: 'segment', schema: SEGMENT_SCHEMA, key: text('key').trim(), document: segmentText(form), onDone },
    );
  };
  return (
    <Dialog title="New segment" kind="wide">
      <Form submit="Review" action={create} beside={<Button onClick={closeDialog}>Cancel</Button>}>
        <Field label="Key" name="key" required hint="Flags name the segment by this key, such as beta-testers." />
        <SegmentFields form={form} onChange={setForm} />
        <CreateIn {...to} />
      </Form>
    </Dialog>
  );
}
