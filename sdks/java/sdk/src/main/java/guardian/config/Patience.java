package guardian.config;

import java.time.Duration;

/**
 * Lets tests lengthen the times after which the client gives up, so that a stalled machine cannot
 * fail them.
 */
final class Patience {
  private Patience() {}

  /** Returns the limit itself outside tests. The variable is no setting for users. */
  static Duration of(Duration limit) {
    String factor = System.getenv("GUARDIAN_TEST_PATIENCE");
    boolean isSet = factor != null && factor.matches("[1-9][0-9]{0,4}");
    return isSet ? limit.multipliedBy(Long.parseLong(factor)) : limit;
  }
}
