// The kill switch: the rule `{"if": ["killed", VARIANT, RULE]}`, as the command line writes it in `flag/kill.rs`.
import { jsonFields, nodeAt, parse, textOf } from '../json/text';

const OWN = 'killed';
const INHERITED = 'killed, rule inherited';

export interface Kill {
  variant: string;
  /** The rule from before the kill, as JSON text. */
  kept?: string;
  /** Whether the kept rule is only a copy of the base's, which the layer gives up when the kill ends. */
  isInherited?: boolean;
}

export function killOf(document: string): Kill | undefined {
  const [mark, variant, kept, extra] = nodeAt(parse(document).tree, ['targeting', 'if'])?.children ?? [];
  if (![OWN, INHERITED].includes(mark?.value) || variant?.type !== 'string' || !kept || extra) return undefined;
  return {
    variant: variant.value,
    kept: kept.type === 'null' ? undefined : textOf(document, kept),
    isInherited: mark?.value === INHERITED,
  };
}

export function killRule({ variant, kept = 'null', isInherited }: Kill): string {
  return `{"if":["${isInherited ? INHERITED : OWN}",${JSON.stringify(variant)},${kept}]}`;
}

/** The variant named `off`, or else one that is `false`. */
export function offVariantOf(document: string): string | undefined {
  const variants = jsonFields(document, nodeAt(parse(document).tree, ['variants']));
  return (variants.find(({ name }) => name === 'off') ?? variants.find(({ value }) => value.value === false))?.name;
}
