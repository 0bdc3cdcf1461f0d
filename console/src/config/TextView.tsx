// A config that is a text, with line numbers and the line that the URL names. Copy gives its exact characters.
import type { ReactElement } from 'react';
import { linesOf } from '../json/lines';
import { useQueryString } from '../shell/links';
import { Copyable } from '../ui/controls';
import { counted } from '../ui/format';
import { PlainText } from '../ui/PlainText';

const scrollTo = (line: HTMLElement | null): void => line?.scrollIntoView({ block: 'center' });

export function TextView({ text }: { text: string }): ReactElement {
  const lines = linesOf(text.replaceAll('\r\n', '\n'));
  const marked = Number(useQueryString().get('line')) - 1;
  const part = (from: number, to?: number): ReactElement => <PlainText text={lines.slice(from, to).join('')} />;
  return (
    <div className="documents text-view">
      <Copyable label="Text" text={text}>
        <span className="numbers" aria-hidden="true">
          {lines.map((_, at) => at + 1).join('\n')}
        </span>
        <span>
          {marked in lines ? (
            <>
              {part(0, marked)}
              <mark key={marked} className="found-line" ref={scrollTo}>
                {part(marked, marked + 1)}
              </mark>
              {part(marked + 1)}
            </>
          ) : (
            part(0)
          )}
        </span>
      </Copyable>
      <small>{counted(lines.length, 'line')}</small>
    </div>
  );
}
