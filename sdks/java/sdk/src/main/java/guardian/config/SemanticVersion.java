package guardian.config;

import java.util.Arrays;
import java.util.Comparator;

/**
 * An operand of {@code sem_ver}: Semantic Versioning 2.0.0, with an optional {@code v} and the
 * short forms {@code 1} and {@code 1.2}. Numbers may have any length.
 */
record SemanticVersion(String[] numbers, String[] preRelease) {
  private static final String[] NONE = {};

  /** Numbers by their value, and words after all numbers. */
  private static final Comparator<String> PART_ORDER =
      Comparator.<String>comparingInt(part -> isNumber(part) ? part.length() : Integer.MAX_VALUE)
          .thenComparing(Comparator.naturalOrder());

  /** Returns null if a version is null, or the comparison is unknown. */
  static Boolean test(SemanticVersion a, Object comparison, SemanticVersion b) {
    if (a == null || b == null) {
      return null;
    }
    return switch (comparison instanceof String name ? name : "") {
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

  /** Returns null for a value that is no version. */
  static SemanticVersion parse(Object value) {
    if (value instanceof Number given) {
      // A number counts with its text, unless flagd would write it with an exponent.
      double number = given.doubleValue();
      return number == 0 || 1e-4 <= number && number < 1e6 ? parse(RuleValues.text(given)) : null;
    }
    if (!(value instanceof String text)) {
      return null;
    }

    String[] numbers = {"0", "0", "0"};
    int start = text.startsWith("v") || text.startsWith("V") ? 1 : 0;
    for (int index = 0; ; index++) {
      int end = RuleValues.endOfDigits(text, start);
      numbers[index] = text.substring(start, end);
      if (end == start || hasLeadingZero(numbers[index])) {
        return null;
      }
      if (end == text.length()) {
        return new SemanticVersion(numbers, NONE);
      }
      if (index == numbers.length - 1) {
        return withSuffix(numbers, text.substring(end));
      }
      if (text.charAt(end) != '.') {
        return null;
      }
      start = end + 1;
    }
  }

  /** Reads a pre-release, a build or both. */
  private static SemanticVersion withSuffix(String[] numbers, String suffix) {
    int plus = suffix.indexOf('+');
    String front = plus < 0 ? suffix : suffix.substring(0, plus);
    String[] preRelease = front.isEmpty() ? NONE : front.substring(1).split("\\.", -1);
    String[] build = plus < 0 ? NONE : suffix.substring(plus + 1).split("\\.", -1);
    boolean isValid =
        (front.isEmpty() || front.startsWith("-"))
            && Arrays.stream(preRelease).allMatch(part -> isWord(part) && !hasLeadingZero(part))
            && Arrays.stream(build).allMatch(SemanticVersion::isWord);
    return isValid ? new SemanticVersion(numbers, preRelease) : null;
  }

  private static boolean isWord(String part) {
    return !part.isEmpty()
        && part.chars().allMatch(c -> c == '-' || c < 0x80 && Character.isLetterOrDigit(c));
  }

  private static boolean isNumber(String part) {
    return RuleValues.endOfDigits(part, 0) == part.length();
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
