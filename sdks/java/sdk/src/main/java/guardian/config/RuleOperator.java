package guardian.config;

import static guardian.config.RuleValues.isEqual;
import static guardian.config.RuleValues.isIdentical;
import static guardian.config.RuleValues.isLess;
import static guardian.config.RuleValues.item;
import static guardian.config.RuleValues.listed;
import static guardian.config.RuleValues.number;
import static guardian.config.RuleValues.text;

import guardian.config.RuleValues.Failure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** The operators of a rule whose result depends only on their evaluated operands. */
enum RuleOperator {
  EQUAL("=="),
  NOT_EQUAL("!="),
  IDENTICAL("==="),
  NOT_IDENTICAL("!=="),
  LESS("<"),
  AT_MOST("<="),
  GREATER(">"),
  AT_LEAST(">="),
  IN("in"),
  STARTS_WITH("starts_with"),
  ENDS_WITH("ends_with"),
  SEM_VER("sem_ver"),
  ADD("+"),
  SUBTRACT("-"),
  MULTIPLY("*"),
  DIVIDE("/"),
  REMAINDER("%"),
  MIN("min"),
  MAX("max"),
  CAT("cat"),
  SUBSTR("substr"),
  MERGE("merge");

  private final String symbol;

  RuleOperator(String symbol) {
    this.symbol = symbol;
  }

  /** Returns null for an unknown name. */
  static RuleOperator named(String name) {
    return Arrays.stream(values()).filter(each -> each.symbol.equals(name)).findAny().orElse(null);
  }

  /** Applies the operator to two operands, for which most need no list. */
  Object apply(Object a, Object b) {
    return switch (this) {
      case EQUAL -> isEqual(a, b);
      case NOT_EQUAL -> !isEqual(a, b);
      case IDENTICAL -> isIdentical(a, b);
      case NOT_IDENTICAL -> !isIdentical(a, b);
      case LESS -> isLess(a, b);
      case AT_MOST -> isLess(a, b) || isEqual(a, b);
      case GREATER -> isLess(b, a);
      case AT_LEAST -> isLess(b, a) || isEqual(a, b);
      case IN -> contains(b, a);
      case STARTS_WITH ->
          a instanceof String text && b instanceof String start ? text.startsWith(start) : null;
      case ENDS_WITH ->
          a instanceof String text && b instanceof String end ? text.endsWith(end) : null;
      case ADD -> 0.0 + number(a) + number(b); // A sum is never the negative zero.
      case SUBTRACT -> number(a) - number(b);
      case MULTIPLY -> number(a) * number(b);
      case DIVIDE -> number(a) / number(b);
      case REMAINDER -> number(a) % number(b);
      case MIN -> number(b) < number(a) ? number(b) : number(a);
      case MAX -> number(b) > number(a) ? number(b) : number(a);
      case SEM_VER, CAT, SUBSTR, MERGE -> apply(Arrays.asList(a, b));
    };
  }

  Object apply(List<?> operands) {
    Object first = item(operands, 0);
    Object second = item(operands, 1);
    return switch (this) {
      case EQUAL, NOT_EQUAL, IDENTICAL, NOT_IDENTICAL, IN, STARTS_WITH, ENDS_WITH ->
          apply(first, second);
      case LESS, AT_MOST, GREATER, AT_LEAST -> isChain(operands);
      case SEM_VER ->
          SemanticVersion.test(
              SemanticVersion.parse(first), second, SemanticVersion.parse(item(operands, 2)));
      case ADD -> fold(0.0 + number(first), operands);
      case SUBTRACT -> fold(operands.size() == 1 ? -number(first) : number(first), operands);
      case MULTIPLY, DIVIDE, REMAINDER, MIN, MAX -> fold(number(first), operands);
      case CAT -> concatenate(operands);
      case SUBSTR -> substring(operands);
      case MERGE -> merge(operands);
    };
  }

  private boolean isChain(List<?> operands) {
    for (int at = 1; at < operands.size(); at++) {
      if (!(Boolean) apply(operands.get(at - 1), operands.get(at))) {
        return false;
      }
    }
    return true;
  }

  private Object fold(double first, List<?> operands) {
    Object result = first;
    for (int at = 1; at < operands.size(); at++) {
      result = apply(result, operands.get(at));
    }
    return result;
  }

  private static boolean contains(Object whole, Object part) {
    if (whole instanceof String text) {
      if (part instanceof String wanted) {
        return text.contains(wanted);
      }
      throw new Failure("the operator \"in\" needs a string");
    }
    if (whole instanceof List<?> items) {
      for (Object item : items) {
        if (matches(item, part)) {
          return true;
        }
      }
    }
    return false;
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
    return part instanceof Number value
        ? number(candidate) == value.doubleValue()
        : isIdentical(candidate, part);
  }

  private static List<?> merge(List<?> operands) {
    var items = new ArrayList<Object>();
    operands.forEach(operand -> items.addAll(listed(operand)));
    return items;
  }

  private static String concatenate(List<?> operands) {
    var joined = new StringBuilder();
    operands.forEach(operand -> joined.append(text(operand)));
    return operands.size() > 1 ? joined.toString().strip() : joined.toString();
  }

  /** Negative numbers count from the end. A start outside of the string selects all of it. */
  private static String substring(List<?> operands) {
    String whole = text(item(operands, 0));
    int count = whole.codePointCount(0, whole.length());
    long offset = (int) number(item(operands, 1));
    long start = offset < 0 ? count + offset : offset;
    if (start < 0 || start > count) {
      return whole;
    }

    long length = operands.size() > 2 ? (int) number(operands.get(2)) : count;
    long end = Math.min((length < 0 ? count : start) + length, count);
    if (end < start) {
      throw new Failure("the operator \"substr\" got an end that is before the start");
    }
    int from = whole.offsetByCodePoints(0, (int) start);
    return whole.substring(from, whole.offsetByCodePoints(from, (int) (end - start)));
  }
}
