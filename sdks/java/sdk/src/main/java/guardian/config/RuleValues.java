package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * How rules convert and compare values, which are null, booleans, numbers, strings, lists and maps.
 * Every number counts as a double. Like the server, it is lenient in comparisons and strict in
 * arithmetic.
 */
final class RuleValues {
  /** Its message quotes no value, because a rule may have secret ones. */
  static final class Failure extends RuntimeException {
    private static final long serialVersionUID = 1;

    final transient FlagResult result;

    Failure(String message) {
      this(FlagResult.failure(message));
    }

    Failure(FlagResult result) {
      super(result.message(), null, false, false);
      this.result = result;
    }
  }

  private RuleValues() {}

  /** Returns a value that is unmodifiable at every level. Integers that fit stay exact. */
  static Object of(JsonNode node) {
    if (node.isArray()) {
      var items = new ArrayList<Object>();
      node.forEach(item -> items.add(of(item)));
      return Collections.unmodifiableList(items);
    }
    if (node.isObject()) {
      var members = new LinkedHashMap<String, Object>();
      node.properties().forEach(member -> members.put(member.getKey(), of(member.getValue())));
      return Collections.unmodifiableMap(members);
    }
    if (node.isIntegralNumber() && node.canConvertToInt()) {
      return node.intValue();
    }
    if (node.isIntegralNumber() && node.canConvertToLong()) {
      return node.longValue();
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
    return value instanceof Boolean truth ? truth : value != null && !isEmpty(value);
  }

  /** Two strings are ordered by their code points, and anything else as numbers. */
  static boolean isLess(Object a, Object b) {
    if (a instanceof String first && b instanceof String second) {
      return isBefore(first, second);
    }
    return comparable(a) < comparable(b);
  }

  static boolean isEqual(Object a, Object b) {
    if (a instanceof String first && b instanceof String second) {
      return first.equals(second);
    }
    return (a == null) == (b == null) && comparable(a) == comparable(b);
  }

  static boolean isIdentical(Object a, Object b) {
    if (a == null || b == null) {
      return a == b;
    }
    return (a.getClass() == b.getClass() || a instanceof Number && b instanceof Number)
        && isEqual(a, b);
  }

  /** A string that is no number counts as zero. */
  static double number(Object value) {
    if (value instanceof Number number) {
      return number.doubleValue();
    }
    if (value instanceof String text) {
      return parse(text, 0);
    }
    throw new Failure("an operator needs a number; is a member missing from the context?");
  }

  /** Null is the empty string, and a number never has an exponent. */
  static String text(Object value) {
    if (value == null || value instanceof String) {
      return value == null ? "" : (String) value;
    }
    if (!(value instanceof Number given)) {
      throw new Failure("the rule needs a string or a number");
    }

    double number = given.doubleValue();
    if (!Double.isFinite(number)) {
      return Double.isNaN(number) ? "NaN" : number > 0 ? "+Inf" : "-Inf";
    }
    if (number == (int) number) {
      return Double.compare(number, -0.0) == 0 ? "-0" : Integer.toString((int) number);
    }
    return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
  }

  /** Returns the index after the ASCII digits that begin at this one. */
  static int endOfDigits(String text, int start) {
    int at = start;
    while (at < text.length() && text.charAt(at) >= '0' && text.charAt(at) <= '9') {
      at++;
    }
    return at;
  }

  private static boolean isEmpty(Object value) {
    if (value instanceof String text) {
      return text.isEmpty();
    }
    if (value instanceof Number number) {
      return number.doubleValue() == 0;
    }
    return value instanceof List<?> list ? list.isEmpty() : ((Map<?, ?>) value).isEmpty();
  }

  /** {@link String#compareTo} would put a surrogate pair before U+E000. */
  private static boolean isBefore(String a, String b) {
    for (int at = 0; at < a.length() && at < b.length(); at++) {
      if (a.charAt(at) != b.charAt(at)) {
        return a.codePointAt(at) < b.codePointAt(at);
      }
    }
    return a.length() < b.length();
  }

  /** Returns NaN for a value that is not comparable. */
  private static double comparable(Object value) {
    if (value instanceof Number number) {
      return number.doubleValue();
    }
    if (value instanceof String text) {
      return text.isBlank() ? 0 : parse(text, Double.NaN);
    }
    return isScalar(value) ? (isTruthy(value) ? 1 : 0) : Double.NaN;
  }

  /** Java's own parser also takes {@code 1d}, {@code 0x1p4} and white space. */
  private static double parse(String text, double otherwise) {
    int start = afterSign(text, 0);
    int point = endOfDigits(text, start);
    boolean hasPoint = text.startsWith(".", point);
    int end = hasPoint ? endOfDigits(text, point + 1) : point;
    boolean hasDigits = end - start > (hasPoint ? 1 : 0);
    if (text.startsWith("e", end) || text.startsWith("E", end)) {
      int exponent = afterSign(text, end + 1);
      end = endOfDigits(text, exponent);
      hasDigits &= end > exponent;
    }
    return hasDigits && end == text.length() ? Double.parseDouble(text) : otherwise;
  }

  private static int afterSign(String text, int at) {
    return text.startsWith("+", at) || text.startsWith("-", at) ? at + 1 : at;
  }
}
