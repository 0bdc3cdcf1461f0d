// A unified diff, in one column or side by side.
import { Fragment, useState, useSyncExternalStore, type ReactElement } from 'react';
import { Button } from './controls';
import { counted } from './format';
import { Notice } from './states';

/** Longer diffs are cut until the user asks for the rest. */
const LINES_SHOWN = 300;

const WIDE = matchMedia('(min-width: 761px)');

function onResize(listener: () => void): () => void {
  WIDE.addEventListener('change', listener);
  return () => WIDE.removeEventListener('change', listener);
}

const kindOf = (line = ''): string => ({ '+': 'added', '-': 'removed', '@': 'gap' })[line.charAt(0)] ?? '';

/** Characters that are invisible, or that reorder the text around them, as their JSON escapes. */
export const visible = (line?: string): string | undefined =>
  line?.replace(
    /[\p{Bidi_Control}\u00ad\u200b\u2060\ufeff]/gu,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

function Line({ line }: { line?: string }): ReactElement {
  const kind = line === undefined ? 'absent' : kindOf(line);
  return <div className={kind}>{kind === 'gap' ? '⋯' : visible(line)}</div>;
}

/** Each removed line beside the added line that took its place. */
function pairs(lines: string[]): [string?, string?][] {
  const rows: [string?, string?][] = [];
  let open = 0;
  for (const line of lines) {
    const waiting = rows[open];
    if (kindOf(line) === 'removed') rows.push([line, undefined]);
    else if (kindOf(line) !== 'added') open = rows.push([line, line]);
    else if (waiting) {
      waiting[1] = line;
      open += 1;
    } else open = rows.push([undefined, line]);
  }
  return rows;
}

const linesOf = (text: string): string[] =>
  text
    .replace(/^--- .*\n\+\+\+ .*\n(@@ -[01][, ].*\n)?/, '')
    .replace(/\n$/, '')
    .split('\n');

export const isLong = (text: string): boolean => linesOf(text).length > LINES_SHOWN;

interface Props {
  text: string;
  isSplit?: boolean;
  /** For a list of diffs that unfold together. */
  isWhole?: boolean;
  onWhole?: () => void;
}

export function Diff({ text, isSplit, isWhole, onWhole }: Props): ReactElement {
  const [isAsked, setAsked] = useState(false);
  const all = linesOf(text);
  const lines = isWhole || isAsked ? all : all.slice(0, LINES_SHOWN);
  const hasColumns = useSyncExternalStore(onResize, () => WIDE.matches) && isSplit;
  return (
    <>
      <div className={hasColumns ? 'diff split' : 'diff'} role="group" aria-label="Differences">
        {hasColumns
          ? pairs(lines).map(([left, right], at) => (
              <Fragment key={at}>
                <Line line={left} />
                <Line line={right} />
              </Fragment>
            ))
          : lines.map((line, at) => <Line key={at} line={line} />)}
      </div>
      {lines.length < all.length && (
        <Notice tone="warn">
          <div className="row">
            The differences go on.
            <Button onClick={onWhole ?? (() => setAsked(true))}>
              Show {counted(all.length - lines.length, 'more line')}
            </Button>
          </div>
        </Notice>
      )}
    </>
  );
}
