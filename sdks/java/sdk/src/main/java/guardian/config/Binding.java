package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Some keys, and the parser of their documents. */
record Binding(List<String> keys, Guardian.Parser<?> parser) {
  List<String> changedKeys(Map<String, State.Config> before, Map<String, State.Config> after) {
    return keys.stream()
        .filter(key -> !Objects.equals(content(before, key), content(after, key)))
        .toList();
  }

  /** Returns the validated value. A failure of the parser counts against the suspects. */
  Object parse(Map<String, State.Config> configs, List<String> suspects, String origin)
      throws Refusal {
    ObjectNode documents = Json.object();
    for (String key : keys) {
      if (!configs.containsKey(key)) {
        throw new Refusal(List.of(key), "the config is missing in " + origin);
      }
      documents.set(key, content(configs, key).deepCopy());
    }
    try {
      Object value = Objects.requireNonNull(parser.parse(documents), "the value is null");
      Constraints.check(value);
      return value;
    } catch (Exception | Error e) {
      throw new Refusal(suspects.isEmpty() ? List.of("the binding") : suspects, Log.describe(e));
    }
  }

  private static JsonNode content(Map<String, State.Config> configs, String key) {
    return configs.containsKey(key) ? configs.get(key).content() : null;
  }
}
