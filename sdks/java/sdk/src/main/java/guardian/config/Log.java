package guardian.config;

import com.fasterxml.jackson.databind.JsonMappingException;
import java.lang.System.Logger.Level;
import java.util.Objects;
import java.util.stream.Collectors;

/** The logger. It takes no exceptions, because their messages are not masked. */
final class Log {
  private static final System.Logger LOGGER = System.getLogger("guardian.config");

  private Log() {}

  static void warn(String message) {
    LOGGER.log(Level.WARNING, message);
  }

  static void info(String message) {
    LOGGER.log(Level.INFO, message);
  }

  static void debug(String message) {
    LOGGER.log(Level.DEBUG, message);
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
