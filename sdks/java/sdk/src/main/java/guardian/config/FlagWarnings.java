package guardian.config;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Logs the failed evaluations of the direct call, once for each key and cause. */
final class FlagWarnings {
  private record Warning(String key, String cause) {}

  static final int WARNINGS_MAX = 1000;
  private static final int KEY_CHARS_MAX = 256;

  private final Set<Warning> logged = ConcurrentHashMap.newKeySet();

  /** The cause must quote no value of a rule or a context. */
  void warnOnce(String key, String cause) {
    String name = String.valueOf(key);
    var warning = new Warning(name.substring(0, Math.min(name.length(), KEY_CHARS_MAX)), cause);
    if (logged.contains(warning) || logged.size() >= WARNINGS_MAX || !logged.add(warning)) {
      return;
    }
    String line = "the flag " + Json.quote(warning.key()) + " gets its fallback: " + cause;
    boolean isLast = logged.size() >= WARNINGS_MAX;
    Log.warn(
        SecretMask.oneLine(line) + (isLast ? "; further failures of flags are only counted" : ""));
  }
}
