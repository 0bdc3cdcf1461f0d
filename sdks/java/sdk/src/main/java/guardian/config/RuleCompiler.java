package guardian.config;

import static guardian.config.Rule.valueOf;
import static guardian.config.RuleValues.isTruthy;
import static guardian.config.RuleValues.item;
import static guardian.config.RuleValues.listed;

import com.fasterxml.jackson.databind.JsonNode;
import guardian.config.Rule.Constant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Compiles the rule of one flag, which the server has checked, to closures. They give the answers
 * of the server's crate {@code flag-rules}. All work that needs no context is done here.
 */
final class RuleCompiler {
  private final String flagKey;
  private boolean readsProperties;

  RuleCompiler(String flagKey) {
    this.flagKey = flagKey;
  }

  /** Whether a compiled rule may read {@code $flagd}, and so needs a {@link FlagdContext}. */
  boolean readsProperties() {
    return readsProperties;
  }

  /**
   * Compiles a rule. The constants that it returns as they are pass through {@code resolve} now,
   * which spares an evaluation the search for its variant. Other results do not.
   */
  Rule compile(JsonNode source, UnaryOperator<Object> resolve) {
    if (isConstant(source)) {
      return new Constant(resolve.apply(RuleValues.of(source)));
    }
    if (source.isArray()) {
      return list(compileEach(source));
    }

    String name = source.fieldNames().next();
    JsonNode given = source.get(name);
    return switch (name) {
      case "if" -> branch(given, resolve);
      case "and" -> junction(false, compileEach(given));
      case "or" -> junction(true, compileEach(given));
      case "!" -> truth(false, given);
      case "!!" -> truth(true, given);
      case "var" -> variable(given);
      case "missing" -> missing(given);
      case "missing_some" -> missingSome(given);
      case "fractional" -> split(given, resolve);
      default -> call(RuleOperator.named(name), given);
    };
  }

  private Rule compile(JsonNode source) {
    return compile(source, UnaryOperator.identity());
  }

  private Rule[] compileEach(JsonNode list) {
    var rules = new ArrayList<Rule>();
    list.forEach(item -> rules.add(compile(item)));
    return rules.toArray(Rule[]::new);
  }

  private static boolean isConstant(JsonNode source) {
    for (JsonNode part : source) {
      if (source.isObject() || !isConstant(part)) {
        return false;
      }
    }
    return true;
  }

  private static Rule list(Rule[] items) {
    return context -> {
      var values = new Object[items.length];
      for (int at = 0; at < items.length; at++) {
        values[at] = valueOf(items[at], context);
      }
      return Arrays.asList(values);
    };
  }

  /** Constant conditions, such as the marks of a kill and of a segment, are decided here. */
  private Rule branch(JsonNode parts, UnaryOperator<Object> resolve) {
    var steps = new ArrayList<Rule>();
    int at = 0;
    for (; at + 1 < parts.size(); at += 2) {
      Rule condition = compile(parts.get(at));
      if (!(condition instanceof Constant(Object value))) {
        steps.add(condition);
        steps.add(compile(parts.get(at + 1), resolve));
      } else if (isTruthy(value)) {
        at++;
        break;
      }
    }

    Rule otherwise = at < parts.size() ? compile(parts.get(at), resolve) : new Constant(null);
    if (steps.isEmpty()) {
      return otherwise;
    }
    Rule[] pairs = steps.toArray(Rule[]::new);
    return context -> {
      for (int pair = 0; pair < pairs.length; pair += 2) {
        if (isTruthy(pairs[pair].evaluate(context))) {
          return valueOf(pairs[pair + 1], context);
        }
      }
      return valueOf(otherwise, context);
    };
  }

