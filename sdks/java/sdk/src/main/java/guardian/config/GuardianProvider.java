package guardian.config;

import dev.openfeature.sdk.ErrorCode;
import dev.openfeature.sdk.EvaluationContext;
import dev.openfeature.sdk.EventProvider;
import dev.openfeature.sdk.ImmutableMetadata;
import dev.openfeature.sdk.Metadata;
import dev.openfeature.sdk.ProviderEvaluation;
import dev.openfeature.sdk.Value;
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
  static final String NAME = "guardian";

  private final FlagEvaluator evaluator;
  private final FlagEvents events;

  /** Takes a client whose keys or prefixes include the flags. */
  public GuardianProvider(Guardian guardian) {
    evaluator = guardian.evaluator;
    events = new FlagEvents(this, guardian.changes.flags);
    guardian.changes.flags.beginUse();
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
    return resolve(key, defaultValue, context, FlagType.BOOLEAN, value -> (Boolean) value);
  }

  @Override
  public ProviderEvaluation<String> getStringEvaluation(
      String key, String defaultValue, EvaluationContext context) {
    return resolve(key, defaultValue, context, FlagType.STRING, value -> (String) value);
  }

  @Override
  public ProviderEvaluation<Integer> getIntegerEvaluation(
      String key, Integer defaultValue, EvaluationContext context) {
    return resolve(key, defaultValue, context, FlagType.INT, value -> (Integer) value);
  }

  @Override
  public ProviderEvaluation<Long> getLongEvaluation(
      String key, Long defaultValue, EvaluationContext context) {
    return resolve(
        key, defaultValue, context, FlagType.LONG, value -> ((Number) value).longValue());
  }

  @Override
  public ProviderEvaluation<Double> getDoubleEvaluation(
      String key, Double defaultValue, EvaluationContext context) {
    return resolve(
        key, defaultValue, context, FlagType.DOUBLE, value -> ((Number) value).doubleValue());
  }

  @Override
  public ProviderEvaluation<Value> getObjectEvaluation(
      String key, Value defaultValue, EvaluationContext context) {
    return resolve(key, defaultValue, context, FlagType.MAP_OR_LIST, OpenFeatureValues::value);
  }

  private <T> ProviderEvaluation<T> resolve(
      String key,
      T defaultValue,
      EvaluationContext context,
      FlagType type,
      Function<Object, T> convert) {
    FlagResult result = evaluator.evaluate(key, OpenFeatureValues.context(context), type);
    var evaluation = ProviderEvaluation.<T>builder();
    evaluation
        .value(result.variant() == null ? defaultValue : convert.apply(result.value()))
        .variant(result.variant())
        .reason(result.reason().name());
    if (result.error() == null) {
      evaluation.flagMetadata(
          result.metadata().as(ImmutableMetadata.class, OpenFeatureValues::metadata));
    } else {
      evaluation
          .errorCode(ErrorCode.valueOf(result.error().name()))
          .errorMessage(key + ": " + result.message());
    }
    return evaluation.build();
  }
}
