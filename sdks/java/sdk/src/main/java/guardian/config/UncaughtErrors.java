package guardian.config;

import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;

/**
 * Tells whether an uncaught error is ending the JVM. Such an error ends only its thread, and
 * shutdown hooks do not get the exit status. The stack that began the shutdown shows its cause.
 */
final class UncaughtErrors implements Thread.UncaughtExceptionHandler {
  /** How soon the JVM ends after its last thread. */
  private static final Duration EXIT_TIME = Duration.ofSeconds(2);

  private Thread.UncaughtExceptionHandler previous;
  private Optional<Thread> main = Optional.empty();
  private String mainError;
  private String lastError;

  /** Until when the last error explains that no thread is left. */
  private Deadline lastErrorExpiry = Deadline.after(Duration.ZERO);

  void install() {
    main =
        Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().equals("main"))
            .findAny();
    synchronized (UncaughtErrors.class) {
      previous = Thread.getDefaultUncaughtExceptionHandler();
      Thread.setDefaultUncaughtExceptionHandler(this);
    }
  }

  void uninstall() {
    synchronized (UncaughtErrors.class) {
      if (Thread.getDefaultUncaughtExceptionHandler() == this) {
        Thread.setDefaultUncaughtExceptionHandler(previous);
      }
    }
  }

  @Override
  public void uncaughtException(Thread thread, Throwable error) {
    try {
      remember(thread, error.toString());
    } finally {
      if (previous != null) {
        previous.uncaughtException(thread, error);
      } else {
        // This is what the JVM does without a handler.
        System.err.print("Exception in thread \"" + thread.getName() + "\" ");
        error.printStackTrace();
      }
    }
  }

  /** Returns the unmasked error, or null if the JVM goes on or ends for another reason. */
  synchronized String fatalError() {
    for (StackTraceElement[] stack : Thread.getAllStackTraces().values()) {
      boolean isLastThreadGone = calls(stack, "java.lang.Shutdown", "shutdown");
      if (isLastThreadGone) {
        return mainError != null || lastErrorExpiry.hasPassed() ? mainError : lastError;
      }
      if (calls(stack, "java.lang.Shutdown", "exit")
          && calls(stack, "java.lang.Thread", "dispatchUncaughtException")) {
        return Objects.requireNonNullElse(lastError, "an uncaught exception ended the process");
      }
    }
    return null;
  }

  private synchronized void remember(Thread thread, String error) {
    lastError = error;
    if (main.equals(Optional.of(thread))) {
      mainError = error;
    } else if (!thread.isDaemon() && main.filter(Thread::isAlive).isEmpty()) {
      lastErrorExpiry = Deadline.after(EXIT_TIME);
    }
  }

  private static boolean calls(StackTraceElement[] stack, String type, String method) {
    return Arrays.stream(stack)
        .anyMatch(
            frame -> frame.getClassName().equals(type) && frame.getMethodName().equals(method));
  }
}
