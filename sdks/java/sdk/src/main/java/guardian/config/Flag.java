package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import guardian.config.FlagResult.Reason;
import java.util.HashMap;
import java.util.Map;

/** A compiled flag. A config that is no flag has its document as the only variant. */
final class Flag {
  private static final FlagResult NO_VARIANT =
      FlagResult.failure("the flag chose something that is no variant");

  private final String key;

  /** The result for each variant that the rule may choose. */
  private final Map<String, FlagResult> matches = new HashMap<>();

  /** The result without a rule, or if the rule returns null. */
  private final FlagResult otherwise;

  /** It is null if all contexts have the same result. */
  private final Rule rule;

  private final boolean readsProperties;

  /** Makes a flag whose every evaluation fails. */
  Flag(String key, FlagResult failure) {
    this.key = key;
    otherwise = failure;
    rule = null;
    readsProperties = false;
  }

  Flag(String key, State.Config config) {
    this.key = key;
    JsonNode document = config.document().parse();
    JsonNode definition = config.isFlag() ? document : staticFlag(document);
    var metadata = new FlagMetadata(definition.path("metadata"));
    addVariants(definition.path("variants"), metadata);

    boolean isDisabled = definition.path("state").asText().equals("DISABLED");
    JsonNode targeting = definition.path("targeting");
    var compiler = new RuleCompiler(key);
    rule = isDisabled || targeting.isEmpty() ? null : compiler.compile(targeting, this::resolve);
    readsProperties = compiler.readsProperties();

    String name = definition.path("defaultVariant").textValue();
    if (isDisabled || name == null) {
      Reason reason = isDisabled ? Reason.DISABLED : Reason.DEFAULT;
      otherwise = new FlagResult(null, null, reason, metadata, null, null);
    } else if (matches.containsKey(name)) {
      Reason reason = rule == null ? Reason.STATIC : Reason.DEFAULT;
      otherwise = new FlagResult(name, matches.get(name).value(), reason, metadata, null, null);
    } else {
      otherwise = NO_VARIANT;
    }
  }

  /** Never throws. */
  FlagResult choose(Map<String, ?> context) {
    return rule == null ? otherwise : applyRule(context);
  }

  private FlagResult applyRule(Map<String, ?> context) {
    try {
      Object chosen = rule.evaluate(readsProperties ? new FlagdContext(context, key) : context);
      if (chosen instanceof FlagResult result) {
        return result;
      }
      return chosen == null ? otherwise : resolve(chosen);
    } catch (RuleValues.Failure e) {
      return e.result;
    } catch (RuntimeException e) {
      // The application's own map has thrown, and the message may quote its values.
      return FlagResult.failure("the context cannot be read: " + e.getClass().getName());
    }
  }

  /** Returns the result for what the rule has chosen, or null for null. */
  private FlagResult resolve(Object chosen) {
    return switch (chosen) {
      case null -> null;
      case String name -> matches.getOrDefault(name, NO_VARIANT);
      case Boolean name -> resolve(name.toString());
      case Number name -> resolve(RuleValues.text(name));
      default -> NO_VARIANT;
    };
  }

  /** As on the server, one variant with a fraction makes all of them floats. */
  private void addVariants(JsonNode variants, FlagMetadata metadata) {
    boolean areFloats = false;
    for (JsonNode variant : variants) {
      areFloats |= variant.isFloatingPointNumber();
    }
    for (var variant : variants.properties()) {
      String name = variant.getKey();
      JsonNode node = variant.getValue();
      Object value = areFloats ? node.doubleValue() : RuleValues.of(node);
      matches.put(name, new FlagResult(name, value, Reason.TARGETING_MATCH, metadata, null, null));
    }
  }

  private static JsonNode staticFlag(JsonNode document) {
    var definition = Json.object().put("defaultVariant", "static");
    definition.putObject("variants").set("static", document);
    return definition;
  }
}
