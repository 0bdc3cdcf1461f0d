package guardian.config;

import java.time.Duration;
import java.util.Optional;

/** How a client gets its states. The defaults are those of the fake, which has no cluster. */
interface Link {
  Duration CLOSE_TIME = Patience.of(Duration.ofMillis(1800));

  /** Returns when the first state is taken, with a warning unless it is from a leader. */
  default Optional<String> start() throws InterruptedException {
    return Optional.empty();
  }

  /** Runs before values are used. */
  default void refresh() {}

  default void requireSelected(String key) {}

  /** Returns the last failure, or null while connected. */
  default String failure() {
    return null;
  }

  /** Closes with a crash in place of the shutdown. The reason is not masked yet. */
  default void crash(String reason) {
    close();
  }

  default void close() {}
}
