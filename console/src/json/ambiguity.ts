// The values of YAML without quotes that are text for some readers, and a Boolean or a number for others. Only a schema
// can say which is meant. The rules are those of crates/libs/user-files/src/yaml/ambiguity.rs.
import { ANY, shapeAt, type Shape } from './shape';
import type { Path } from './text';

export interface Ambiguity {
  text: string;
  /** The type for the readers that see no text. */
  other: 'boolean' | 'number';
  /** The JSON text for them; nothing if they disagree on that too. */
  json?: string;
}

function numberOf(unsigned: string): { json?: string } | undefined {
  if (!/^\.?\d/.test(unsigned)) return undefined;
  const bare = unsigned.replaceAll('_', '');
  const [, places, fraction = ''] = /^(\d+(?::[0-5]?\d)+)(\.\d*)?$/.exec(bare) ?? [];
  if (places && (fraction || !places.startsWith('0'))) {
    const whole = places.split(':').reduce((sum, place) => sum * 60n + BigInt(place), 0n);
    return { json: whole + (fraction === '.' ? '.0' : fraction) };
  }
  // It is octal in YAML 1.1, and decimal in YAML 1.2.
  if (/^0[0-7]+$/.test(bare)) return { json: /^0+\d$/.test(bare) ? bare.slice(-1) : undefined };
  if (/^0\d+$/.test(bare)) return { json: `${BigInt(bare)}` };
  if (bare === unsigned) return undefined;
  if (/^(\d+|0x[0-9a-fA-F]+|0b[01]+)$/.test(bare)) return { json: `${BigInt(bare)}` };
  const [isDecimal, whole, digits, exponent = ''] = /^(\d*)\.(\d*)([eE][+-]?\d+)?$/.exec(bare) ?? [];
  return isDecimal ? { json: `${BigInt(whole || 0)}.${digits || 0}${exponent}` } : undefined;
}

export function ambiguityOf(text: string): Ambiguity | undefined {
  if (/^(yes|Yes|YES|on|On|ON)$/.test(text)) return { text, other: 'boolean', json: 'true' };
  if (/^(no|No|NO|off|Off|OFF)$/.test(text)) return { text, other: 'boolean', json: 'false' };
  const number = numberOf(text.replace(/^[+-]/, ''));
  return number && { text, other: 'number', json: number.json && (text.startsWith('-') ? '-' : '') + number.json };
}

/** Whether a path is among the branches of the rule of a flag, which are the names of variants. */
function namesVariant(shape: Shape, [first, ...rest]: Path): boolean {
  const isBranch = (step: string | number): boolean => typeof step === 'number' || ['if', 'fractional'].includes(step);
  return shape.properties.has('defaultVariant') && first === 'targeting' && rest.every(isBranch);
}

/** The JSON text that the schema of the document means; nothing if it does not say. */
export function meantJson({ text, other, json }: Ambiguity, path: Path, shape = ANY): string | undefined {
  const { type, choices = [] } = shapeAt(shape, path);
  const types = [type === 'integer' ? 'number' : type, ...choices.map((choice) => typeof JSON.parse(choice))];
  const isText = types.includes('string') || namesVariant(shape, path);
  if (isText === types.includes(other)) return undefined;
  return isText ? JSON.stringify(text) : json;
}

/** It quotes no value, because 0123 may be a password. */
export const ambiguityCause = ({ other }: Ambiguity): string =>
  other === 'boolean'
    ? 'yes, no, on and off are Booleans for some readers of YAML, and text for others. Write true or false, or put quotes around the text'
    : 'Readers of YAML disagree on values such as 0666, 22:22 and 1_000. Write a plain decimal number, or put quotes around the text';
