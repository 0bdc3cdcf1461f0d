// Modal dialogs, and forms that send one request. One dialog is open at a time, above whatever page opened it.
import { useMutation } from '@tanstack/react-query';
import { useEffect, useId, useRef, useSyncExternalStore, type ReactElement, type ReactNode } from 'react';
import { reload } from '../api/queries';
import { Button } from './controls';
import { Failure } from './states';

function slot(): { set: (next: ReactNode) => void; Outlet: () => ReactNode } {
  let [content, count]: [ReactNode, number] = [null, 0];
  const changes = new EventTarget();
  const subscribe = (listener: () => void): (() => void) => {
    changes.addEventListener('change', listener);
    return () => changes.removeEventListener('change', listener);
  };
  return {
    set: (next) => {
      content = next && <div key={(count += 1)}>{next}</div>;
      changes.dispatchEvent(new Event('change'));
    },
    Outlet: function Outlet() {
      return useSyncExternalStore(subscribe, () => content);
    },
  };
}

const [dialog, toast] = [slot(), slot()];
export const [DialogOutlet, ToastOutlet] = [dialog.Outlet, toast.Outlet];
export const showDialog = dialog.set;
export const closeDialog = (): void => dialog.set(null);

const TOAST_MS = 6000;
let toastTimer = 0;

/** Confirms a change for a few seconds. */
export function announce(text: string): void {
  toast.set(<div className="toast">{text}</div>);
  clearTimeout(toastTimer);
  toastTimer = window.setTimeout(() => toast.set(null), TOAST_MS);
}

export function Dialog({
  title,
  kind,
  onDismiss = closeDialog,
  children,
}: {
  title: string;
  kind?: 'wide' | 'palette';
  /** Runs for Escape and for the button that closes the dialog. */
  onDismiss?: () => void;
  children: ReactNode;
}): ReactElement {
  const [element, id] = [useRef<HTMLDialogElement>(null), useId()];
  useEffect(() => {
    const opener = document.activeElement;
    element.current?.showModal();
    element.current?.querySelector<HTMLElement>('input, select')?.focus();
    return () => {
      if (opener instanceof HTMLElement) opener.focus();
    };
  }, [element]);
  return (
    <dialog
      ref={element}
      className={kind}
      aria-labelledby={id}
      onClose={closeDialog}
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

/** A form that shows the failure of its action, and keeps what was typed. */
export function Form({ submit, tone, action, beside, children }: FormProps): ReactElement {
  const sending = useMutation({ mutationFn: action });
  return (
    <form
      className="stack"
      onSubmit={(event) => {
        event.preventDefault();
        const data = new FormData(event.currentTarget);
        if (sending.isPending) return;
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
  content: ReactNode;
  action: (values: FormValues) => Promise<unknown>;
  /** The confirmation. Without it, the action opens the next dialog itself. */
  done?: string;
}

/** Opens a form in a dialog. After its action, the page is read again. */
export function ask({ title, content, action, done, ...form }: Question): void {
  const run = async (values: FormValues): Promise<void> => {
    await action(values);
    void reload();
    if (done === undefined) return;
    closeDialog();
    announce(done);
  };
  showDialog(
    <Dialog title={title}>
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
