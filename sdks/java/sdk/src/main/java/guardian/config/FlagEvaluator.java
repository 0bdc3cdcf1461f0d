package guardian.config;

import java.util.Map;

/**
 * Evaluates flags and counts each evaluation, for the direct call and for OpenFeature. After the
 * first evaluation of a flag, it takes no lock, and writes only to a striped counter.
 */
final class FlagEvaluator {
  private final FlagSource source;
  private final Routes routes;
  private final Signals.Counter signal;

  /** It is null without a maximum age. */
  private final PollingLink polling;

  FlagEvaluator(Changes changes, Signals signals, Link link) {
    source = changes.flags;
    routes = changes.routes;
    signal = signals.flags;
    polling = link instanceof PollingLink polled ? polled : null;
  }

  /** Never throws. The key and the context may be null. */
  FlagResult evaluate(String key, Map<String, ?> context, FlagType type) {
    if (polling != null) {
      polling.refresh();
    }
    FlagResult result =
        key == null
            ? FlagResult.NOT_FOUND
            : source.use(key).choose(context == null ? Map.of() : context);
    if (result.variant() != null) {
      if (type.accepts(result.value())) {
        noteVariant(key, result.variant());
      } else {
        result = FlagResult.OTHER_TYPE;
      }
    }
    signal.count(result.error() == null);
    return result;
  }

  /** The clock costs more than an evaluation, so it is asked last. */
  private void noteVariant(String key, String variant) {
    long watchEnd = routes.watchEnd(key);
    if (watchEnd != Routes.NEVER
        && !variant.isEmpty()
        && Call.scope() != null
        && System.nanoTime() < watchEnd) {
      Call.noteVariant(routes, key, variant);
    }
  }
}
