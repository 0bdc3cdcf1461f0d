// Opens a dialog whose code or data must be loaded first.
import { tell } from '../ui/dialogs';
import { Failure } from '../ui/states';

/** Runs `open`, and shows its failure. */
export function openLazily(open: () => Promise<void>): Promise<void> {
  return open().catch((error: Error) => tell('This cannot be opened', <Failure error={error} />));
}
