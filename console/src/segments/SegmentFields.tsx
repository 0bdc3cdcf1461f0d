// The fields of a segment.
import type { ReactElement } from 'react';
import { Conditions, SplitOffer, Written, listHint } from '../flags/ConditionFields';
import { USER } from '../flags/conditions';
import { Field, Select, TextArea } from '../ui/controls';
import type { Segment } from './segment';

const KINDS: [Segment['kind'], string][] = [
  ['users', 'A list of users'],
  ['condition', 'Users who meet conditions'],
];

interface Props {
  form: Segment;
  onChange: (next: Segment) => void;
}

function Members({ form, onChange }: Props): ReactElement {
  const { kind, attribute, users, conditions, written } = form;
  if (written) return <Written label="Hand-written members" text={written} />;
  if (kind === 'condition') {
    return (
      <>
        {conditions.length > 1 && <small>All conditions must hold.</small>}
        <Conditions conditions={conditions} onChange={(next) => onChange({ ...form, conditions: next })} />
      </>
    );
  }
  return (
    <>
      <TextArea
        label="Users"
        hint={listHint(users)}
        rows={6}
        value={users}
        onChange={(event) => onChange({ ...form, users: event.target.value })}
      />
      <SplitOffer list={users} onChange={(next) => onChange({ ...form, users: next })} />
      <Field
        label="Attribute"
        className="code"
        hint={`The list is compared with this attribute as text. The ${USER} is the id that an application gives a user.`}
        value={attribute}
        onChange={(event) => onChange({ ...form, attribute: event.target.value })}
      />
    </>
  );
}

export function SegmentFields({ form, onChange }: Props): ReactElement {
  return (
    <>
      <Field
        label="Description"
        spellCheck
        value={form.description}
        onChange={(event) => onChange({ ...form, description: event.target.value })}
      />
      <div className="panel flag-rule">
        <Select
          label="Who is in it"
          options={KINDS}
          disabled={!!form.written}
          value={form.kind}
          onChange={(event) => onChange({ ...form, kind: event.target.value as Segment['kind'] })}
        />
        <Members form={form} onChange={onChange} />
      </div>
    </>
  );
}
