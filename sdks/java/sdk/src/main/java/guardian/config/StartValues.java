package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Remembers how configs were read for the start. It is used only under the lock of the bindings.
 */
final class StartValues {
  /** A value that {@code atStart} has returned for this document. */
  record Read(JsonNode document) implements Integration.Usage {
    @Override
    public boolean needsRestart(JsonNode stable) {
      return !document.equals(stable);
    }

    @Override
    public boolean isOnlyForStart(JsonNode stable, Optional<JsonNode> candidate) {
      return true;
    }
  }

  private static final int KEY_BYTES_MAX = 255;
  private static final String SEGMENT = "[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?";
  private static final Pattern KEY = Pattern.compile(SEGMENT + "(/" + SEGMENT + ")*");

  private final Map<String, Set<Integration.Usage>> usages = new HashMap<>();
  private final Set<String> liveKeys = new HashSet<>();

  /** Records a read for the start, which may still fail. */
  void expect(String key) {
    usages.computeIfAbsent(key, absent -> new HashSet<>());
  }

  void add(String key, Integration.Usage usage) {
    expect(key);
    usages.get(key).add(usage);
  }

  void noteLive(Collection<String> keys) {
    liveKeys.addAll(keys);
  }

  /** Takes a function that gives the document of a key's running candidate, if there is one. */
  Set<String> onlyForStart(
      Map<String, State.Config> stable, Function<String, Optional<JsonNode>> candidate) {
    return usages.keySet().stream()
        .filter(key -> isKey(key) && !liveKeys.contains(key))
        .filter(key ->
            usagesOf(key)
                .allMatch(usage ->
                    usage.isOnlyForStart(State.content(stable, key), candidate.apply(key))))
        .collect(Collectors.toCollection(HashSet::new));
  }

  Set<String> needingRestart(Map<String, State.Config> stable) {
    return usages.keySet().stream()
        .filter(
            key -> usagesOf(key).anyMatch(usage -> usage.needsRestart(State.content(stable, key))))
        .collect(Collectors.toSet());
  }

  boolean hasTested(String key, Map<String, State.Config> running) {
    return usagesOf(key).allMatch(usage -> usage.hasTested(State.content(running, key)));
  }

  private Stream<Integration.Usage> usagesOf(String key) {
    return usages.getOrDefault(key, Set.of()).stream();
  }

  /** A node refuses a whole report for one invalid key. */
  private static boolean isKey(String text) {
    return text.length() <= KEY_BYTES_MAX && KEY.matcher(text).matches();
  }
}
