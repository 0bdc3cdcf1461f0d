package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.function.Function;

/** The metadata of a flag. It keeps OpenFeature's form of them without naming that type. */
final class FlagMetadata {
  private final JsonNode members;
  private volatile Object converted;

  FlagMetadata(JsonNode members) {
    this.members = members;
  }

  /** Converts at the first call. All callers must ask for the same type. */
  <T> T as(Class<T> type, Function<JsonNode, T> convert) {
    if (converted == null) {
      converted = convert.apply(members);
    }
    return type.cast(converted);
  }
}
