// A config that is a text, with line numbers. Copy gives its exact characters.
import type { ReactElement } from 'react';
import { linesOf } from '../json/lines';
import { Copyable } from '../ui/controls';
import { counted } from '../ui/format';
import { PlainText } from '../ui/PlainText';

export function TextView({ text }: { text: string }): ReactElement {
  const lines = linesOf(text);
  return (
    <div className="documents text-view">
      <Copyable label="Text" text={text}>
        <span className="numbers" aria-hidden="true">
          {lines.map((_, at) => at + 1).join('\n')}
        </span>
        <span>
          <PlainText text={text.replaceAll('\r\n', '\n')} />
        </span>
      </Copyable>
      <small>{counted(lines.length, 'line')}</small>
    </div>
  );
}
