// Which change requests a text filter finds.
import { actorName } from '../ui/format';
import { hasWords } from '../ui/textFilter';
import type { ChangeRequest } from './change';

export function matchesRequest(text: string, change: ChangeRequest): boolean {
  const { id, message, reason, guard, targets, created_by, names } = change;
  const keys = targets.map(({ name }) => name);
  return hasWords(text, [`#${id}`, message, reason, guard?.reason, actorName(created_by, names), ...keys]);
}
