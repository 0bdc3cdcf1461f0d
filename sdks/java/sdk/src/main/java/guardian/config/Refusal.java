package guardian.config;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The application's "no" to some configs. Its words are not masked yet. */
final class Refusal extends Exception {
  private static final long serialVersionUID = 1;

  final transient Map<String, String> causes;

  Refusal(Map<String, String> causes) {
    this.causes = new TreeMap<>(causes);
  }

  Refusal(List<String> keys, String cause) {
    this(Map.of());
    keys.forEach(key -> causes.put(key, cause));
  }

  Map<String, String> reasons(SecretMask mask) {
    var reasons = new HashMap<>(causes);
    reasons.replaceAll((key, cause) -> mask.reason(key + ": " + cause));
    return reasons;
  }

  @Override
  public String getMessage() {
    return causes.keySet().stream()
        .map(key -> key + ": " + causes.get(key))
        .collect(Collectors.joining("; "));
  }
}
