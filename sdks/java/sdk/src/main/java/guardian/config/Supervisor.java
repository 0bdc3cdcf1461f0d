package guardian.config;

import java.time.Duration;

/** Keeps one kind of work going after an error that it does not expect, such as a full heap. */
final class Supervisor {
  private static final Duration PAUSE_FIRST = Duration.ofSeconds(1);

  /** Work that fills the heap each time must not keep the garbage collector busy. */
  private static final Duration PAUSE_MAX = Duration.ofSeconds(30);

  private final String name;
  private final SecretMask mask;
  private final String summary;
  private volatile String failure;

  Supervisor(String name, SecretMask mask) {
    this.name = name;
    this.mask = mask;
    summary = "guardian-" + name + " has failed, and tries again";
  }

  /** Returns a thread that repeats the task until it returns or is interrupted. */
  Thread thread(Daemons.Task task) {
    return Daemons.create(name, () -> repeat(task));
  }

  /** Returns the error since which the work has not succeeded, or null. */
  String failure() {
    return failure;
  }

  void succeeded() {
    failure = null;
  }

  void failed(Throwable error) {
    String words = describe(error);
    boolean isNew = !words.equals(failure);
    failure = words;
    if (isNew) {
      Log.error(words);
    }
  }

  private void repeat(Daemons.Task task) throws InterruptedException {
    long pauseMs = 0;
    while (true) {
      try {
        task.run();
        return;
      } catch (RuntimeException | Error e) {
        pauseMs =
            failure == null ? PAUSE_FIRST.toMillis() : Math.min(2 * pauseMs, PAUSE_MAX.toMillis());
        failed(e);
      }
      Thread.sleep(pauseMs);
    }
  }

  private String describe(Throwable error) {
    try {
      return summary + ": " + mask.reason(error.toString());
    } catch (RuntimeException | Error e) {
      return summary; // The heap may still be full.
    }
  }
}
