// The question before a deletion that cannot be undone.
import type { ReactNode } from 'react';
import { Field } from '../ui/controls';
import { ask } from '../ui/dialogs';

interface Deletion {
  /** Such as "environment". */
  kind: string;
  name: string;
  /** What is lost. */
  content: ReactNode;
  /** Opens the review. */
  action: () => unknown;
}

export function confirmName({ kind, name, content, action }: Deletion): void {
  ask({
    title: `Delete the ${kind} ${name}?`,
    submit: 'Review the deletion',
    tone: 'danger',
    content: (
      <>
        {content}
        <Field label={`Type ${name} to confirm`} name="name" required autoCapitalize="none" />
      </>
    ),
    action: async ({ text }) => {
      if (text('name').trim() !== name) throw new Error(`That is not the name of this ${kind}. Type ${name}.`);
      await action();
    },
  });
}
