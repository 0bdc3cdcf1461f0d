package guardian.config;

import java.util.AbstractMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** A view of a context with the member {@code $flagd}, for one evaluation. */
final class FlagdContext extends AbstractMap<String, Object> {
  static final String PROPERTIES = "$flagd";

  private final Map<String, ?> context;
  private final String flagKey;

  /** It is made at the first read, so that the whole rule sees one time. */
  private Map<String, Object> properties;

  FlagdContext(Map<String, ?> context, String flagKey) {
    this.context = context;
    this.flagKey = flagKey;
  }

  @Override
  public Object get(Object name) {
    if (!PROPERTIES.equals(name)) {
      return context.get(name);
    }
    if (properties == null) {
      properties = Map.of("flagKey", flagKey, "timestamp", System.currentTimeMillis() / 1000);
    }
    return properties;
  }

  @Override
  public Set<Entry<String, Object>> entrySet() {
    var members = new HashMap<String, Object>(context);
    members.put(PROPERTIES, get(PROPERTIES));
    return members.entrySet();
  }
}
