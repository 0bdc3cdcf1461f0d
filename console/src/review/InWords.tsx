// The differences of a flag or a segment as sentences. Their JSON is folded away if the sentences say everything.
import type { ReactNode } from 'react';
import { visible } from '../ui/Diff';
import type { Meaning } from './meaning';
import './review.css';

const LABELS = { same: '', added: 'New', removed: 'Old', changed: 'Changed' };

interface Props {
  meaning?: Meaning;
  /** Takes the place of "New" and "Old". */
  labels?: Partial<typeof LABELS>;
  /** The differences as JSON. */
  children: ReactNode;
}

export function InWords({ meaning, labels, children }: Props): ReactNode {
  if (!meaning) return children;
  return (
    <>
      <ul className="in-words" aria-label="In words">
        {meaning.lines.map(({ kind, text, details }, at) => (
          <li key={at} className={kind}>
            <strong>{labels?.[kind] ?? LABELS[kind]}</strong>{' '}
            <span>
              {visible(text)} {details.length > 0 && <b>{visible(details.join(' '))}</b>}
            </span>
          </li>
        ))}
      </ul>
      <details className="as-json" open={!meaning.isComplete}>
        <summary>
          {meaning.isComplete ? 'Show as JSON' : 'The sentences do not say everything. Read the JSON too.'}
        </summary>
        {children}
      </details>
    </>
  );
}
