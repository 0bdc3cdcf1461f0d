// The server's violations of one value, as its field shows them. The list below the form has all of them unchanged.
import type { Schemas } from '../api/request';
import type { Shape } from '../json/shape';

type Violation = Pick<Schemas['Violation'], 'keyword' | 'message'>;

export function reasonsOf(violations: Violation[], shape: Shape, hasChildren: boolean): string[] {
  // Zod repeats each format as a long pattern.
  const hasFormat = violations.some(({ keyword }) => keyword === 'format');
  const shown = violations.filter(({ keyword }) => !hasFormat || keyword !== 'pattern');
  return shown.map(({ keyword, message }) => {
    // Of an optional value, the server only says that it fits no alternative. The form shows no alternatives there.
    if (!shape.isNullable || shape.isOpaque || (keyword !== 'anyOf' && keyword !== 'oneOf')) return message;
    if (hasChildren) return 'A value in it is missing or invalid.';
    return `The schema refuses this value${shape.format ? `, which has to be a valid ${shape.format}` : ''}.`;
  });
}
