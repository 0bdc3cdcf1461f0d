package guardian.config;

import java.util.Optional;
import java.util.Set;

/** Keeps stable configs for later starts. The defaults are those of the fake, which keeps none. */
interface Cache {
  /**
   * Saves a state, of which the application has bound these keys. It is cheap to repeat, and never
   * throws.
   */
  default void write(State state, Set<String> bound) {}

  /** Returns why the last write has failed, or null. */
  default String failure() {
    return null;
  }

  /** Returns the version that an earlier process has left. */
  default Optional<State.Config> fallback(String key) {
    return Optional.empty();
  }
}
