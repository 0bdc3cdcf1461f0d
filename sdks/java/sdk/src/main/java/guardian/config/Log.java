package guardian.config;

import com.fasterxml.jackson.databind.JsonMappingException;
import java.lang.System.Logger.Level;
import java.util.Objects;
import java.util.stream.Collectors;

/** The logger. It takes no exceptions, because their messages are not masked. */
final class Log {
  private static final System.Logger LOGGER = System.getLogger("guardian.config");

  private Log() {}

  static void error(String message) {
    log(Level.ERROR, message);
  }

  static void warn(String message) {
    log(Level.WARNING, message);
  }

  static void info(String message) {
    log(Level.INFO, message);
  }

  static void debug(String message) {
    log(Level.DEBUG, message);
  }

  private static void log(Level level, String message) {
    try {
      LOGGER.log(level, message);
    } catch (RuntimeException | Error ignored) {
      // A broken appender or a full heap must not end the work that logs.
    }
  }

  /** Returns the words of a failure, without those of Jackson around a constructor's own. */
  static String describe(Throwable failure) {
    if (failure instanceof JsonMappingException mapping) {
      String pointer =
          mapping.getPath().stream()
              .map(step -> "/" + Objects.requireNonNullElse(step.getFieldName(), step.getIndex()))
              .collect(Collectors.joining());
      String words =
          mapping.getCause() == null ? mapping.getOriginalMessage() : describe(mapping.getCause());
      return pointer.isEmpty() ? words : pointer + ": " + words;
    }
    return Settings.first(failure.getMessage(), failure.getClass().getName());
  }
}
