package guardian.config;

import java.util.Map;

/** A compiled targeting rule, or a part of one. All threads share it. */
interface Rule {
  /** A part that is the same for all contexts. */
  record Constant(Object value) implements Rule {
    @Override
    public Object evaluate(Map<String, ?> context) {
      return value;
    }
  }

  /** Returns one of the {@link RuleValues}, or throws their failure. */
  Object evaluate(Map<String, ?> context);

  /** Evaluates an operand. Most are paths or constants, which this lets the compiler inline. */
  static Object valueOf(Rule operand, Map<String, ?> context) {
    if (operand instanceof Constant constant) {
      return constant.value;
    }
    return operand instanceof ContextPath path ? path.evaluate(context) : operand.evaluate(context);
  }

  /** Returns a part that fails only when it is reached, so that a kill around it still works. */
  static Rule failing(String message) {
    return _ -> {
      throw new RuleValues.Failure(message);
    };
  }
}
