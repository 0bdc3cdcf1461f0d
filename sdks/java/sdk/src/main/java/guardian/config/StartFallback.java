package guardian.config;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/** The state with which a client starts if no leader has answered in time, and its warning. */
record StartFallback(State state, String warning) {
  /** Prefers a node's stale configs, unless the cache is newer. */
  static StartFallback choose(
      Optional<StaleRead.Answer> stale, CacheFile cache, boolean mayBeEmpty, String cause) {
    try {
      State cached = cache.read();
      long newest = Math.max(cached.revision(), cached.flagsRevision());
      if (stale.isEmpty() || newest > stale.get().state().revision()) {
        return new StartFallback(cached, "starting from the cache: " + cause);
      }
    } catch (IOException e) {
      if (stale.isEmpty()) {
        String causes = cause + "; " + e.getMessage();
        Settings.require(mayBeEmpty, "cannot start: " + causes);
        var empty = new State(0, Map.of(), Map.of(), Map.of(), Status.Source.NONE);
        return new StartFallback(empty, "starting without configs: " + causes);
      }
    }

    State state = stale.get().state();
    String origin = stale.get().node() + " at revision " + state.revision();
    return new StartFallback(state, "starting with the stale configs of " + origin + ": " + cause);
  }
}
