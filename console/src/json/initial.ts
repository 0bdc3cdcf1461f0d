// The value that a new field or item starts with, as JSON text.
import { shapeAt, type Shape } from './shape';
import { compact } from './text';

/** A schema may require itself. Beyond these limits, the form shows fields as not set. */
const DEPTH_MAX = 4;
const FIELDS_MAX = 500;

const EMPTY: Record<string, string> = { array: '[]', boolean: 'false', null: 'null' };

/** Zero, or else a number near a limit. */
function firstNumber({ minimum, maximum, above, below }: Shape): string {
  // A comparison with a missing limit is false.
  const isOutside = (value: number): boolean =>
    value < Number(minimum) || value > Number(maximum) || value <= Number(above) || value >= Number(below);
  const near = [Math.floor(Number(above)) + 1, Math.ceil(Number(below)) - 1, (Number(above) + Number(below)) / 2];
  const candidates = ['0', minimum, ...near.filter(Number.isFinite).map(String), maximum];
  return candidates.find((text) => text && !isOutside(Number(text))) ?? minimum ?? '0';
}

/**
 * An object gets its required fields, and those with a default other than null. A required field that may be null
 * starts as null, or is left out without `allowsNull`. Secrets and alternatives are left for the user to set.
 */
export function initial(root: Shape, allowsNull = true): string {
  let count = 0;
  const fieldOf = (shape: Shape, isRequired: boolean, depth: number): string | undefined => {
    if (!shape.isSecret && hasPreset(shape)) return valueOf(shape, depth);
    if (!isRequired) return undefined;
    if (shape.isNullable || shape.type === 'null') return allowsNull ? 'null' : undefined;
    return shape.isSecret || shape.isOpaque ? undefined : valueOf(shape, depth);
  };
  const objectOf = (shape: Shape, depth: number): string => {
    const fields = [...new Set([...shape.properties.keys(), ...shape.required])].flatMap((name) => {
      count += 1;
      if (depth >= DEPTH_MAX || count > FIELDS_MAX) return [];
      const value = fieldOf(shapeAt(shape, [name]), shape.required.includes(name), depth + 1);
      return value === undefined ? [] : [`${JSON.stringify(name)}:${value}`];
    });
    return `{${fields.join(',')}}`;
  };
  const valueOf = (shape: Shape, depth: number): string => {
    if (shape.isSecret) return '""';
    const given = hasPreset(shape) ? shape.preset : shape.choices?.[0];
    if (given) return compact(given);
    const type = shape.type ?? (shape.properties.size > 0 ? 'object' : undefined);
    if (!type) return shape.firstAlternative ? valueOf(shape.firstAlternative, depth) : '""';
    if (type === 'integer' || type === 'number') return firstNumber(shape);
    return type === 'object' ? objectOf(shape, depth) : (EMPTY[type] ?? '""');
  };
  return valueOf(root, 0);
}

function hasPreset({ preset }: Shape): boolean {
  return preset !== undefined && preset !== 'null';
}
