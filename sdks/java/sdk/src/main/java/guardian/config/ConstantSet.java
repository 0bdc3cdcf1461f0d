package guardian.config;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A constant list of strings and numbers, which the operator {@code in} searches without a scan. A
 * string finds only itself. A number finds every item that converts to it, so 7 finds "007".
 */
final class ConstantSet {
  private final Set<String> texts;

  /** All items as sorted numbers. Adding zero removes the negative zero, which sorts apart. */
  private final double[] numbers;

  ConstantSet(List<?> items) {
    texts = HashSet.newHashSet(items.size());
    for (Object item : items) {
      if (item instanceof String text) {
        texts.add(text);
      }
    }
    numbers = items.stream().mapToDouble(item -> RuleValues.number(item) + 0.0).sorted().toArray();
  }

  /** Other items, such as ranges, may make the rule fail, so their order matters. */
  static boolean canHold(List<?> items) {
    return items.stream().allMatch(item -> item instanceof String || item instanceof Number);
  }

  boolean contains(Object value) {
    if (value instanceof String text) {
      return texts.contains(text);
    }
    return value instanceof Number number
        && Arrays.binarySearch(numbers, number.doubleValue() + 0.0) >= 0;
  }
}
