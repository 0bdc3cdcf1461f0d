package guardian.config;

import java.util.Arrays;
import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * An operand of {@code sem_ver}: Semantic Versioning 2.0.0, with an optional {@code v} and the
 * short forms {@code 1} and {@code 1.2}. Numbers may have any length.
 */
record SemanticVersion(String[] numbers, String[] preRelease) {
  private static final Pattern FORM =
      Pattern.compile(
          "[vV]?(\\d++)(?:\\.(\\d++)(?:\\.(\\d++)(?:-([0-9A-Za-z.-]++))?(?:\\+([0-9A-Za-z.-]++))?)?)?");
  private static final Pattern NUMBER = Pattern.compile("\\d++");

  /** Numbers by their value, and words after all numbers. */
  private static final Comparator<String> PART_ORDER =
      Comparator.<String>comparingInt(part -> isNumber(part) ? part.length() : Integer.MAX_VALUE)
          .thenComparing(Comparator.naturalOrder());

  /** Returns null if an operand is no version, or the comparison is unknown. */
  static Boolean test(Object first, Object comparison, Object second) {
    SemanticVersion a = parse(first);
    SemanticVersion b = parse(second);
    if (a == null || b == null) {
      return null;
    }
    return switch (String.valueOf(comparison)) {
      case "=" -> a.compare(b) == 0;
      case "!=" -> a.compare(b) != 0;
      case "<" -> a.compare(b) < 0;
      case "<=" -> a.compare(b) <= 0;
      case ">" -> a.compare(b) > 0;
      case ">=" -> a.compare(b) >= 0;
      case "^" -> a.numbers[0].equals(b.numbers[0]);
      case "~" -> Arrays.equals(a.numbers, 0, 2, b.numbers, 0, 2);
      default -> null;
    };
  }

  private static SemanticVersion parse(Object value) {
    // A number counts with its text, unless flagd would write it with an exponent.
    boolean isPlainNumber =
        value instanceof Double number && (number == 0 || 1e-4 <= number && number < 1e6);
    Matcher form =
        FORM.matcher(isPlainNumber || value instanceof String ? RuleValues.text(value) : "");
    if (!form.matches()) {
      return null;
    }

    String[] numbers =
        Stream.of(form.group(1), form.group(2), form.group(3))
            .map(part -> part == null ? "0" : part)
            .toArray(String[]::new);
    String[] preRelease = parts(form.group(4));
    boolean isValid =
        Stream.concat(Stream.of(numbers), Stream.of(preRelease))
                .noneMatch(part -> part.isEmpty() || hasLeadingZero(part))
            && Stream.of(parts(form.group(5))).noneMatch(String::isEmpty);
    return isValid ? new SemanticVersion(numbers, preRelease) : null;
  }

  private static String[] parts(String text) {
    return text == null ? new String[0] : text.split("\\.", -1);
  }

  private static boolean isNumber(String part) {
    return NUMBER.matcher(part).matches();
  }

  private static boolean hasLeadingZero(String part) {
    return part.length() > 1 && part.startsWith("0") && isNumber(part);
  }

  private int compare(SemanticVersion other) {
    int order = Arrays.compare(numbers, other.numbers, PART_ORDER);
    if (order == 0) {
      order = Boolean.compare(preRelease.length == 0, other.preRelease.length == 0);
    }
    return order == 0 ? Arrays.compare(preRelease, other.preRelease, PART_ORDER) : order;
  }
}
