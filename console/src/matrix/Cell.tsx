// One config in one environment: its fields, its instances, and a request that changes it.
import { Fragment, type ReactElement } from 'react';
import { Link } from 'wouter';
import type { ConfigPlace, Schemas } from '../api/request';
import type { ChangeRequest } from '../changes/change';
import { readersOf } from '../fleet/readers';
import type { FleetCounts } from '../fleet/useFleets';
import { configHref } from '../shell/links';
import { absolute, counted, timeOrDay } from '../ui/format';
import { Icon, type IconName } from '../ui/Icon';
import type { CellField, CellFields } from './cells';

const LINES = 2;

const STATES: Record<string, [IconName, string]> = {
  own: ['own', 'set here'],
  differs: ['differs', 'differs'],
  inherited: ['inherited', 'inherited'],
  missing: ['missing', 'missing'],
  hidden: ['hidden', 'hidden'],
  no_access: ['lock', 'no access'],
};

const fieldText = ({ name, value }: CellField): string => `${name && `${name}: `}${value ?? 'not set'}`;

interface Mark {
  icon?: IconName;
  text: string;
  meaning: string;
}

interface Props {
  place: ConfigPlace;
  cell: Schemas['MatrixCell'];
  shown?: CellFields;
  /** What a flag does, in place of its fields. */
  words?: string[];
  fleet?: FleetCounts;
  change?: ChangeRequest;
  /** When a temporary change to it ends. */
  until?: string;
}

function marksOf({ place, cell, fleet, change, until }: Props, unshown: number): Mark[] {
  const readers = fleet?.counts && cell.preview !== undefined ? readersOf(fleet.counts, place.key) : 0;
  const isRolling = change?.state === 'rolling';
  const marks: (Mark | false | undefined)[] = [
    !!until && { icon: 'clock', text: `until ${timeOrDay(until)}`, meaning: `Temporary until ${absolute(until)}` },
    change && {
      icon: isRolling ? 'rollout' : 'request',
      text: `#${change.id}`,
      meaning: `Request #${change.id} ${isRolling ? 'is rolling out' : 'is open'}`,
    },
    readers > 0 && {
      icon: 'fleet',
      text: readers.toLocaleString('en') + (fleet?.gap ? '+' : ''),
      meaning: `Sent to ${fleet?.gap ? 'at least ' : ''}${counted(readers, 'instance')}`,
    },
    unshown > 0 && { text: `+${unshown}`, meaning: counted(unshown, 'more difference') },
  ];
  return marks.filter((mark) => !!mark);
}

export function Cell(props: Props): ReactElement {
  const { place, cell, shown, words = [], fleet } = props;
  const { fields = [], differences = 0 } = (words.length === 0 && shown) || {};
  const [icon, word] = STATES[cell.state] ?? ['own', cell.state];
  if (cell.state === 'no_access') {
    return (
      <div role="cell" className="no_access">
        <span>
          <Icon name={icon} /> {word}
        </span>
      </div>
    );
  }
  const rejection = fleet?.rejections.find(({ key }) => key === place.key);
  const isBlamed = rejection && rejection.role !== 'along';
  const alarm = isBlamed
    ? `${rejection.instances.toLocaleString('en')} reject${rejection.instances === 1 ? 's' : ''} it`
    : rejection && 'also rejected';
  const Alarm = isBlamed ? 'strong' : 'span';
  const lines = fields.slice(0, alarm ? LINES - 1 : LINES);
  const phrase = lines.length > 0 || words.length > 0 ? undefined : cell.source ? `same as ${cell.source}` : word;
  const wordLines = words.slice(0, alarm ? LINES - 1 : LINES);
  const marks = marksOf(props, differences - lines.length);
  const meanings = marks.map(({ meaning }) => meaning);
  // The name of the link must contain all of its visible text, with the same order and spaces.
  const visible = [alarm, phrase, ...wordLines, ...lines.map(fieldText), ...marks.map(({ text }) => text)]
    .filter(Boolean)
    .join(' ');
  const title = [
    rejection && `${rejection.summary}: ${rejection.reason}`,
    rejection?.role === 'along' && `The likely cause is ${rejection.group[0]}.`,
    cell.source && `Inherited from ${cell.source}`,
    ...words,
    ...fields.map(fieldText),
    ...meanings,
  ];
  return (
    <div role="cell" className={isBlamed ? 'rejected' : cell.state}>
      <Link
        href={configHref(place)}
        aria-label={`${place.key} in ${place.environment}: ${visible === word ? word : `${word}, ${visible}`}`}
        title={title.filter(Boolean).join('\n') || undefined}
      >
        <Icon name={isBlamed ? 'alert' : icon} />
        <span className="lines">
          {alarm && <Alarm className="clipped">{alarm}</Alarm>} {phrase && <span className="clipped">{phrase}</span>}
          {wordLines.map((text, at) => (
            <Fragment key={at}>
              {' '}
              <span className={at === 0 ? 'clipped flag-state' : 'clipped'}>{text}</span>
            </Fragment>
          ))}
          {lines.map(({ name, value }, at) => (
            <Fragment key={at}>
              {' '}
              <code>
                {name && <span className="clipped">{name}:</span>}{' '}
                {value === undefined ? <i>not set</i> : <span className="clipped value">{value}</span>}
              </code>
            </Fragment>
          ))}
        </span>{' '}
        {marks.length > 0 && (
          <span className="cell-marks">
            {marks.map(({ icon, text }, at) => (
              <Fragment key={at}>
                {' '}
                <span className={icon && `of-${icon}`}>
                  {icon && <Icon name={icon} />}
                  {text}
                </span>
              </Fragment>
            ))}
          </span>
        )}
      </Link>
    </div>
  );
}
