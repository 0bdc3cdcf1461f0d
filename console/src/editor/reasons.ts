// The server's violations of one value, as its field shows them. The list below the form has all of them unchanged.
import type { Schemas } from '../api/request';
import { isSealed } from '../json/secret';
import type { Shape } from '../json/shape';
import { parse } from '../json/text';
import { counted } from '../ui/format';

type Violation = Pick<Schemas['Violation'], 'keyword' | 'message'>;

export const isAboutAlternatives = ({ keyword }: Violation): boolean => keyword === 'anyOf' || keyword === 'oneOf';

export function reasonsOf(violations: Violation[], shape: Shape, hasChildren: boolean): string[] {
  // Zod repeats each format as a long pattern.
  const hasFormat = violations.some(({ keyword }) => keyword === 'format');
  const shown = violations.filter(({ keyword }) => !hasFormat || keyword !== 'pattern');
  return shown.map(({ keyword, message }) => {
    // Of an optional value, the server only says that it fits no alternative. The form shows no alternatives there.
    if (!shape.isNullable || shape.isOpaque || !isAboutAlternatives({ keyword, message })) return message;
    if (hasChildren) return 'A value in it is missing or invalid.';
    return `The schema refuses this value${shape.format ? `, which has to be a valid ${shape.format}` : ''}.`;
  });
}

/**
 * Why a value may be the cause, if the server has refused an optional object or list around it. `text` is its JSON. It
 * knows no patterns and formats, whose dialects differ from those of the server.
 */
export function likelyReason(text: string | undefined, shape: Shape, isRequired = false): string | undefined {
  if (text === undefined) return isRequired ? 'Set this value.' : undefined;
  const node = parse(text).tree;
  if (!node || isSealed(text) || shape.isOpaque || (node.type === 'null' && shape.isNullable)) return undefined;

  const isWhole = node.type === 'number' && Number.isInteger(node.value);
  if (shape.type && shape.type !== node.type && !(shape.type === 'integer' && isWhole))
    return `It has to be of the type ${shape.type}.`;
  if (node.type === 'string' && shape.choices?.every((choice) => JSON.parse(choice) !== node.value))
    return 'Choose one of the allowed values.';

  // A comparison with a missing limit is false.
  const number = node.type === 'number' ? Number(text) : NaN;
  const length = node.type === 'string' ? [...String(node.value)].length : NaN;
  const { minimum, maximum, above, below, minLength, maxLength } = shape;
  if (number < Number(minimum)) return `It has to be at least ${minimum}.`;
  if (number > Number(maximum)) return `It has to be at most ${maximum}.`;
  if (number <= Number(above)) return `It has to be more than ${above}.`;
  if (number >= Number(below)) return `It has to be less than ${below}.`;
  if (length < Number(minLength)) return `It needs at least ${counted(Number(minLength), 'character')}.`;
  if (length > Number(maxLength)) return `It may have at most ${counted(Number(maxLength), 'character')}.`;
  return undefined;
}
