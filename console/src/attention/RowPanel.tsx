// A titled list of rows, which shows only its first ones until the user asks for more.
import { useState, type ReactElement, type ReactNode } from 'react';
import { Button } from '../ui/controls';
import './attention.css';

const FIRST_ROWS = 4;
const ROWS_STEP = 20;

export function RowPanel({
  title,
  rows,
  urgent = 0,
}: {
  title: string;
  rows: ReactElement[];
  urgent?: number;
}): ReactNode {
  const [added, setAdded] = useState(0);
  const limit = Math.max(FIRST_ROWS, urgent) + added;
  if (rows.length === 0) return null;
  return (
    <section className="panel attention" aria-label={title}>
      <header className="row">
        <h2>{title}</h2>
        {rows.length > limit && (
          <Button tone="quiet" onClick={() => setAdded(added + ROWS_STEP)}>
            Show more ({rows.length - limit})
          </Button>
        )}
      </header>
      <ul className="troubles">{rows.slice(0, limit)}</ul>
    </section>
  );
}
