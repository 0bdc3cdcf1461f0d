package guardian.config;

import java.time.Duration;

/** A moment of the steady clock. */
record Deadline(long nanoTime) {
  static Deadline after(Duration time) {
    return new Deadline(System.nanoTime() + time.toNanos());
  }

  long nanosLeft() {
    return nanoTime - System.nanoTime();
  }

  boolean hasPassed() {
    return nanosLeft() <= 0;
  }

  Deadline within(Duration time) {
    return nanosLeft() < time.toNanos() ? this : after(time);
  }
}
