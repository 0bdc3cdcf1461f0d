// An action of the user that sends something, and that never runs twice at a time.
import { useMutation, type UseMutationOptions, type UseMutationResult } from '@tanstack/react-query';
import { useRef } from 'react';

/** As `useMutation`, but `mutate` does nothing while the action runs. */
export function useAction<Result, Input = void>(
  options: UseMutationOptions<Result, Error, Input>,
): UseMutationResult<Result, Error, Input> {
  const mutation = useMutation(options);
  // The page learns of `isPending` from a timer, so a second click can come before it.
  const isRunning = useRef(false);
  const mutate: typeof mutation.mutate = (...inputs) => {
    if (isRunning.current || mutation.isPending) return;
    isRunning.current = true;
    const end = (): void => void (isRunning.current = false);
    // The result has the error.
    mutation.mutateAsync(...inputs).then(end, end);
  };
  return { ...mutation, mutate };
}
