package guardian.config;

import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** The operator {@code var}: a path of names and indexes, and a default for a missing value. */
final class ContextPath implements Rule {
  private static final int INDEX_DIGITS_MAX = 9;

  /** It is null for the whole context. */
  private final String first;

  private final boolean isUser;
  private final String[] rest;
  private final Object otherwise;

  private ContextPath(String path, Object otherwise, boolean isKept) {
    // The names in an application's code are interned, and a map finds the same string fastest.
    String[] steps =
        Arrays.stream(path.split("\\."))
            .filter(step -> !step.isEmpty())
            .map(step -> isKept ? step.intern() : step)
            .toArray(String[]::new);
    first = steps.length == 0 ? null : steps[0];
    isUser = ContextValues.TARGETING_KEY.equals(first);
    rest = Arrays.copyOfRange(steps, Math.min(1, steps.length), steps.length);
    this.otherwise = otherwise;
  }

  /** Takes a path, or a list of a path and a default. The result may be kept for many contexts. */
  static Rule of(Object given, boolean isKept) {
    if (given == null) {
      return new Rule.Constant(null);
    }
    if (!(given instanceof List<?> operands)) {
      return given instanceof String || given instanceof Number
          ? new ContextPath(RuleValues.text(given), null, isKept)
          : Rule.failing("the operator \"var\" needs a string as its path");
    }
    return (operands.isEmpty() ? "" : operands.get(0)) instanceof String path
        ? new ContextPath(path, operands.size() == 2 ? operands.get(1) : null, isKept)
        : Rule.failing("the operator \"var\" needs a string as its path");
  }

  boolean readsProperties() {
    return first == null || first.equals(FlagdContext.PROPERTIES);
  }

  @Override
  public Object evaluate(Map<String, ?> context) {
    Object value = start(context);
    if (rest.length > 0) {
      value = descend(value);
    }
    return value == null ? otherwise : value;
  }

  private Object start(Map<String, ?> context) {
    if (isUser) {
      return ContextValues.user(context);
    }
    return first == null ? context : ContextValues.of(context.get(first));
  }

  private Object descend(Object start) {
    Object value = start;
    for (String step : rest) {
      if (value instanceof Map<?, ?> members) {
        value = ContextValues.of(members.get(step));
      } else if (value instanceof List<?> items && isIndex(step)) {
        value = RuleValues.item(items, Integer.parseInt(step));
      } else {
        return null;
      }
    }
    return value;
  }

  private static boolean isIndex(String step) {
    return step.length() <= INDEX_DIGITS_MAX && RuleValues.endOfDigits(step, 0) == step.length();
  }
}
