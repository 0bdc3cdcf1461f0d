package guardian.config;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** Says that a client is closed: once when it happens, and once if the application goes on. */
final class ClosedNotice {
  static final String TEXT = "the client is closed, and its values no longer change";

  private final CompletableFuture<Void> closing = new CompletableFuture<>();
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  boolean isClosed() {
    return closing.isDone();
  }

  /** Runs the action at once if the client is closed already. */
  void onClose(Runnable action) {
    closing.thenRun(action);
  }

  void noteClose() {
    if (closing.complete(null)) {
      Log.info(TEXT);
    }
  }

  void noteUse() {
    if (isClosed() && !hasWarned.getAndSet(true)) {
      Log.warn("the application is still working, but " + TEXT);
    }
  }
}
