// The dialog of a secret that the server shows only once. Until the secret is copied, nothing closes it without a question.
import { useEffect, useState, type ReactElement, type ReactNode } from 'react';
import { useActor } from '../api/session';
import { Button, Copyable } from '../ui/controls';
import { Dialog, closeDialog, showDialog } from '../ui/dialogs';
import { Notice } from '../ui/states';

interface Secret {
  title: string;
  /** What the text is, such as "Join token". */
  label: string;
  text: string;
  /** Sentences above the text: what it does, and for how long. */
  about?: ReactNode;
  /** A second text, which contains the first. Copying it saves the secret too. */
  settings?: { label: string; text: string };
  /** What follows the text: how to use it. */
  below?: ReactNode;
  kind?: 'wide';
}

/** The secret that is neither copied nor discarded yet. */
let unsaved: Secret | undefined;

export function showOnce(secret: Secret): void {
  unsaved = secret;
  showDialog(<ShownOnce secret={secret} />);
}

function discard(): void {
  unsaved = undefined;
  closeDialog();
}

/** Brings the secret into view, and gives the focus to the answer that keeps it. */
function showQuestion(footer: HTMLElement | null): void {
  footer?.querySelector<HTMLElement>('.primary')?.focus({ preventScroll: true });
  footer?.closest('dialog')?.scrollTo(0, 0);
}

/** `owner` is the caller who saw the secret, if the dialog has returned after something else closed it. */
function ShownOnce({ secret, owner }: { secret: Secret; owner?: string }): ReactElement | null {
  const { title, label, text, about, settings, below, kind } = secret;
  const actor = useActor();
  const isOwn = (owner ?? actor) === actor;
  const [isAsking, setAsking] = useState(owner !== undefined);
  const [isCopied, setCopied] = useState(false);
  useEffect(() => {
    if (!isOwn) return discard();
    const copied = (): void => {
      if (!String(getSelection()).includes(text)) return;
      unsaved = undefined;
      setCopied(true);
    };
    const leaving = (event: Event): void => unsaved && event.preventDefault();
    document.addEventListener('copy', copied);
    window.addEventListener('beforeunload', leaving);
    return () => {
      document.removeEventListener('copy', copied);
      window.removeEventListener('beforeunload', leaving);
      // The browser's Back and the end of a session close every dialog, and cannot be refused.
      if (unsaved === secret) queueMicrotask(() => showDialog(<ShownOnce secret={secret} owner={actor} />));
    };
  }, [secret, text, actor, isOwn]);
  const onCopied = (): void => {
    unsaved = undefined;
    setCopied(true);
  };
  const dismiss = (): void => (unsaved ? setAsking(true) : closeDialog());
  const isQuestion = isAsking && !isCopied;
  if (!isOwn) return null;
  return (
    <Dialog title={title} kind={kind} onDismiss={dismiss}>
      <div className="stack">
        <Notice tone="warn">Copy it now. It is shown only once. {about}</Notice>
        <Copyable label={label} text={text} isCopied={isCopied} onCopied={onCopied} />
        {settings && <Copyable {...settings} onCopied={onCopied} />}
        {below}
        <footer className="row" ref={isQuestion ? showQuestion : undefined}>
          {isQuestion && <strong role="alert">You have not copied it, and cannot see it again.</strong>}
          {isQuestion && (
            <Button tone="danger" onClick={discard}>
              Close without copying
            </Button>
          )}
          {/* It stays in its place, so that a double click discards nothing. */}
          <Button tone={isQuestion ? 'primary' : undefined} onClick={isQuestion ? () => setAsking(false) : dismiss}>
            {isQuestion ? 'Keep it open' : 'Done'}
          </Button>
        </footer>
      </div>
    </Dialog>
  );
}
