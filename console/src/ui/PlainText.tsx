// The characters of a user's text. Those that are invisible, or that reorder their neighbours, are shown by their code.
import type { ReactNode } from 'react';

const UNSEEN = /((?![\t\n])[\p{Cc}\p{Bidi_Control}\u00ad\u200b\u2028\u2029\u2060\ufeff])/u;

const codeOf = (character: string): string =>
  `U+${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`;

export function PlainText({ text }: { text: string }): ReactNode {
  return text.split(UNSEEN).map((part, at) =>
    at % 2 === 0 ? (
      part
    ) : (
      <span key={at} className="tag">
        {codeOf(part)}
      </span>
    ),
  );
}
