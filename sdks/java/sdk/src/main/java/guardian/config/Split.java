package guardian.config;

import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * The buckets of the operator {@code fractional}, with their weights checked. It scales a {@link
 * BucketHash} to the sum of the weights. It chooses null if there is nothing to hash, a bucket is
 * malformed, or all weights are zero.
 */
final class Split {
  private static final long WEIGHT_MAX = Integer.MAX_VALUE;

  private final Object[] results;

  /** The sum of the weights up to each bucket, with its own. */
  private final long[] ends;

  /** It is zero if the split is invalid. */
  private final long total;

  /** The result of each bucket passes through {@code resolve} now. */
  Split(List<?> buckets, UnaryOperator<Object> resolve) {
    results = new Object[buckets.size()];
    ends = new long[results.length];
    long sum = 0;
    for (int at = 0; at < results.length && sum <= WEIGHT_MAX; at++) {
      Object bucket = buckets.get(at);
      sum += weight(bucket);
      ends[at] = sum;
      results[at] = sum > WEIGHT_MAX ? null : resolve.apply(((List<?>) bucket).get(0));
    }
    total = sum > WEIGHT_MAX ? 0 : sum;
  }

  /** Applies the operator to operands that were calculated for this context. */
  static Object choose(List<?> operands, BucketHash flagKey, Map<String, ?> context) {
    Object first = RuleValues.item(operands, 0);
    if (first == null) {
      return null;
    }
    return first instanceof List
        ? new Split(operands, UnaryOperator.identity()).forUser(flagKey, context)
        : new Split(operands.subList(1, operands.size()), UnaryOperator.identity())
            .forSubject(first);
  }

  Object forUser(BucketHash flagKey, Map<String, ?> context) {
    String user = ContextValues.user(context);
    return user == null || user.isEmpty() ? null : pick(flagKey.withUser(user));
  }

  Object forSubject(Object subject) {
    return subject == null ? null : pick(BucketHash.of(subject));
  }

  private Object pick(int hash) {
    if (total == 0) {
      return null;
    }
    long position = Integer.toUnsignedLong(hash) * total >>> 32;
    int at = 0;
    while (position >= ends[at]) {
      at++;
    }
    return results[at];
  }

  /** Returns more than the maximum for a malformed bucket. */
  private static long weight(Object bucket) {
    if (bucket instanceof List<?> parts && !parts.isEmpty() && RuleValues.isScalar(parts.get(0))) {
      Object weight = RuleValues.item(parts, 1);
      if (weight == null) {
        return 1;
      }
      if (weight instanceof Number number
          && BucketHash.isWhole(number.doubleValue(), WEIGHT_MAX + 1)) {
        // A weight that is computed from the time is negative before its rollout begins.
        return Math.max((long) number.doubleValue(), 0);
      }
    }
    return WEIGHT_MAX + 1;
  }
}
