package guardian.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Some keys, and the parser of their documents, among which the optional ones may be missing. A
 * framework validates its values itself, modifies no document, and gets no callback for an equal
 * one.
 */
record Binding(
    List<String> keys, Set<String> optional, boolean isForFramework, Guardian.Parser<?> parser) {
  Binding(List<String> keys, Guardian.Parser<?> parser) {
    this(keys, Set.of(), false, parser);
  }

  static <T> Binding withDefault(String key, Class<T> type, T defaultValue) {
    return new Binding(
        List.of(key), Set.of(key), false, new DefaultParser<>(key, type, defaultValue));
  }

  List<String> changedKeys(Map<String, State.Config> before, Map<String, State.Config> after) {
    return keys.stream()
        .filter(key -> !Objects.equals(State.document(before, key), State.document(after, key)))
        .toList();
  }

  /** Returns the validated value. A failure of the parser counts against the suspects. */
  Object parse(Map<String, State.Config> configs, List<String> suspects, String origin)
      throws Refusal {
    ObjectNode documents = Json.object();
    for (String key : keys) {
      if (configs.containsKey(key)) {
        Document document = configs.get(key).document();
        documents.set(key, isForFramework ? document.tree() : document.parse());
      } else if (!optional.contains(key)) {
        throw new Refusal(List.of(key), "the config is missing in " + origin);
      }
    }
    try {
      Object value = Objects.requireNonNull(parser.parse(documents), "the value is null");
      if (!isForFramework) {
        Constraints.check(value);
      }
      return value;
    } catch (Exception | Error e) {
      throw new Refusal(suspects.isEmpty() ? List.of("the binding") : suspects, Log.describe(e));
    }
  }
}
