package guardian.config;

import java.lang.reflect.Array;
import java.time.ZoneId;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.AbstractList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.RandomAccess;
import java.util.UUID;
import java.util.function.IntFunction;

/** Turns an attribute of a context into one of the {@link RuleValues}, when a rule reads it. */
final class ContextValues {
  static final String TARGETING_KEY = "targetingKey";

  private ContextValues() {}

  /** Returns the targeting key or null. A split would put no number into a bucket, so one fails. */
  static String user(Map<String, ?> context) {
    Object user = of(context.get(TARGETING_KEY));
    if (user != null && !(user instanceof String)) {
      throw new RuleValues.Failure(FlagResult.INVALID_USER);
    }
    return (String) user;
  }

  /** The items of a list are converted when they are read. Those of a map are left as they are. */
  static Object of(Object value) {
    boolean isPlain =
        value == null
            || value instanceof String
            || value instanceof Boolean
            || value instanceof Number && !(value instanceof Float);
    return isPlain ? value : convert(value);
  }

  private static Object convert(Object value) {
    if (value instanceof Map || value instanceof Items) {
      return value;
    }
    if (value instanceof List<?> list && value instanceof RandomAccess) {
      return new Items(list.size(), list::get);
    }
    return switch (value) {
      case Collection<?> items -> convert(items.toArray());
      case Float number -> Double.valueOf(number.toString()); // Widening would make 0.1f unequal.
      case Enum<?> constant -> constant.name();
      case CharSequence _, Character _, UUID _, TemporalAccessor _, TemporalAmount _, ZoneId _ ->
          value.toString();
      case Object array when array.getClass().isArray() ->
          new Items(Array.getLength(array), index -> Array.get(array, index));
      default ->
          throw new RuleValues.Failure(
              "the context has a " + value.getClass().getName() + ", which is no JSON value");
    };
  }

  private static final class Items extends AbstractList<Object> {
    private final int size;
    private final IntFunction<?> item;

    Items(int size, IntFunction<?> item) {
      this.size = size;
      this.item = item;
    }

    @Override
    public Object get(int index) {
      return ContextValues.of(item.apply(index));
    }

    @Override
    public int size() {
      return size;
    }
  }
}
