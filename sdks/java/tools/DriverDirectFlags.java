import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import guardian.config.Flags;
import java.util.List;
import java.util.Map;

/** The driver's operation {@code direct_flags}, which loads no class of OpenFeature. */
final class DriverDirectFlags {
  private static final ObjectMapper JSON = new ObjectMapper();

  private DriverDirectFlags() {}

  static List<Object> evaluate(Flags flags, JsonNode questions) {
    return questions.valueStream().map(question -> value(flags, question)).toList();
  }

  private static Object value(Flags flags, JsonNode question) {
    String key = question.path("key").asText();
    Map<String, Object> context =
        JSON.convertValue(question.get("context"), new TypeReference<>() {});
    return switch (question.path("type").asText()) {
      case "boolean" -> flags.isOn(key, context);
      case "string" -> flags.value(key, context, "");
      case "integer" -> flags.value(key, context, 0);
      case "float" -> flags.value(key, context, 0.0);
      default -> flags.value(key, context, Map.of());
    };
  }
}
