package guardian.config;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Remembers how configs were read for the start. It is used only under the lock of the bindings.
 */
final class StartValues {
  private final Map<String, List<Integration.Usage>> usages = new HashMap<>();

  void add(String key, Integration.Usage usage) {
    usages.computeIfAbsent(key, absent -> new ArrayList<>()).add(usage);
  }

  Set<String> needingRestart(Map<String, State.Config> stable) {
    return usages.keySet().stream()
        .filter(key ->
            usages.get(key).stream()
                .anyMatch(usage -> usage.needsRestart(State.content(stable, key))))
        .collect(Collectors.toSet());
  }

  boolean hasTested(String key, Map<String, State.Config> running) {
    return usages.getOrDefault(key, List.of()).stream()
        .allMatch(usage -> usage.hasTested(State.content(running, key)));
  }
}
