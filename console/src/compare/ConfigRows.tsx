// One config in the table of differences: a row for each value, and on request its whole diff.
import { useState, type ReactElement } from 'react';
import { Button, Checkbox } from '../ui/controls';
import { visible } from '../ui/Diff';
import { counted } from '../ui/format';
import { isPromotable, type DifferingConfig, type Sides } from './comparison';
import { excerptsOf, type ValueDifference } from './values';
import { Difference } from './words';

/** The values of one config that are listed at first, and those that a click adds. */
const VALUES_SHOWN = 10;
const VALUES_STEP = 300;

function ValueCells({ value, sides }: { value: ValueDifference; sides: Sides }): ReactElement {
  const { pointer, remark } = value;
  if (remark) {
    return (
      <td colSpan={3} className="muted">
        {remark}
      </td>
    );
  }
  const excerpts = excerptsOf(value);
  return (
    <>
      <td>{pointer ? <code>{visible(pointer)}</code> : <span className="muted">the document</span>}</td>
      {[sides.to, sides.from].map((name, at) => (
        <td key={name} className="clipped" title={visible(excerpts[at])}>
          <span className="on-phone">{name}: </span>
          {excerpts[at] === undefined ? (
            <em className="muted">{pointer ? 'absent' : 'no such config'}</em>
          ) : (
            <code>{visible(excerpts[at])}</code>
          )}
        </td>
      ))}
    </>
  );
}

interface Props {
  sides: Sides;
  config: DifferingConfig;
  /** The values that pass the filter. The others are counted, because a promotion takes the whole config. */
  matching: ValueDifference[];
  isChosen: boolean;
  onChoose: (isChosen: boolean) => void;
}

export function ConfigRows({ sides, config, matching, isChosen, onChoose }: Props): ReactElement {
  const { item, values } = config;
  const [isOpen, setOpen] = useState(false);
  const [added, setAdded] = useState(0);
  const ordered = added > 0 ? [...new Set([...matching, ...values])] : matching;
  const listed = ordered.slice(0, Math.min(matching.length, VALUES_SHOWN) + added);
  const unlisted = values.length - listed.length;
  return (
    <tbody aria-label={item.key}>
      {listed.map((value, at) => (
        <tr key={at}>
          {at === 0 && (
            <th scope="rowgroup" rowSpan={listed.length + Number(unlisted > 0)}>
              <Checkbox
                label={<code>{item.key}</code>}
                disabled={!isPromotable(config)}
                title={isPromotable(config) ? undefined : `${sides.from} has no layer of its own`}
                checked={isChosen}
                onChange={(event) => onChoose(event.target.checked)}
              />
            </th>
          )}
          <ValueCells value={value} sides={sides} />
          <td className="actions">
            {at === 0 && (
              <Button
                tone="quiet"
                aria-label={`Details of ${item.key}`}
                aria-expanded={isOpen}
                onClick={() => setOpen(!isOpen)}
              >
                Details
              </Button>
            )}
          </td>
        </tr>
      ))}
      {unlisted > 0 && (
        <tr>
          <td colSpan={4} className="unlisted">
            <Button tone="quiet" onClick={() => setAdded(added + VALUES_STEP)}>
              ⋯ {counted(unlisted, 'more difference')} in this config
            </Button>
          </td>
        </tr>
      )}
      {isOpen && (
        <tr>
          <td colSpan={5} className="whole">
            <Difference project={sides.project} from={sides.from} to={sides.to} item={item} />
          </td>
        </tr>
      )}
    </tbody>
  );
}
