package guardian.config;

import static guardian.config.RuleValues.isTruthy;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A compiled targeting rule, which gives the answers of the server's crate {@code flag-rules}.
 * flagd's evaluator for Java does not: it assigns other buckets, and its JsonLogic library converts
 * the operands of nearly every operator in another way.
 */
interface Rule {
  /** Returns one of the {@link RuleValues}, or throws their failure. */
  Object evaluate(Map<String, Object> context);

  /** Takes a rule that the server has checked. */
  static Rule compile(JsonNode source) {
    if (isConstant(source)) {
      Object constant = RuleValues.of(source);
      return context -> constant;
    }
    if (source.isArray()) {
      List<Rule> items = compileEach(source);
      return context -> items.stream().map(item -> item.evaluate(context)).toList();
    }

    String name = source.fieldNames().next();
    JsonNode given = source.get(name);
    return switch (name) {
      case "if" -> branch(compileEach(given));
      case "and" -> junction(false, compileEach(given));
      case "or" -> junction(true, compileEach(given));
      default -> {
        Rule operands = compile(given);
        yield context -> RuleOperators.call(name, operands.evaluate(context), context);
      }
    };
  }

  private static boolean isConstant(JsonNode source) {
    for (JsonNode part : source) {
      if (source.isObject() || !isConstant(part)) {
        return false;
      }
    }
    return true;
  }

  private static List<Rule> compileEach(JsonNode list) {
    var rules = new ArrayList<Rule>();
    list.forEach(item -> rules.add(compile(item)));
    return rules;
  }

  private static Rule branch(List<Rule> parts) {
    return context -> {
      int at = 0;
      for (; at + 1 < parts.size(); at += 2) {
        if (isTruthy(parts.get(at).evaluate(context))) {
          return parts.get(at + 1).evaluate(context);
        }
      }
      return at < parts.size() ? parts.get(at).evaluate(context) : null;
    };
  }

  private static Rule junction(boolean decisive, List<Rule> parts) {
    return context -> {
      Object value = null;
      for (Rule part : parts) {
        value = part.evaluate(context);
        if (isTruthy(value) == decisive) {
          break;
        }
      }
      return value;
    };
  }
}
