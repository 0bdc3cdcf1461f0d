package guardian.config;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** The pauses between failed attempts. */
final class Backoff {
  private static final long FIRST_MS = 50;
  private static final long LONGEST_MS = 2000;

  private long pauseMs = FIRST_MS;

  void reset() {
    pauseMs = FIRST_MS;
  }

  Duration next() {
    long jittered = ThreadLocalRandom.current().nextLong(pauseMs / 2, pauseMs);
    pauseMs = Math.min(2 * pauseMs, LONGEST_MS);
    return Duration.ofMillis(jittered);
  }
}
