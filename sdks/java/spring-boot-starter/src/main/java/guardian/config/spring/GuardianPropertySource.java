package guardian.config.spring;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import org.springframework.core.env.EnumerablePropertySource;

/**
 * The stable properties of a config, with the names of the endpoint for Spring Cloud Config. It
 * never has a candidate, which a bean would keep after an abort.
 */
final class GuardianPropertySource extends EnumerablePropertySource<Supplier<JsonNode>> {
  private record Version(JsonNode document, Map<String, Object> properties) {}

  final String key;
  final PropertyUsage usage;
  private volatile Version last;
  private volatile Version lastTried;

  GuardianPropertySource(String key, Supplier<JsonNode> stable) {
    super(GuardianConfigData.PREFIX + key, stable);
    this.key = key;
    usage = new PropertyUsage(source);
  }

  @Override
  public String[] getPropertyNames() {
    return current().properties().keySet().toArray(String[]::new);
  }

  @Override
  public Object getProperty(String property) {
    Version version = current();
    usage.readFromEnvironment(version.document(), property);
    return version.properties().get(property);
  }

  /**
   * Flattens a document once, however many trials need it and however often other imports change.
   */
  Map<String, Object> propertiesOf(JsonNode document) {
    for (Version known : new Version[] {last, lastTried}) {
      if (known != null && known.document() == document) {
        return known.properties();
      }
    }
    var tried = new Version(document, flatten(document));
    lastTried = tried;
    return tried.properties();
  }

  private Version current() {
    JsonNode document = source.get();
    Version version = last;
    if (version == null || version.document() != document) {
      version = new Version(document, propertiesOf(document));
      last = version;
    }
    return version;
  }

  static Map<String, Object> flatten(JsonNode document) {
    var properties = new LinkedHashMap<String, Object>();
    if (!document.isMissingNode()) {
      walk(document, document.isObject() ? "" : "document", properties);
    }
    return properties;
  }

  private static void walk(JsonNode node, String name, Map<String, Object> into) {
    if (node.isObject()) {
      var spellings = new HashMap<String, Integer>();
      node.fieldNames().forEachRemaining(field -> spellings.merge(relaxed(field), 1, Integer::sum));
      for (var field : node.properties()) {
        boolean hasTwin = spellings.get(relaxed(field.getKey())) > 1;
        walk(field.getValue(), join(name, field.getKey(), hasTwin), into);
      }
    } else if (!node.isEmpty()) {
      for (int index = 0; index < node.size(); index++) {
        walk(node.get(index), name + "[" + index + "]", into);
      }
    } else if (node.isBoolean()) {
      into.put(name, node.booleanValue());
    } else {
      // Other numbers are text, because Spring would convert the number 1.5 to the integer 1.
      into.put(name, node.isInt() ? node.numberValue() : node.asText(""));
    }
  }

  /** Outside brackets, Spring drops punctuation, and confuses twins such as a-b and AB. */
  private static String join(String name, String field, boolean hasTwin) {
    if (name.isEmpty() || field.startsWith("[")) {
      return name + field;
    }
    boolean hasBrackets = field.contains("[") || field.contains("]");
    boolean needsBrackets = hasTwin || !field.matches("[\\w.-]*");
    return needsBrackets && !hasBrackets ? name + "[" + field + "]" : name + "." + field;
  }

  private static String relaxed(String field) {
    return field.toLowerCase(Locale.ROOT).replace("-", "").replace("_", "");
  }
}
