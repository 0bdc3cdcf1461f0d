import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.openfeature.sdk.Client;
import dev.openfeature.sdk.FlagEvaluationDetails;
import dev.openfeature.sdk.ImmutableContext;
import dev.openfeature.sdk.ImmutableStructure;
import dev.openfeature.sdk.OpenFeatureAPI;
import dev.openfeature.sdk.Value;
import guardian.config.Guardian;
import guardian.config.GuardianProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Evaluates the flags of one client of the driver, in a domain of its own. */
final class DriverFlags {
  record Result(Object value, String variant, String reason, Object error) {}

  private static final ObjectMapper JSON = new ObjectMapper();

  private final Client client;

  DriverFlags(Guardian guardian) {
    String domain = UUID.randomUUID().toString();
    OpenFeatureAPI.getInstance().setProviderAndWait(domain, new GuardianProvider(guardian));
    client = OpenFeatureAPI.getInstance().getClient(domain);
  }

  String status() {
    return client.getProviderState().name();
  }

  boolean isOn(String key, String user) {
    return client.getBooleanValue(key, false, new ImmutableContext(user));
  }

  List<Result> evaluate(JsonNode questions) {
    var results = new ArrayList<Result>();
    for (JsonNode question : questions) {
      FlagEvaluationDetails<?> details = details(question);
      Object value = details.getValue();
      if (value instanceof Value structured) {
        value = new ImmutableStructure().convertValue(structured);
      }
      results.add(
          new Result(value, details.getVariant(), details.getReason(), details.getErrorCode()));
    }
    return results;
  }

  private FlagEvaluationDetails<?> details(JsonNode question) {
    String key = question.path("key").asText();
    Value attributes =
        Value.objectToValue(JSON.convertValue(question.get("context"), Object.class));
    var context = new ImmutableContext(attributes.asStructure().asMap());
    return switch (question.path("type").asText()) {
      case "boolean" -> client.getBooleanDetails(key, false, context);
      case "string" -> client.getStringDetails(key, "", context);
      case "integer" -> client.getIntegerDetails(key, 0, context);
      case "float" -> client.getDoubleDetails(key, 0.0, context);
      default -> client.getObjectDetails(key, new Value(new ImmutableStructure()), context);
    };
  }
}
