package guardian.config;

import static guardian.config.RuleValues.isEqual;
import static guardian.config.RuleValues.isIdentical;
import static guardian.config.RuleValues.isLess;
import static guardian.config.RuleValues.isTruthy;
import static guardian.config.RuleValues.item;
import static guardian.config.RuleValues.listed;
import static guardian.config.RuleValues.number;
import static guardian.config.RuleValues.text;

import guardian.config.RuleValues.Failure;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.DoubleBinaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The operators of a rule that take evaluated operands. */
final class RuleOperators {
  private static final Pattern INDEX = Pattern.compile("\\d{1,9}");

  private RuleOperators() {}

  /** An unknown operator fails only when it is reached, so that a kill around it still works. */
  static Object call(String name, Object given, Map<String, Object> context) {
    List<?> operands = listed(given);
    Object first = item(operands, 0);
    Object second = item(operands, 1);
    return switch (name) {
      case "var" -> variable(given, context);
      case "missing" -> missing(given, context);
      case "missing_some" -> missingSome(number(first), second, context);
      case "fractional" -> Buckets.choose(operands, context);
      case "sem_ver" -> SemanticVersion.test(first, second, item(operands, 2));
      case "!" -> !isTruthy(first);
      case "!!" -> isTruthy(first);
      case "==" -> isEqual(first, second);
      case "!=" -> !isEqual(first, second);
      case "===" -> isIdentical(first, second);
      case "!==" -> !isIdentical(first, second);
      case "<" -> isChain(operands, RuleValues::isLess);
      case "<=" -> isChain(operands, (a, b) -> isLess(a, b) || isEqual(a, b));
      case ">" -> isChain(operands, (a, b) -> isLess(b, a));
      case ">=" -> isChain(operands, (a, b) -> isLess(b, a) || isEqual(a, b));
      case "in" -> contains(second, first);
      case "starts_with" -> testTexts(first, second, String::startsWith);
      case "ends_with" -> testTexts(first, second, String::endsWith);
      case "+" -> 0.0 + fold(operands, Double::sum); // A sum is never the negative zero.
      case "-" -> operands.size() == 1 ? -number(first) : fold(operands, (a, b) -> a - b);
      case "*" -> fold(operands, (a, b) -> a * b);
      case "/" -> fold(operands, (a, b) -> a / b);
      case "%" -> fold(operands, (a, b) -> a % b);
      case "min" -> fold(operands, (a, b) -> b < a ? b : a);
      case "max" -> fold(operands, (a, b) -> b > a ? b : a);
      case "cat" -> concatenate(operands);
      case "substr" -> substring(operands);
      case "merge" -> operands.stream().flatMap(operand -> listed(operand).stream()).toList();
      default -> throw new Failure("the rule has an operator that this release of the SDK lacks");
    };
  }

  /** Takes a path, or a list of a path and a default. */
  private static Object variable(Object given, Map<String, Object> context) {
    if (!(given instanceof List<?> operands)) {
      return given == null ? null : find(text(given), context);
    }
    if (!((operands.isEmpty() ? "" : operands.get(0)) instanceof String path)) {
      throw new Failure("the operator \"var\" needs a string as its path");
    }
    Object found = find(path, context);
    return found == null && operands.size() == 2 ? operands.get(1) : found;
  }

  private static Object find(String path, Map<String, Object> context) {
    Object value = context;
    for (String step : path.split("\\.")) {
      if (step.isEmpty()) {
        continue;
      }
      if (value instanceof List<?> items && INDEX.matcher(step).matches()) {
        value = item(items, Integer.parseInt(step));
      } else {
        value = value instanceof Map<?, ?> members ? members.get(step) : null;
      }
    }
    return value;
  }

  private static List<?> missing(Object paths, Map<String, Object> context) {
    if (!(paths instanceof List || paths instanceof String)) {
      throw new Failure("the operator \"missing\" needs a path or an array of paths");
    }
    return listed(paths).stream().filter(path -> variable(path, context) == null).toList();
  }

  private static List<?> missingSome(double needed, Object given, Map<String, Object> context) {
    List<?> paths = given instanceof List<?> list ? list : List.of();
    List<?> missing = missing(paths, context);
    return paths.size() - missing.size() < (long) needed ? missing : List.of();
  }

  private static boolean isChain(List<?> operands, BiPredicate<Object, Object> holds) {
    return IntStream.range(1, operands.size())
        .allMatch(at -> holds.test(operands.get(at - 1), operands.get(at)));
  }

  private static Boolean testTexts(Object a, Object b, BiPredicate<String, String> test) {
    return a instanceof String text && b instanceof String part ? test.test(text, part) : null;
  }

  private static boolean contains(Object whole, Object part) {
    if (whole instanceof String text) {
      if (part instanceof String wanted) {
        return text.contains(wanted);
      }
      throw new Failure("the operator \"in\" needs a string");
    }
    return whole instanceof List<?> items && items.stream().anyMatch(item -> matches(item, part));
  }

  /** A list within the list is a range of numbers. */
  private static boolean matches(Object candidate, Object part) {
    if (candidate instanceof List<?> range) {
      if (range.size() < 2) {
        throw new Failure("the operator \"in\" needs two numbers in a range");
      }
      double value = number(part);
      return number(range.get(0)) <= value && value <= number(range.get(1));
    }
    if (candidate instanceof Map && part instanceof Map) {
      throw new Failure("the operator \"in\" cannot compare objects");
    }
    return part instanceof Double value ? number(candidate) == value : isIdentical(candidate, part);
  }

  private static double fold(List<?> operands, DoubleBinaryOperator step) {
    double first = number(item(operands, 0));
    return operands.stream().skip(1).mapToDouble(RuleValues::number).reduce(first, step);
  }

  private static String concatenate(List<?> operands) {
    String joined = operands.stream().map(RuleValues::text).collect(Collectors.joining());
    return operands.size() > 1 ? joined.strip() : joined;
  }

  /** Negative numbers count from the end. A start outside of the string selects all of it. */
  private static String substring(List<?> operands) {
    String whole = text(item(operands, 0));
    int[] characters = whole.codePoints().toArray();
    long offset = (int) number(item(operands, 1));
    long start = offset < 0 ? characters.length + offset : offset;
    if (start < 0 || start > characters.length) {
      return whole;
    }

    long length = operands.size() > 2 ? (int) number(operands.get(2)) : characters.length;
    long end = Math.min((length < 0 ? characters.length : start) + length, characters.length);
    if (end < start) {
      throw new Failure("the operator \"substr\" got an end that is before the start");
    }
    return new String(characters, (int) start, (int) (end - start));
  }
}
