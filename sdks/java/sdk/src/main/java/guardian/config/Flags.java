package guardian.config;

import java.util.List;
import java.util.Map;

/**
 * Evaluates the flags of a client locally, with the answers of the server. It is thread-safe.
 *
 * <pre>{@code
 * Flags flags = guardian.flags();
 * boolean isOn = flags.isOn("checkout.new-cart", Map.of("targetingKey", "user-7", "plan", "pro"));
 * }</pre>
 *
 * <p>A context describes the user as a JSON object, and may be null. It is read in place. An enum,
 * a {@code UUID} or a value of {@code java.time} counts as its text, and a collection or an array
 * as a list.
 *
 * <p>No call throws, and only a client with a maximum age ever waits. The fallback serves if the
 * flag is disabled or chooses no variant. It also serves if the evaluation fails, for example
 * because the flag is missing or has another type. A failure counts as bad in the signal {@code
 * flags}, and is logged once for each key and cause.
 */
public final class Flags {
  private final FlagEvaluator evaluator;
  private final FlagWarnings warnings = new FlagWarnings();

  Flags(FlagEvaluator evaluator) {
    this.evaluator = evaluator;
  }

  /** Returns a boolean flag without a context. The fallback is false. */
  public boolean isOn(String key) {
    return value(key, null, false);
  }

  /** Returns a boolean flag. The fallback is false. */
  public boolean isOn(String key, Map<String, ?> context) {
    return value(key, context, false);
  }

  /** Returns a boolean flag. */
  public boolean value(String key, Map<String, ?> context, boolean fallback) {
    return evaluate(key, context, FlagType.BOOLEAN) instanceof Boolean value ? value : fallback;
  }

  /** Returns a string flag. */
  public String value(String key, Map<String, ?> context, String fallback) {
    return evaluate(key, context, FlagType.STRING) instanceof String value ? value : fallback;
  }

  /** Returns an integer flag. A variant that does not fit is a failure. */
  public int value(String key, Map<String, ?> context, int fallback) {
    return evaluate(key, context, FlagType.INT) instanceof Integer value ? value : fallback;
  }

  /** Returns an integer flag. A variant that does not fit is a failure. */
  public long value(String key, Map<String, ?> context, long fallback) {
    return evaluate(key, context, FlagType.LONG) instanceof Number n ? n.longValue() : fallback;
  }

  /** Returns a flag with any numbers. */
  public double value(String key, Map<String, ?> context, double fallback) {
    return evaluate(key, context, FlagType.DOUBLE) instanceof Number n ? n.doubleValue() : fallback;
  }

  /**
   * Returns an object flag, which is unmodifiable at every level. Each of its numbers is an {@code
   * Integer}, a {@code Long} or a {@code Double}.
   */
  @SuppressWarnings("unchecked") // The names in a JSON object are strings.
  public Map<String, Object> value(
      String key, Map<String, ?> context, Map<String, Object> fallback) {
    Object value = evaluate(key, context, FlagType.MAP);
    return value == null ? fallback : (Map<String, Object>) value;
  }

  /** Returns a config that is an array, and is unmodifiable at every level. */
  @SuppressWarnings("unchecked") // Nothing can be added.
  public List<Object> value(String key, Map<String, ?> context, List<Object> fallback) {
    Object value = evaluate(key, context, FlagType.LIST);
    return value == null ? fallback : (List<Object>) value;
  }

  /** Returns null if the fallback serves. */
  private Object evaluate(String key, Map<String, ?> context, FlagType type) {
    FlagResult result = evaluator.evaluate(key, context, type);
    if (result.error() != null) {
      warnings.warnOnce(key, result.message());
    }
    return result.value();
  }
}
