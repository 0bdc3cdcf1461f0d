package guardian.config;

import java.util.concurrent.atomic.AtomicBoolean;

/** Says that a client is closed: once when it happens, and once if the application goes on. */
final class ClosedNotice {
  static final String TEXT = "the client is closed, and its values no longer change";

  private final AtomicBoolean isClosed = new AtomicBoolean();
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  boolean isClosed() {
    return isClosed.get();
  }

  void noteClose() {
    if (!isClosed.getAndSet(true)) {
      Log.info(TEXT);
    }
  }

  void noteUse() {
    if (isClosed.get() && !hasWarned.getAndSet(true)) {
      Log.warn("the application is still working, but " + TEXT);
    }
  }
}
