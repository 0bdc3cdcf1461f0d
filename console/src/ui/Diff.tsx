// A unified diff, in one column or side by side. Texts in it are shown line by line.
import { Fragment, useMemo, useState, useSyncExternalStore, type ReactElement, type ReactNode } from 'react';
import { Button } from './controls';
import { diffRows } from './diffRows';
import { counted } from './format';
import { changedSpaces, shorten, type Piece } from './longLines';
import { PlainText } from './PlainText';
import { Notice } from './states';
import type { Row } from './textRows';

/** Longer diffs are cut until the user asks for the rest. */
const LINES_SHOWN = 300;
/** The lines that a click brings into view at each end of a fold. */
const UNFOLD_STEP = 20;

const SIGNS = { same: ' ', added: '+', removed: '-', gap: '' };

const WIDE = matchMedia('(min-width: 761px)');

function onResize(listener: () => void): () => void {
  WIDE.addEventListener('change', listener);
  return () => WIDE.removeEventListener('change', listener);
}

/** Characters that are invisible, or that reorder the text around them, as their JSON escapes. */
export const visible = (line?: string): string | undefined =>
  line?.replace(
    /[\p{Bidi_Control}\u00ad\u200b\u2060\ufeff]/gu,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

type Side = 'before' | 'after';

interface LineProps {
  row?: Row;
  pieces?: Piece[];
  /** Its column, if there are two. */
  side?: Side;
}

function Line({ row, pieces, side }: LineProps): ReactElement {
  if (!row) return <div className={`absent ${side}`} />;
  const { kind, text, numbers, tag } = row;
  const shown = (part: string): ReactNode => (numbers ? <PlainText text={part} /> : visible(part));
  const content = (pieces ?? [{ kind: 'same', text }]).map((piece, at) => (
    <Fragment key={at}>
      {piece.kind === 'skipped' && <span className="skipped">{counted(piece.text.length, 'unchanged character')}</span>}
      {piece.kind === 'changed' && <mark>{shown(piece.text)}</mark>}
      {piece.kind === 'same' && shown(piece.text)}
    </Fragment>
  ));
  return (
    <div className={[kind, side, numbers && 'numbered'].filter(Boolean).join(' ')}>
      {numbers && side !== 'after' && <span className="line-number">{numbers.before}</span>}
      {numbers && side !== 'before' && <span className="line-number">{numbers.after}</span>}
      <span className="sign">{SIGNS[kind]}</span>
      <span>
        {content}
        {tag && <span className="tag">{tag}</span>}
      </span>
    </div>
  );
}

/** The index of each removed line, beside that of the added line that took its place. */
function pairs(rows: Row[]): [number?, number?][] {
  const all: [number?, number?][] = [];
  let open = 0;
  for (const [at, { kind }] of rows.entries()) {
    const waiting = all[open];
    if (kind === 'removed') all.push([at, undefined]);
    else if (kind !== 'added') open = all.push([at, at]);
    else if (waiting) {
      waiting[1] = at;
      open += 1;
    } else open = all.push([undefined, at]);
  }
  return all;
}

const isShortened = (pieces: Piece[] = []): boolean => pieces.some(({ kind }) => kind === 'skipped');

/** The pieces of the lines from which something is left out, or in which only white space changes, by index. */
function piecesOf(rows: Row[]): Map<number, Piece[]> {
  const pieces = new Map<number, Piece[]>();
  for (const [left, right] of pairs(rows)) {
    if (left === undefined || right === undefined) continue;
    const before = rows[left]?.text ?? '';
    const after = rows[right]?.text ?? '';
    const short = shorten(before, after);
    const sides = isShortened(short?.[0]) ? short : rows[left]?.numbers && changedSpaces(before, after);
    if (sides) pieces.set(left, sides[0]).set(right, sides[1]);
  }
  return pieces;
}

/** Unchanged lines, which come into view from both ends. */
function Fold({ rows, hasColumns }: { rows: Row[]; hasColumns: boolean }): ReactElement {
  const [open, setOpen] = useState(0);
  const hidden = Math.max(0, rows.length - 2 * open);
  const lines = (part: Row[]): ReactNode =>
    part.map((row) => (
      <Fragment key={row.numbers?.before}>
        {hasColumns && <Line row={row} side="before" />}
        <Line row={row} side={hasColumns ? 'after' : undefined} />
      </Fragment>
    ));
  return (
    <>
      {lines(rows.slice(0, open))}
      {hidden > 0 && (
        <div className="gap">
          <button type="button" title="Show more of them" onClick={() => setOpen(open + UNFOLD_STEP)}>
            ⋯ {counted(hidden, 'unchanged line')}
          </button>
        </div>
      )}
      {lines(rows.slice(open + hidden))}
    </>
  );
}

export const isLong = (rows: Row[]): boolean => rows.length > LINES_SHOWN;

interface Props {
  text: string;
  /** The rows of `text`, if the caller has them already. */
  rows?: Row[];
  isSplit?: boolean;
  /** For a list of diffs that unfold together. */
  isWhole?: boolean;
  onWhole?: () => void;
}

export function Diff({ text, rows: given, isSplit, isWhole, onWhole }: Props): ReactElement {
  const [isAsked, setAsked] = useState(false);
  const [hasWholeLines, setWholeLines] = useState(false);
  const all = useMemo(() => given ?? diffRows(text), [given, text]);
  const rows = useMemo(() => (isWhole || isAsked ? all : all.slice(0, LINES_SHOWN)), [all, isWhole, isAsked]);
  const pieces = useMemo(() => piecesOf(rows), [rows]);
  const hasColumns = useSyncExternalStore(onResize, () => WIDE.matches) && !!isSplit;
  const lineAt = (at = -1, side?: Side): ReactElement => {
    const folded = rows[at]?.folded;
    if (folded) return <Fold rows={folded} hasColumns={hasColumns} />;
    const own = pieces.get(at);
    return <Line row={rows[at]} side={side} pieces={hasWholeLines && isShortened(own) ? undefined : own} />;
  };
  return (
    <>
      <div className={hasColumns ? 'diff split' : 'diff'} role="group" aria-label="Differences">
        {hasColumns
          ? pairs(rows).map(([left, right], at) => (
              <Fragment key={at}>
                {lineAt(left, 'before')}
                {rows[left ?? -1]?.kind !== 'gap' && lineAt(right, 'after')}
              </Fragment>
            ))
          : rows.map((_, at) => <Fragment key={at}>{lineAt(at)}</Fragment>)}
      </div>
      {[...pieces.values()].some(isShortened) && (
        <Button tone="quiet" onClick={() => setWholeLines(!hasWholeLines)}>
          {hasWholeLines ? 'Shorten long lines' : 'Show whole lines'}
        </Button>
      )}
      {rows.length < all.length && (
        <Notice tone="warn">
          <div className="row">
            The differences go on.
            <Button onClick={onWhole ?? (() => setAsked(true))}>
              Show {counted(all.length - rows.length, 'more line')}
            </Button>
          </div>
        </Notice>
      )}
    </>
  );
}
