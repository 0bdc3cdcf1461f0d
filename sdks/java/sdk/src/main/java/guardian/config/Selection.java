package guardian.config;

import java.util.List;

/** The configs that a client reads. Without keys and prefixes, it reads all. */
record Selection(List<String> keys, List<String> prefixes) {
  boolean contains(String key) {
    boolean readsAll = keys.isEmpty() && prefixes.isEmpty();
    return readsAll || keys.contains(key) || prefixes.stream().anyMatch(key::startsWith);
  }

  void require(String key) {
    Settings.require(
        contains(key),
        key + " is outside the selection: add it to the keys or prefixes of the client");
  }
}
