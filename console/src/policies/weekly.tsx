// The weekly freezes of a policy: their form, and their times in words.
import { useState, type ReactElement } from 'react';
import type { Schemas } from '../api/request';
import { Button, Checkbox, Field, Select } from '../ui/controls';
import type { FormValues } from '../ui/dialogs';
import { counted } from '../ui/format';
import { Notice } from '../ui/states';
import { WEEK_HOURS, WEEK_TIME, hoursBetween } from './week';

type Weekly = Schemas['WeeklyFreeze'];

const WEEKLY_FREEZES_MAX = 14;
/** A longer freeze is probably a slip. The server warns of it too. */
const USUAL_HOURS_MAX = 120;
const TIME_INPUT = {
  required: true,
  pattern: WEEK_TIME,
  title: 'A day from mon to sun and a time, such as fri 16:00',
};

export const weeklyText = ({ from, until, time_zone }: Weekly): string => `${from} to ${until}, ${time_zone}`;

/** The times of a freeze, and its length. Whoever makes it long must confirm that, because it holds its own removal. */
function TimeFields({ first }: { first: Pick<Weekly, 'from' | 'until'> }): ReactElement {
  const [from, setFrom] = useState(first.from);
  const [until, setUntil] = useState(first.until);
  const hours = hoursBetween(from, until) ?? 0;
  const length = counted(Number(hours.toFixed(2)), 'hour');
  const isEdited = from !== first.from || until !== first.until;
  return (
    <>
      <Field
        label="From"
        name="weekly-from"
        value={from}
        onChange={({ target }) => setFrom(target.value)}
        {...TIME_INPUT}
      />
      <Field
        label="Until"
        name="weekly-until"
        value={until}
        onChange={({ target }) => setUntil(target.value)}
        {...TIME_INPUT}
      />
      {isEdited && hours > USUAL_HOURS_MAX ? (
        <Notice tone="warn">
          <p>
            This freezes {length} of the {WEEK_HOURS} in a week. If you mean one night, end it on the next day. While it
            is in force, only an emergency change can remove it.
          </p>
          <Checkbox key={length} required label={`Freeze for ${length} every week`} />
        </Notice>
      ) : (
        hours > 0 && <small>It lasts {length}.</small>
      )}
    </>
  );
}

export function WeeklyFields({ freezes }: { freezes: Weekly[] }): ReactElement {
  const [rows, setRows] = useState(freezes.map((freeze, id) => ({ id, ...freeze })));
  const add = (): void => {
    const time_zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
    setRows([
      ...rows,
      { id: (rows.at(-1)?.id ?? 0) + 1, from: 'fri 16:00', until: 'mon 08:00', time_zone, reason: '' },
    ]);
  };
  // The browser may know a stored zone by another name.
  const zones = [
    ...new Set(['UTC', ...rows.map((row) => row.time_zone), ...Intl.supportedValuesOf('timeZone')]),
  ].sort();
  return (
    <fieldset className="rules">
      <legend>Weekly freezes</legend>
      {rows.map(({ id, from, until, time_zone, reason }, at) => (
        <div key={id} className="panel" role="group" aria-label={`Weekly freeze ${at + 1}`}>
          <TimeFields first={{ from, until }} />
          <Select label="Time zone" name="weekly-zone" defaultValue={time_zone} options={zones} />
          <div className="row">
            <Field label="Reason" name="weekly-reason" required maxLength={1000} defaultValue={reason} />
            <Button aria-label={`Remove weekly freeze ${at + 1}`} onClick={() => setRows(rows.toSpliced(at, 1))}>
              Remove
            </Button>
          </div>
        </div>
      ))}
      <div className="row">
        <Button
          icon="plus"
          refusal={rows.length >= WEEKLY_FREEZES_MAX && `A policy has at most ${WEEKLY_FREEZES_MAX} weekly freezes.`}
          onClick={add}
        >
          Add a weekly freeze
        </Button>
        <small>It follows daylight saving time.</small>
      </div>
    </fieldset>
  );
}

export function weeklyOf({ all }: FormValues): Weekly[] {
  return all('weekly-reason').map((reason, at) => {
    const typed = (name: string): string => all(`weekly-${name}`)[at] ?? '';
    return { from: typed('from'), until: typed('until'), time_zone: typed('zone'), reason };
  });
}
