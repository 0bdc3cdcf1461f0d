// A new flag. It starts disabled, so creating it changes nothing for applications.
import type { ConfigPlace } from '../api/request';
import { FLAG_SCHEMA } from '../schemas/builtIn';
import { Field, Select } from '../ui/controls';
import { ask } from '../ui/dialogs';
import { CreateIn, reviewCreation, type Destinations } from './destinations';

/** The variants that a new flag starts with, by the type of its values. The first one is the default. */
const TYPES: Record<string, object> = {
  Boolean: { on: true, off: false },
  Text: { a: 'a', b: 'b' },
  Number: { a: 1, b: 2 },
  Object: { a: {}, b: {} },
};

/** A flag for all environments is opened in `shown`: in a base, its switch would act on all of them. */
export function askForFlag(to: Destinations, shown: string, onDone: (place: ConfigPlace) => void): void {
  ask({
    title: 'New flag',
    submit: 'Review',
    content: (
      <>
        <Field
          label="Key"
          name="key"
          required
          hint="Applications ask for the flag by this key, such as new-checkout."
        />
        <Select label="Values" name="type" options={Object.keys(TYPES)} />
        <CreateIn {...to} />
        <p className="muted">
          The flag starts disabled. Each environment can then have its own rules, and be turned on by itself.
        </p>
      </>
    ),
    action: ({ text }) => {
      const only = text('environment');
      const variants = TYPES[text('type')] ?? {};
      return reviewCreation(
        { ...to, only },
        {
          noun: 'flag',
          schema: FLAG_SCHEMA,
          key: text('key').trim(),
          document: JSON.stringify({ state: 'DISABLED', variants, defaultVariant: Object.keys(variants)[0] }),
          onDone: (place) => onDone({ ...place, environment: only || shown }),
        },
      );
    },
  });
}
