// The requests behind which a reviewed change would wait. It is a hint: the server orders the queue.
import type { Schemas } from '../api/request';
import { chainOf } from '../matrix/cells';

type Request = Schemas['ChangeRequest'];

/** The rolling and the queued requests for the configs of these effects, in their bases and heirs too. */
export function requestsAhead(
  open: Request[],
  effects: Schemas['Effect'][],
  environments: Parameters<typeof chainOf>[1],
): Request[] {
  const areRelated = (a: string, b: string): boolean =>
    chainOf(a, environments).includes(b) || chainOf(b, environments).includes(a);
  const configs = effects.filter(({ kind }) => kind === 'config').map(({ name }) => name.split('/'));
  const isWritten = ({ kind, name, environment = '' }: Schemas['ChangeTarget']): boolean =>
    kind === 'config' && configs.some(([, own = '', ...key]) => key.join('/') === name && areRelated(own, environment));
  return open
    .filter(({ state, starts_by_itself, ready }) => state === 'rolling' || (starts_by_itself && ready))
    .filter(({ targets }) => targets.some(isWritten))
    .toSorted((a, b) => a.id - b.id);
}
