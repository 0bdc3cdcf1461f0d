package guardian.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Set;

/** The keys of which the application has less than the revision of its report suggests. */
record KeyLists(
    Set<String> heldBack,
    long heldBackSince,
    Set<String> unused,
    Set<String> needsRestart,
    Set<String> atStart) {
  static final KeyLists EMPTY = new KeyLists(Set.of(), 0, Set.of(), Set.of(), Set.of());

  private static final int KEYS_MAX = 16;
  private static final int UNUSED_MAX = 100;
  private static final int AT_START_MAX = 100;

  KeyLists {
    heldBackSince = heldBack.size() > KEYS_MAX ? heldBackSince : 0;
  }

  void describe(ObjectNode report) {
    list(report, "held_back", heldBack, KEYS_MAX);
    if (heldBack.size() > KEYS_MAX) {
      report.put("held_back_since", heldBackSince);
    }
    list(report, "unused", unused, UNUSED_MAX);
    list(report, "needs_restart", needsRestart, KEYS_MAX);
    list(report, "at_start", atStart, AT_START_MAX);
  }

  private static void list(ObjectNode report, String name, Set<String> keys, int max) {
    if (!keys.isEmpty()) {
      keys.stream().sorted().limit(max).forEach(report.putArray(name)::add);
    }
  }
}
