// The two sides of a conflict line by line, if one of them has a text. Their starts alone would look the same.
import { useMemo, type ReactNode } from 'react';
import { difference } from '../activity/difference';
import { hasLines } from '../json/lines';
import { sealsAlike } from '../json/secret';
import { Diff } from './Diff';
import { Failure } from './states';

interface Props {
  /** The values as JSON. */
  before?: string;
  after?: string;
  /** Whose they are. */
  names: { before: string; after: string };
}

export function TextConflict({ before, after, names }: Props): ReactNode {
  const diff = useMemo(() => {
    try {
      return (hasLines(before) || hasLines(after)) && sealsAlike(before, after) ? difference(before, after) : '';
    } catch (error) {
      return error as Error;
    }
  }, [before, after]);
  if (diff instanceof Error) return <Failure error={diff} />;
  if (!diff) return null;
  return (
    <div className="text-conflict">
      <small>
        Lines with − are from {names.before}, and lines with + from {names.after}. Texts are not merged: one side is
        taken whole.
      </small>
      <Diff text={diff} />
    </div>
  );
}
