// A unified diff, in one column or side by side.
import { Fragment, useMemo, useState, useSyncExternalStore, type ReactElement } from 'react';
import { Button } from './controls';
import { counted } from './format';
import { shorten, type Piece } from './longLines';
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

function LinePiece({ kind, text }: Piece): ReactElement {
  if (kind === 'skipped') return <span className="skipped">{counted(text.length, 'unchanged character')}</span>;
  return kind === 'changed' ? <mark>{visible(text)}</mark> : <>{visible(text)}</>;
}

function Line({ line, pieces }: { line?: string; pieces?: Piece[] }): ReactElement {
  const kind = line === undefined ? 'absent' : kindOf(line);
  if (!pieces) return <div className={kind}>{kind === 'gap' ? '⋯' : visible(line)}</div>;
  return (
    <div className={kind}>
      {line?.charAt(0)}
      {pieces.map((piece, at) => (
        <LinePiece key={at} {...piece} />
      ))}
    </div>
  );
}

/** The index of each removed line, beside that of the added line that took its place. */
function pairs(lines: string[]): [number?, number?][] {
  const rows: [number?, number?][] = [];
  let open = 0;
  for (const [at, line] of lines.entries()) {
    const waiting = rows[open];
    if (kindOf(line) === 'removed') rows.push([at, undefined]);
    else if (kindOf(line) !== 'added') open = rows.push([at, at]);
    else if (waiting) {
      waiting[1] = at;
      open += 1;
    } else open = rows.push([undefined, at]);
  }
  return rows;
}

/** The pieces of the lines from which something is left out, by index. */
function shortLines(lines: string[]): Map<number, Piece[]> {
  const short = new Map<number, Piece[]>();
  const unsigned = (at: number): string => lines[at]?.slice(1) ?? '';
  for (const [left, right] of pairs(lines)) {
    if (left === undefined || right === undefined) continue;
    const sides = shorten(unsigned(left), unsigned(right));
    if (sides?.[0].some(({ kind }) => kind === 'skipped')) short.set(left, sides[0]).set(right, sides[1]);
  }
  return short;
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
  const [isShortened, setShortened] = useState(true);
  const all = useMemo(() => linesOf(text), [text]);
  const lines = useMemo(() => (isWhole || isAsked ? all : all.slice(0, LINES_SHOWN)), [all, isWhole, isAsked]);
  const short = useMemo(() => shortLines(lines), [lines]);
  const lineAt = (at?: number): ReactElement =>
    at === undefined ? <Line /> : <Line line={lines[at]} pieces={isShortened ? short.get(at) : undefined} />;
  const hasColumns = useSyncExternalStore(onResize, () => WIDE.matches) && isSplit;
  return (
    <>
      <div className={hasColumns ? 'diff split' : 'diff'} role="group" aria-label="Differences">
        {hasColumns
          ? pairs(lines).map(([left, right], at) => (
              <Fragment key={at}>
                {lineAt(left)}
                {lineAt(right)}
              </Fragment>
            ))
          : lines.map((_, at) => <Fragment key={at}>{lineAt(at)}</Fragment>)}
      </div>
      {short.size > 0 && (
        <Button tone="quiet" onClick={() => setShortened(!isShortened)}>
          {isShortened ? 'Show whole lines' : 'Shorten long lines'}
        </Button>
      )}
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
