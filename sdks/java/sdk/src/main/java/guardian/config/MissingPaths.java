package guardian.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The operators {@code missing} and {@code missing_some}, with their paths prepared. */
final class MissingPaths {
  private final List<?> names;
  private final List<Rule> paths;

  private MissingPaths(List<?> names, Function<Object, Rule> prepare) {
    this.names = names;
    paths = names.stream().<Rule>map(prepare).toList();
  }

  /** Returns a rule that lists the paths without a value. */
  static Rule all(Object given, Function<Object, Rule> prepare) {
    return given instanceof List || given instanceof String
        ? new MissingPaths(RuleValues.listed(given), prepare)::find
        : Rule.failing("the operator \"missing\" needs a path or an array of paths");
  }

  /** Returns a rule that lists them only if fewer have a value than the first operand needs. */
  static Rule some(List<?> operands, Function<Object, Rule> prepare) {
    List<?> names = RuleValues.item(operands, 1) instanceof List<?> list ? list : List.of();
    var paths = new MissingPaths(names, prepare);
    return context -> {
      long needed = (long) RuleValues.number(RuleValues.item(operands, 0));
      List<?> missing = paths.find(context);
      return names.size() - missing.size() < needed ? missing : List.of();
    };
  }

  private List<?> find(Map<String, ?> context) {
    var missing = new ArrayList<Object>();
    for (int at = 0; at < paths.size(); at++) {
      if (Rule.valueOf(paths.get(at), context) == null) {
        missing.add(names.get(at));
      }
    }
    return missing;
  }
}
