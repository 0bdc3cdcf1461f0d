// A new flag. It starts off, so creating it changes nothing for applications.
import { CONFIG, CREATE_ONLY, request, type ConfigPlace } from '../api/request';
import { checkUnused } from '../config/source';
import { review } from '../review/Review';
import { FLAG_SCHEMA } from '../schemas/builtIn';
import { Field, Select } from '../ui/controls';
import { ask } from '../ui/dialogs';

/** The variants that a new flag starts with, by the type of its values. The first one is the default. */
const TYPES: Record<string, object> = {
  Boolean: { on: true, off: false },
  Text: { a: 'a', b: 'b' },
  Number: { a: 1, b: 2 },
  Object: { a: {}, b: {} },
};

export function askForFlag(
  { project, environment }: Omit<ConfigPlace, 'key'>,
  environments: string[],
  onDone: (place: ConfigPlace) => void,
): void {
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
        <Select label="Create in" name="environment" defaultValue={environment} options={environments} />
        <p className="muted">The flag starts off. A flag in a base reaches every environment above it.</p>
      </>
    ),
    action: async ({ text }) => {
      const place = { project, environment: text('environment'), key: text('key').trim() };
      await checkUnused(place);
      const variants = TYPES[text('type')] ?? {};
      const content = { state: 'DISABLED', variants, defaultVariant: Object.keys(variants)[0] };
      const body = { content, schema: { name: FLAG_SCHEMA.name } };
      review({
        title: `Create ${place.key} in ${place.environment}`,
        submit: 'Create flag',
        done: `${place.key} is created in ${place.environment}.`,
        message: `Create the flag ${place.key}`,
        call: () => request('put', CONFIG, { path: place, headers: CREATE_ONLY, body }),
        onDone: () => onDone(place),
      });
    },
  });
}
