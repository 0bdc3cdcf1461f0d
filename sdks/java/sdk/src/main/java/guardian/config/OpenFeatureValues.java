package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import dev.openfeature.sdk.EvaluationContext;
import dev.openfeature.sdk.ImmutableMetadata;
import dev.openfeature.sdk.MutableStructure;
import dev.openfeature.sdk.Structure;
import dev.openfeature.sdk.Value;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Converts OpenFeature's contexts for rules, and documents for OpenFeature. */
final class OpenFeatureValues {
  private OpenFeatureValues() {}

  /** Returns a view that converts only the attributes that a rule reads, or null for null. */
  static Map<String, ?> context(EvaluationContext user) {
    return user == null ? null : new Members(user, user.getTargetingKey());
  }

  /** Returns a new value, which the application may modify. */
  static Value value(Object variant) {
    return switch (variant) {
      case List<?> list -> {
        var items = new ArrayList<Value>();
        list.forEach(item -> items.add(value(item)));
        yield new Value(items);
      }
      case Map<?, ?> map -> {
        var members = new HashMap<String, Value>();
        map.forEach((name, member) -> members.put((String) name, value(member)));
        yield new Value(new MutableStructure(members));
      }
      case Long number -> new Value(number);
      case null, default -> Value.objectToValue(variant);
    };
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

  private static boolean isLong(JsonNode node) {
    return node.isIntegralNumber() && node.canConvertToLong();
  }

  private static Object attribute(Value value) {
    if (value == null) {
      return null;
    }
    if (value.isString()) {
      return value.asObject();
    }
    if (value.isStructure()) {
      return new Members(value.asStructure(), null);
    }
    return value.isList()
        ? value.asList().stream().map(OpenFeatureValues::attribute).toList()
        : value.asObject();
  }

  private static final class Members extends AbstractMap<String, Object> {
    private final Structure structure;

    /** Unless it is null, it hides the attribute of this name. */
    private final String targetingKey;

    Members(Structure structure, String targetingKey) {
      this.structure = structure;
      this.targetingKey = targetingKey;
    }

    @Override
    public Object get(Object name) {
      return targetingKey != null && ContextValues.TARGETING_KEY.equals(name)
          ? targetingKey
          : attribute(structure.getValue((String) name));
    }

    @Override
    public Set<Entry<String, Object>> entrySet() {
      var members = new HashMap<String, Object>();
      structure.keySet().forEach(name -> members.put(name, get(name)));
      if (targetingKey != null) {
        members.put(ContextValues.TARGETING_KEY, targetingKey);
      }
      return members.entrySet();
    }
  }
}
