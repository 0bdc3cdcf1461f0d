package guardian.config;

import java.net.http.HttpTimeoutException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** The last failure of each node, for the start. A timeout hides no other failure. */
final class NodeFailures {
  private final List<String> nodes;
  private final Map<String, String> ordinary = new ConcurrentHashMap<>();
  private final Map<String, String> stale = new ConcurrentHashMap<>();

  NodeFailures(List<String> nodes) {
    this.nodes = nodes;
  }

  void add(String node, Exception failure) {
    put(ordinary, node, failure);
  }

  void addStale(String node, Exception failure) {
    put(stale, node, failure);
  }

  String describe() {
    return nodes.stream().map(this::describe).collect(Collectors.joining("; "));
  }

  private String describe(String node) {
    String cause = ordinary.getOrDefault(node, "timed out");
    String staleCause = stale.getOrDefault(node, cause);
    String addition = staleCause.equals(cause) ? "" : ", and for a stale read: " + staleCause;
    return node + ": " + cause + addition;
  }

  private static void put(Map<String, String> causes, String node, Exception failure) {
    if (!(failure instanceof HttpTimeoutException)) {
      causes.put(node, SecretMask.oneLine(Log.describe(failure)));
    }
  }
}
