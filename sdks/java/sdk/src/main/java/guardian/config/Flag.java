package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import dev.openfeature.sdk.EvaluationContext;
import dev.openfeature.sdk.ImmutableMetadata;
import dev.openfeature.sdk.Reason;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/** A compiled flag. A config that is no flag has its document as the only variant. */
final class Flag {
  /** Without a variant, the default in the application's code applies. */
  record Choice(String variant, Reason reason) {}

  final Map<String, JsonNode> variants = new HashMap<>();
  final ImmutableMetadata metadata;

  private final boolean isDisabled;
  private final String defaultVariant;

  /** It is null for a static flag. */
  private final Rule rule;

  Flag(State.Config config) {
    JsonNode document = config.document().parse();
    JsonNode definition = config.isFlag() ? document : staticFlag(document);
    for (var variant : definition.path("variants").properties()) {
      variants.put(variant.getKey(), variant.getValue());
    }
    if (variants.values().stream().anyMatch(JsonNode::isFloatingPointNumber)) {
      variants.replaceAll((name, value) -> DoubleNode.valueOf(value.doubleValue()));
    }

    metadata = OpenFeatureValues.metadata(definition.path("metadata"));
    isDisabled = definition.path("state").asText().equals("DISABLED");
    defaultVariant = definition.path("defaultVariant").textValue();
    JsonNode targeting = definition.path("targeting");
    rule = targeting.isEmpty() ? null : Rule.compile(targeting);
  }

  Choice choose(String key, EvaluationContext user) {
    if (isDisabled) {
      return new Choice(null, Reason.DISABLED);
    }
    if (rule == null) {
      return choice(defaultVariant, defaultVariant == null ? Reason.DEFAULT : Reason.STATIC);
    }

    Map<String, Object> context = OpenFeatureValues.context(user);
    double now = Instant.now().getEpochSecond();
    context.put("$flagd", Map.of("flagKey", key, "timestamp", now));
    Object result = rule.evaluate(context);
    if (result == null) {
      return choice(defaultVariant, Reason.DEFAULT);
    }
    String name = result instanceof Boolean ? result.toString() : RuleValues.text(result);
    return choice(name, Reason.TARGETING_MATCH);
  }

  private Choice choice(String variant, Reason reason) {
    if (variant != null && !variants.containsKey(variant)) {
      throw new RuleValues.Failure("the flag chose something that is no variant");
    }
    return new Choice(variant, reason);
  }

  private static JsonNode staticFlag(JsonNode document) {
    var definition = Json.object().put("defaultVariant", "static");
    definition.putObject("variants").set("static", document);
    return definition;
  }
}
