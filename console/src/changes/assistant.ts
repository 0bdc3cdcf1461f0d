// The proposals of assistants: who wrote a request, and what follows its confirmation.
import type { Schemas } from '../api/request';
import { actorName } from '../ui/format';

type Authorship = Pick<Schemas['ChangeRequest'], 'assistant' | 'created_by' | 'names'>;

/** Whether an assistant is the author. Such a request is never applied: its confirmation makes another one. */
export const isProposal = ({ assistant, created_by }: Authorship): boolean => assistant?.actor === created_by;

/** The creator of a key chooses its name, so that name never stands alone like a person's. */
export const assistantName = ({ name }: Schemas['Assistant']): string => `assistant “${name}”`;

/** The author of a request, with the assistant whose proposal it was. */
export function authorsOf(change: Authorship): string {
  const { assistant, created_by, names } = change;
  if (created_by === 'system') return 'Guardian';
  if (!assistant) return actorName(created_by, names);
  if (isProposal(change)) return `The ${assistantName(assistant)}`;
  return `${actorName(created_by, names)} with the ${assistantName(assistant)}`;
}

export type NextStep = 'apply' | 'start' | 'wait';

/** What the server does with the request that a confirmation makes, in its turn. */
export function nextStep({ ready, plan }: Pick<Schemas['ChangeRequest'], 'ready' | 'plan'>): NextStep {
  if (!ready) return 'wait';
  return plan ? 'start' : 'apply';
}
