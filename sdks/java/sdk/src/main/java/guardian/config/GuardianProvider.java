package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import dev.openfeature.sdk.ErrorCode;
import dev.openfeature.sdk.EvaluationContext;
import dev.openfeature.sdk.EventProvider;
import dev.openfeature.sdk.Metadata;
import dev.openfeature.sdk.ProviderEvaluation;
import dev.openfeature.sdk.Reason;
import dev.openfeature.sdk.Value;
import dev.openfeature.sdk.exceptions.InvalidContextError;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * An OpenFeature provider that evaluates the flags of a client locally, with the answers of the
 * server. It needs {@code dev.openfeature:sdk} 1.22 or later.
 *
 * <pre>{@code
 * OpenFeatureAPI.getInstance().setProviderAndWait(new GuardianProvider(guardian));
 * }</pre>
 *
 * <p>Flags take part in rollouts, and stay current while the application refuses another config.
 * Each evaluation counts in the signal {@code flags}. In an outage, the provider is {@code STALE}
 * and goes on evaluating. Its shutdown leaves the client open.
 */
public final class GuardianProvider extends EventProvider {
  private record Prepared(State.Config source, Flag flag) {}

  static final String NAME = "guardian";

  private final Guardian guardian;
  private final FlagSource flags;
  private final FlagEvents events;
  private final Map<String, Prepared> prepared = new ConcurrentHashMap<>();

  /** Takes a client whose keys or prefixes include the flags. */
  public GuardianProvider(Guardian guardian) {
    this.guardian = guardian;
    flags = guardian.changes.flags;
    events = new FlagEvents(this, flags);
    flags.addProvider();
  }

  @Override
  public Metadata getMetadata() {
    return () -> NAME;
  }

  @Override
  public void initialize(EvaluationContext context) {
    events.start();
  }

  @Override
  public void shutdown() {
    events.stop();
    super.shutdown();
  }

  @Override
  public ProviderEvaluation<Boolean> getBooleanEvaluation(
      String key, Boolean defaultValue, EvaluationContext context) {
    return resolve(
        key, defaultValue, context, value -> value.isBoolean() ? value.booleanValue() : null);
  }

  @Override
  public ProviderEvaluation<String> getStringEvaluation(
      String key, String defaultValue, EvaluationContext context) {
    return resolve(key, defaultValue, context, JsonNode::textValue);
  }

  @Override
  public ProviderEvaluation<Integer> getIntegerEvaluation(
      String key, Integer defaultValue, EvaluationContext context) {
    return resolve(
        key,
        defaultValue,
        context,
        value -> value.isIntegralNumber() && value.canConvertToInt() ? value.intValue() : null);
  }

  @Override
  public ProviderEvaluation<Long> getLongEvaluation(
      String key, Long defaultValue, EvaluationContext context) {
    return resolve(
        key,
        defaultValue,
        context,
        value -> OpenFeatureValues.isLong(value) ? value.longValue() : null);
  }

  @Override
  public ProviderEvaluation<Double> getDoubleEvaluation(
      String key, Double defaultValue, EvaluationContext context) {
    return resolve(
        key, defaultValue, context, value -> value.isNumber() ? value.doubleValue() : null);
  }

  @Override
  public ProviderEvaluation<Value> getObjectEvaluation(
      String key, Value defaultValue, EvaluationContext context) {
    return resolve(
        key,
        defaultValue,
        context,
        value -> value.isContainerNode() ? OpenFeatureValues.value(value) : null);
  }

  /** Frees a flag that has changed, because it may never be evaluated again. */
  void forget(String key) {
    prepared.remove(key);
  }

  /** The conversion returns null for a value of another type. */
  private <T> ProviderEvaluation<T> resolve(
      String key, T defaultValue, EvaluationContext context, Function<JsonNode, T> convert) {
    guardian.link.refresh();
    ProviderEvaluation<T> result;
    try {
      result = evaluate(key, defaultValue, context, convert);
    } catch (InvalidContextError e) {
      result = failure(defaultValue, ErrorCode.INVALID_CONTEXT, e.getMessage());
    } catch (RuleValues.Failure e) {
      result = failure(defaultValue, ErrorCode.GENERAL, key + ": " + e.getMessage());
    }
    guardian.evaluated(key, result.getVariant(), result.getErrorCode() == null);
    return result;
  }

  private <T> ProviderEvaluation<T> evaluate(
      String key, T defaultValue, EvaluationContext context, Function<JsonNode, T> convert) {
    State state = flags.current();
    State.Config config = state.configs().get(key);
    if (config == null) {
      String cause = state.errors().get(key);
      return cause == null
          ? failure(defaultValue, ErrorCode.FLAG_NOT_FOUND, key + " is missing, or not selected")
          : failure(defaultValue, ErrorCode.GENERAL, key + ": " + cause);
    }

    Flag flag = prepare(key, config);
    Flag.Choice choice = flag.choose(key, context);
    T value = defaultValue;
    if (choice.variant() != null) {
      value = convert.apply(flag.variants.get(choice.variant()));
      if (value == null) {
        return failure(defaultValue, ErrorCode.TYPE_MISMATCH, key + " has another type");
      }
    }
    return ProviderEvaluation.<T>builder()
        .value(value)
        .variant(choice.variant())
        .reason(choice.reason().name())
        .flagMetadata(flag.metadata)
        .build();
  }

  private Flag prepare(String key, State.Config config) {
    Prepared known = prepared.get(key);
    if (known != null && known.source() == config) {
      return known.flag();
    }
    // A full state brings equal copies. Keeping the copy saves the next comparison.
    Flag flag = known != null && known.source().equals(config) ? known.flag() : new Flag(config);
    prepared.put(key, new Prepared(config, flag));
    return flag;
  }

  private static <T> ProviderEvaluation<T> failure(T defaultValue, ErrorCode code, String message) {
    return ProviderEvaluation.<T>builder()
        .value(defaultValue)
        .reason(Reason.ERROR.name())
        .errorCode(code)
        .errorMessage(message)
        .build();
  }
}
