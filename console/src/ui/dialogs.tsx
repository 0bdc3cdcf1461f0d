// Modal dialogs, and forms that send one request. One dialog is shown at a time, above whatever page opened it.
import { useEffect, useId, useRef, useSyncExternalStore, type ReactElement, type ReactNode } from 'react';
import { useAction } from '../api/action';
import { reload } from '../api/queries';
import { pause } from '../api/transport';
import { Button } from './controls';
import { Failure } from './states';

interface Layer {
  id: number;
  content: ReactNode;
  /** Whether it is a further step, which hides the layer before it. */
  isStep?: boolean;
}

interface Slot {
  get: () => Layer[];
  set: (next: Layer[]) => void;
  Outlet: () => ReactNode;
}

function slot(): Slot {
  let layers: Layer[] = [];
  const changes = new EventTarget();
  const subscribe = (listener: () => void): (() => void) => {
    changes.addEventListener('change', listener);
    return () => changes.removeEventListener('change', listener);
  };
  return {
    get: () => layers,
    set: (next) => {
      layers = next;
      changes.dispatchEvent(new Event('change'));
    },
    Outlet: function Outlet() {
      return useSyncExternalStore(subscribe, () => layers).map(({ id, content }, at, all) => (
        <div key={id} hidden={at < all.length - 1}>
          {content}
        </div>
      ));
    },
  };
}

let lastId = 0;
const only = (content: ReactNode): Layer[] => (content ? [{ id: (lastId += 1), content }] : []);

const dialog = slot();
const toast = slot();
export const DialogOutlet = dialog.Outlet;
export const ToastOutlet = toast.Outlet;
export const showDialog = (content: ReactNode): void => dialog.set(only(content));
export const closeDialog = (): void => dialog.set([]);

/** Shows the step after the open dialog, which keeps what was typed. `step` gets the id of that dialog, if any. */
export function showStep(step: (opener?: number) => ReactNode): void {
  const before = dialog.get().filter(({ isStep }) => !isStep);
  dialog.set([...before, { id: (lastId += 1), content: step(before[0]?.id), isStep: true }]);
}

/** Returns to the dialog before the shown one, or else to the page. */
export const goBack = (): void => dialog.set(dialog.get().slice(0, -1));

/** Gives the focus back. If the opener is gone, or goes while it has the focus, what surrounds it takes the focus. */
function returnFocus(opener: Element | null): void {
  if (opener instanceof HTMLElement) opener.focus();
  const holder = document.activeElement;
  const watcher = new MutationObserver(rescue);
  function rescue(): void {
    const focused = document.activeElement;
    const isLost = focused === document.body || focused?.getClientRects().length === 0;
    if (isLost || focused !== holder) watcher.disconnect();
    const around = document.querySelector<HTMLElement>(':not([hidden]) > dialog') ?? document.querySelector('main');
    if (isLost) around?.focus({ preventScroll: true });
  }
  watcher.observe(document.body, { childList: true, subtree: true });
  rescue();
}

const TOAST_MS = 6000;
let toastTimer = 0;

/** Confirms a change for a few seconds. */
export function announce(text: string): void {
  toast.set(only(<div className="toast">{text}</div>));
  clearTimeout(toastTimer);
  toastTimer = window.setTimeout(() => toast.set([]), TOAST_MS);
}

/** The longest wait for the page after a change. */
const RELOAD_MS_MAX = 15_000;

/**
 * Ends the dialog that has made a change, once the page shows that change. A user who got the page back earlier would
 * build the next change on the old version, and have a conflict with their own.
 */
export async function conclude(done: string): Promise<void> {
  const own = dialog.get();
  await Promise.race([reload(), pause(RELOAD_MS_MAX)]);
  // The cache notifies the page from a timer.
  await pause(0);
  // Another dialog may be open by now.
  if (dialog.get() === own) closeDialog();
  announce(done);
}

