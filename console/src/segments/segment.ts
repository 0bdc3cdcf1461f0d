// The document of a segment as its form shows it: a list of users, or conditions that must all hold.
import {
  BLANK,
  USER,
  attributeFault,
  conditionsFault,
  conditionsOf,
  conditionsText,
  linesOf,
} from '../flags/conditions';
import type { Condition } from '../flags/conditions';
import { edited, type Edit } from '../flags/layer';
import { mergedValues } from '../flags/merge';
import { nodeAt, parse, textOf } from '../json/text';

export interface Segment {
  description: string;
  kind: 'users' | 'condition';
  /** The attribute that the list is compared with. */
  attribute: string;
  /** As it was typed, with one user on each line. */
  users: string;
  conditions: Condition[];
  /** A list or a condition that the fields cannot show exactly, as JSON text. */
  written?: string;
}

/** The list of a segment; nothing if it has a condition. */
export function usersOf(document: string): string[] | undefined {
  const items = nodeAt(parse(document).tree, ['users'])?.children;
  return items?.map((item) => (item.type === 'string' ? item.value : textOf(document, item)));
}

/** Accepts any JSON. An empty object gives the form of a new segment. */
export function segmentOf(document: string): Segment {
  const { tree } = parse(document);
  const blank: Segment = {
    description: String(nodeAt(tree, ['description'])?.value ?? ''),
    kind: 'users',
    attribute: String(nodeAt(tree, ['attribute'])?.value ?? USER),
    users: '',
    conditions: [BLANK],
  };
  const condition = nodeAt(tree, ['condition']);
  if (condition) {
    const written = textOf(document, condition);
    const conditions = conditionsOf(written);
    return { ...blank, kind: 'condition', ...(conditions ? { conditions } : { written }) };
  }
  const list = nodeAt(tree, ['users']);
  const items = list?.children ?? [];
  const isExact = items.every(({ type, value }) => type === 'string' && linesOf(value)[0] === value);
  if (list && !isExact) return { ...blank, written: textOf(document, list) };
  return { ...blank, users: items.map(({ value }) => value).join('\n') };
}

/** Why a form gives no document. Whether the document is a valid segment, the server decides. */
export function segmentFault({ kind, attribute, conditions, written }: Segment): string | undefined {
  if (written) return undefined;
  return kind === 'users' ? attributeFault({ ...BLANK, attribute }) : conditionsFault(conditions);
}

/** The form must have no fault. */
export function segmentText({ description, kind, attribute, users, conditions, written }: Segment): string {
  const audience: Edit[] =
    kind === 'users'
      ? [
          [['attribute'], attribute === USER ? undefined : JSON.stringify(attribute)],
          [['users'], written ?? JSON.stringify([...new Set(linesOf(users))])],
        ]
      : [[['condition'], written ?? conditionsText(conditions)]];
  return edited('{}', [[['description'], description ? JSON.stringify(description) : undefined], ...audience]);
}

/** My edits, carried over to their segment. Lists are merged user by user. A conflict gets my version. */
export function mergedSegment(
  origin: Segment,
  mine: Segment,
  theirs: Segment,
): { form: Segment; hasConflict: boolean } {
  const descriptionOf = (one: Segment): string => one.description;
  const audienceOf = (one: Segment): string => segmentText({ ...one, description: '' });
  const sides = [origin, mine, theirs];
  const sideOf = (part: typeof audienceOf): Segment => (part(mine) === part(origin) ? theirs : mine);
  const conflicts = (part: typeof audienceOf): boolean => new Set(sides.map(part)).size === sides.length;
  const form = { ...sideOf(audienceOf), description: sideOf(descriptionOf).description };
  const areLists = sides.every((one) => one.kind === 'users' && !one.written && one.attribute === origin.attribute);
  if (!areLists) return { form, hasConflict: conflicts(audienceOf) || conflicts(descriptionOf) };
  const users = mergedValues(linesOf(origin.users), linesOf(mine.users), linesOf(theirs.users)).join('\n');
  return { form: { ...form, users }, hasConflict: conflicts(descriptionOf) };
}
