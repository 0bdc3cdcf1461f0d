package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.Objects;

/**
 * Converts a config, or returns a default while it is missing. It runs under the lock of the
 * bindings.
 */
final class DefaultParser<T> implements Guardian.Parser<T> {
  private final String key;
  private final Class<T> type;
  private final T defaultValue;
  private boolean hasLogged;

  DefaultParser(String key, Class<T> type, T defaultValue) {
    this.key = key;
    this.type = type;
    this.defaultValue = Objects.requireNonNull(defaultValue, "defaultValue");
    // Otherwise an invalid default would show only when the config is deleted.
    try {
      Constraints.check(defaultValue);
    } catch (GuardianException e) {
      throw new GuardianException("the default of " + key + " is invalid: " + e.getMessage());
    }
  }

  @Override
  public T parse(JsonNode documents) throws IOException {
    if (documents.has(key)) {
      T value = Json.convert(documents.get(key), type);
      hasLogged = false;
      return value;
    }
    if (!hasLogged) {
      hasLogged = true;
      Log.info(
          "using the default for " + key + ": it does not exist, or the client may not read it");
    }
    return defaultValue;
  }
}
