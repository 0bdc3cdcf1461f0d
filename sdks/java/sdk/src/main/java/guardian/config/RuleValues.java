package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * How rules convert and compare values, which are null, booleans, doubles, strings, lists and maps.
 * Like the server, it is lenient in comparisons and strict in arithmetic.
 */
final class RuleValues {
  /** Its message quotes no value, because a rule may have secret ones. */
  static final class Failure extends RuntimeException {
    private static final long serialVersionUID = 1;

    Failure(String message) {
      super(message, null, false, false);
    }
  }

  /** Java's own parser also takes {@code 1d}, {@code 0x1p4} and white space. */
  private static final Pattern DECIMAL =
      Pattern.compile("[+-]?(\\d++\\.?\\d*+|\\.\\d++)([eE][+-]?\\d++)?");

  private RuleValues() {}

  static Object of(JsonNode node) {
    if (node.isArray()) {
      var items = new ArrayList<Object>();
      node.forEach(item -> items.add(of(item)));
      return items;
    }
    if (node.isObject()) {
      var members = new HashMap<String, Object>();
      node.properties().forEach(member -> members.put(member.getKey(), of(member.getValue())));
      return members;
    }
    if (node.isNumber()) {
      return node.doubleValue();
    }
    return node.isBoolean() ? node.booleanValue() : node.textValue();
  }

  static List<?> listed(Object value) {
    return value instanceof List<?> list ? list : Collections.singletonList(value);
  }

  /** Returns null for an item that does not exist. */
  static Object item(List<?> list, int index) {
    return index < list.size() ? list.get(index) : null;
  }

  static boolean isScalar(Object value) {
    return !(value instanceof List || value instanceof Map);
  }

  static boolean isTruthy(Object value) {
    if (value instanceof Double number) {
      return number != 0;
    }
    if (value instanceof List<?> list) {
      return !list.isEmpty();
    }
    if (value instanceof Map<?, ?> map) {
      return !map.isEmpty();
    }
    return value != null && !value.equals(false) && !value.equals("");
  }

  /** Two strings are ordered by their code points, and anything else as numbers. */
  static boolean isLess(Object a, Object b) {
    if (a instanceof String first && b instanceof String second) {
      return Arrays.compare(first.codePoints().toArray(), second.codePoints().toArray()) < 0;
    }
    return comparable(a) < comparable(b);
  }

  static boolean isEqual(Object a, Object b) {
    if (a instanceof String && b instanceof String) {
      return a.equals(b);
    }
    return (a == null) == (b == null) && comparable(a) == comparable(b);
  }

  static boolean isIdentical(Object a, Object b) {
    return a == null || b == null ? a == b : a.getClass() == b.getClass() && isEqual(a, b);
  }

  /** A string that is no number counts as zero. */
  static double number(Object value) {
    if (value instanceof Double number) {
      return number;
    }
    if (value instanceof String text) {
      return parse(text, 0);
    }
    throw new Failure("an operator needs a number; is a member missing from the context?");
  }

  /** Null is the empty string, and a number never has an exponent. */
  static String text(Object value) {
    if (value instanceof Double number) {
      if (!Double.isFinite(number)) {
        return number.isNaN() ? "NaN" : number > 0 ? "+Inf" : "-Inf";
      }
      return number.equals(-0.0)
          ? "-0"
          : BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
    }
    if (value == null || value instanceof String) {
      return value == null ? "" : (String) value;
    }
    throw new Failure("the rule needs a string or a number");
  }

  /** Returns NaN for a value that is not comparable. */
  private static double comparable(Object value) {
    if (value instanceof Double number) {
      return number;
    }
    if (value instanceof String text) {
      return text.isBlank() ? 0 : parse(text, Double.NaN);
    }
    return isScalar(value) ? (isTruthy(value) ? 1 : 0) : Double.NaN;
  }

  private static double parse(String text, double otherwise) {
    return DECIMAL.matcher(text).matches() ? Double.parseDouble(text) : otherwise;
  }
}
