// The input for a date or a time: its exact text, and a picker that writes that text.
import { useState, type AriaAttributes, type ReactElement } from 'react';
import { completed, exists, picked, readDateTime, zoneName } from '../json/dateTime';
import { absolute, localTime } from '../ui/format';
import type { Entry } from './entry';
import { TextBox } from './TextBox';

interface Props extends AriaAttributes {
  id: string;
  /** What the value is called. */
  name: string;
  entry: Entry;
  onEntry: (entry: Entry) => void;
}

interface PickerProps extends AriaAttributes {
  type: 'date' | 'datetime-local';
  value: string;
  onPick: (value: string) => void;
}

/** A picker has no value while one of its parts is being typed. The text stays as it is until then. */
function Picker({ type, value, onPick, ...rest }: PickerProps): ReactElement {
  const [isPartial, setPartial] = useState(false);
  return (
    <input
      {...rest}
      type={type}
      // Without a limit, a year takes six digits.
      max={type === 'date' ? '9999-12-31' : '9999-12-31T23:59'}
      value={isPartial ? '' : value}
      onChange={({ target }) => {
        setPartial(!target.value);
        if (target.value) onPick(target.value);
      }}
      onBlur={() => setPartial(false)}
    />
  );
}

export function DateControl({ name, entry: { typed }, onEntry, ...rest }: Props): ReactElement {
  const onValue = (value: string): void => onEntry({ kind: 'string', typed: value });
  const day = exists(`${typed}T00:00`) ? typed : '';
  return (
    <div className="date-control">
      <TextBox {...rest} placeholder="Such as 2027-03-01" value={typed} onValue={onValue} />
      <Picker type="date" aria-label={`Pick the date of ${name}`} value={day} onPick={onValue} />
    </div>
  );
}

export function DateTimeControl({ name, entry, onEntry, ...rest }: Props): ReactElement {
  const { typed, offset = 'Z' } = entry;
  const onValue = (value: string): void => onEntry({ kind: 'string', typed: value, offset });
  const time = readDateTime(typed);
  const zone = zoneName(time?.offset ?? offset);
  const text = completed(typed, offset);
  const minute = time && exists(time.minute) ? time.minute : '';
  const local = minute && localTime(text);
  const notes = [
    text !== typed && `Will be saved as ${text}.`,
    local && local !== minute && `In your time zone: ${absolute(text)}.`,
  ].filter(Boolean);
  const notesId = `${rest.id}-notes`;
  return (
    <div className="date-control">
      <TextBox
        {...rest}
        aria-describedby={[rest['aria-describedby'], notesId].filter(Boolean).join(' ')}
        placeholder="Such as 2027-03-01 10:00"
        value={typed}
        onValue={onValue}
      />
      <div className="row">
        <Picker
          type="datetime-local"
          aria-label={`Pick the time of ${name}, in ${zone}`}
          value={minute}
          onPick={(next) => onValue(picked(typed, next, offset))}
        />
        <span className="muted">{zone}</span>
      </div>
      <small id={notesId}>{notes.join(' ')}</small>
    </div>
  );
}
