package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import dev.openfeature.sdk.EvaluationContext;
import dev.openfeature.sdk.ImmutableMetadata;
import dev.openfeature.sdk.MutableStructure;
import dev.openfeature.sdk.Structure;
import dev.openfeature.sdk.Value;
import dev.openfeature.sdk.exceptions.InvalidContextError;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;

/** Converts OpenFeature's contexts for rules, and documents for OpenFeature. */
final class OpenFeatureValues {
  private OpenFeatureValues() {}

  /** Returns a new map of {@link RuleValues}. */
  static Map<String, Object> context(EvaluationContext user) {
    if (user == null) {
      return new HashMap<>();
    }
    Map<String, Object> context = members(user);
    String targetingKey = user.getTargetingKey();
    if (targetingKey != null) {
      context.put(EvaluationContext.TARGETING_KEY, targetingKey);
    } else if (context.get(EvaluationContext.TARGETING_KEY) != null) {
      throw new InvalidContextError("targetingKey must be a string");
    }
    return context;
  }

  /** Returns a new value, which the application may modify. */
  static Value value(JsonNode node) {
    if (node.isArray()) {
      var items = new ArrayList<Value>();
      node.forEach(item -> items.add(value(item)));
      return new Value(items);
    }
    if (node.isObject()) {
      var members = new HashMap<String, Value>();
      node.properties().forEach(member -> members.put(member.getKey(), value(member.getValue())));
      return new Value(new MutableStructure(members));
    }
    if (isLong(node)) {
      return node.canConvertToInt() ? new Value(node.intValue()) : new Value(node.longValue());
    }
    return Value.objectToValue(RuleValues.of(node));
  }

  static ImmutableMetadata metadata(JsonNode object) {
    var metadata = ImmutableMetadata.builder();
    for (var member : object.properties()) {
      JsonNode value = member.getValue();
      if (isLong(value) && value.canConvertToInt()) {
        metadata.addInteger(member.getKey(), value.intValue());
      } else if (isLong(value)) {
        metadata.addLong(member.getKey(), value.longValue());
      } else if (value.isNumber()) {
        metadata.addDouble(member.getKey(), value.doubleValue());
      } else if (value.isBoolean()) {
        metadata.addBoolean(member.getKey(), value.booleanValue());
      } else {
        metadata.addString(member.getKey(), value.asText());
      }
    }
    return metadata.build();
  }

  static boolean isLong(JsonNode node) {
    return node.isIntegralNumber() && node.canConvertToLong();
  }

  private static Map<String, Object> members(Structure structure) {
    var members = new HashMap<String, Object>();
    structure.asUnmodifiableMap().forEach((name, value) -> members.put(name, ruleValue(value)));
    return members;
  }

  private static Object ruleValue(Value value) {
    if (value == null) {
      return null;
    }
    if (value.isStructure()) {
      return members(value.asStructure());
    }
    if (value.isList()) {
      return value.asList().stream().map(OpenFeatureValues::ruleValue).toList();
    }
    if (value.isInstant()) {
      return value.asInstant().toString();
    }
    return value.isNumber() ? value.asDouble() : value.asObject();
  }
}