export function Dialog({
  title,
  kind,
  onDismiss = goBack,
  children,
}: {
  title: string;
  kind?: 'wide' | 'palette';
  /** Runs for Escape and for the button that closes the dialog. */
  onDismiss?: () => void;
  children: ReactNode;
}): ReactElement {
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  useEffect(() => {
    const opener = document.activeElement;
    element.current?.showModal();
    element.current?.querySelector<HTMLElement>('input, select')?.focus();
    return () => returnFocus(opener);
  }, [element]);
  return (
    <dialog
      ref={element}
      className={kind}
      aria-labelledby={id}
      onClose={goBack}
      // Browsers let a page refuse the event `cancel` only once.
      onKeyDown={(event) => {
        if (event.key !== 'Escape' || event.defaultPrevented) return;
        event.preventDefault();
        onDismiss();
      }}
    >
      <header className={kind === 'palette' ? 'unseen' : 'row'}>
        <h2 id={id}>{title}</h2>
        {kind !== 'palette' && <Button tone="quiet" icon="close" aria-label="Close" onClick={onDismiss} />}
      </header>
      {children}
    </dialog>
  );
}

/** The fields of a submitted form. */
export interface FormValues {
  text: (name: string) => string;
  all: (name: string) => string[];
}

interface FormProps {
  submit: string;
  tone?: 'danger' | 'plain';
  action: (values: FormValues) => Promise<unknown>;
  beside?: ReactNode;
  children?: ReactNode;
}

/** In a long form, a failure appears below the visible part. */
const scrollTo = (element: HTMLElement | null): void => void element?.scrollIntoView({ block: 'center' });

/** An action throws this if the form lacks something. Unlike a refusal by the server, it goes with the next input. */
export class IncompleteForm extends Error {}

/** A form that shows the failure of its action, and keeps what was typed. */
export function Form({ submit, tone, action, beside, children }: FormProps): ReactElement {
  const sending = useAction({ mutationFn: action });
  return (
    <form
      className="stack"
      onChange={() => sending.error instanceof IncompleteForm && sending.reset()}
      onSubmit={(event) => {
        event.preventDefault();
        const data = new FormData(event.currentTarget);
        sending.mutate({ text: (name) => String(data.get(name) ?? ''), all: (name) => data.getAll(name).map(String) });
      }}
    >
      {children}
      {sending.error && (
        <div ref={scrollTo}>
          <Failure error={sending.error} />
        </div>
      )}
      <footer className="row">
        {beside}
        <Button type="submit" tone={tone ?? 'primary'} aria-busy={sending.isPending}>
          {submit}
        </Button>
      </footer>
    </form>
  );
}

interface Question extends Omit<FormProps, 'action' | 'beside' | 'children'> {
  title: string;
  kind?: 'wide';
  content: ReactNode;
  action: (values: FormValues) => Promise<unknown>;
  /** The confirmation. Without it, the action opens the next dialog itself. */
  done?: string;
  /** Runs after the confirmation. */
  onDone?: () => void;
}

/** Opens a form in a dialog. After its action, the page is read again. */
export function ask({ title, kind, content, action, done, onDone, ...form }: Question): void {
  const run = async (values: FormValues): Promise<void> => {
    await action(values);
    if (done === undefined) void reload();
    else await conclude(done).then(onDone);
  };
  showDialog(
    <Dialog title={title} kind={kind}>
      <Form {...form} action={run} beside={<Button onClick={closeDialog}>Cancel</Button>}>
        {content}
      </Form>
    </Dialog>,
  );
}

/** Opens a dialog that only shows something. */
export function tell(title: string, content: ReactNode, kind?: 'wide'): void {
  showDialog(
    <Dialog title={title} kind={kind}>
      <div className="stack">
        {content}
        <footer className="row">
          <Button onClick={closeDialog}>Done</Button>
        </footer>
      </div>
    </Dialog>,
  );
}