  private static Rule junction(boolean decisive, Rule[] parts) {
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

  private Rule truth(boolean wanted, JsonNode given) {
    if (given.isArray() && given.size() == 1) {
      Rule operand = compile(given.get(0));
      return context -> isTruthy(valueOf(operand, context)) == wanted;
    }
    Rule operands = compile(given);
    return context -> {
      Object value = valueOf(operands, context);
      return isTruthy(value instanceof List<?> list ? item(list, 0) : value) == wanted;
    };
  }

  private Rule variable(JsonNode given) {
    if (isConstant(given)) {
      return path(RuleValues.of(given));
    }
    if (given.isArray() && given.size() == 2 && given.get(0).isTextual()) {
      Rule path = path(given.get(0).textValue());
      Rule otherwise = compile(given.get(1));
      return context -> {
        // The default is evaluated in any case, so its failure is that of the rule.
        Object fallback = otherwise.evaluate(context);
        Object found = valueOf(path, context);
        return found == null ? fallback : found;
      };
    }
    readsProperties = true;
    Rule operands = compile(given);
    return context -> ContextPath.of(operands.evaluate(context), false).evaluate(context);
  }

  private Rule path(Object given) {
    Rule rule = ContextPath.of(given, true);
    readsProperties |= rule instanceof ContextPath path && path.readsProperties();
    return rule;
  }

  private Rule missing(JsonNode given) {
    return prepared(given, paths -> MissingPaths.all(paths, pathsOf(given)));
  }

  private Rule missingSome(JsonNode given) {
    return prepared(given, operands -> MissingPaths.some(listed(operands), pathsOf(given)));
  }

  /** Prepares an operator once if its operands are constant, and otherwise in each evaluation. */
  private Rule prepared(JsonNode given, Function<Object, Rule> prepare) {
    if (isConstant(given)) {
      return prepare.apply(RuleValues.of(given));
    }
    readsProperties = true;
    Rule operands = compile(given);
    return context -> prepare.apply(operands.evaluate(context)).evaluate(context);
  }

  private Function<Object, Rule> pathsOf(JsonNode given) {
    return isConstant(given) ? this::path : path -> ContextPath.of(path, false);
  }

  private Rule split(JsonNode given, UnaryOperator<Object> resolve) {
    var hashedKey = BucketHash.ofFlag(flagKey);
    if (!given.isArray() || given.isEmpty()) {
      Rule operands = compile(given);
      return context -> Split.choose(listed(operands.evaluate(context)), hashedKey, context);
    }

    Rule[] parts = compileEach(given);
    if (!Arrays.stream(parts).skip(1).allMatch(Constant.class::isInstance)) {
      Rule operands = list(parts);
      return context -> Split.choose(listed(operands.evaluate(context)), hashedKey, context);
    }
    List<?> rest = Arrays.stream(parts).skip(1).map(part -> ((Constant) part).value()).toList();
    if (parts[0] instanceof Constant(List<?> bucket)) {
      var split = new Split(joined(bucket, rest), resolve);
      return context -> split.forUser(hashedKey, context);
    }

    // The first operand is the value to split by, unless it turns out to be a bucket.
    var split = new Split(rest, resolve);
    return context -> {
      Object first = valueOf(parts[0], context);
      return first instanceof List
          ? Split.choose(joined(first, rest), hashedKey, context)
          : split.forSubject(first);
    };
  }

  private static List<?> joined(Object first, List<?> rest) {
    var all = new ArrayList<Object>(rest);
    all.addFirst(first);
    return all;
  }

  private Rule call(RuleOperator operator, JsonNode given) {
    if (operator == null) {
      return Rule.failing("the rule has an operator that this release of the SDK lacks");
    }
    if (!given.isArray()) {
      Rule operands = compile(given);
      return context -> operator.apply(listed(operands.evaluate(context)));
    }

    Rule[] parts = compileEach(given);
    if (parts.length == 2) {
      return binary(operator, parts[0], parts[1]);
    }
    if (operator == RuleOperator.SEM_VER
        && parts.length == 3
        && parts[1] instanceof Constant(Object comparison)
        && parts[2] instanceof Constant(Object second)) {
      SemanticVersion version = SemanticVersion.parse(second);
      return context ->
          SemanticVersion.test(
              SemanticVersion.parse(valueOf(parts[0], context)), comparison, version);
    }
    Rule operands = list(parts);
    return context -> operator.apply((List<?>) operands.evaluate(context));
  }

  private static Rule binary(RuleOperator operator, Rule first, Rule second) {
    if (operator == RuleOperator.IN
        && second instanceof Constant(List<?> items)
        && ConstantSet.canHold(items)) {
      var set = new ConstantSet(items);
      return context -> set.contains(valueOf(first, context));
    }
    if (operator == RuleOperator.EQUAL) {
      // The commonest operator is spared the dispatch.
      return context -> RuleValues.isEqual(valueOf(first, context), valueOf(second, context));
    }
    return context -> operator.apply(valueOf(first, context), valueOf(second, context));
  }
}
