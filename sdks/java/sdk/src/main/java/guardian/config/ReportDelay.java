package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * Decides whether a report may wait, so that the reports of a large fleet do not slow down the
 * delivery of a change. It sees only the ledger's part of a report, which has no counters.
 */
final class ReportDelay {
  private static final long WITHIN_MS_MAX = 10_000;
  private static final String REVISION = "applied_revision";

  private long withinMs;
  private boolean hasNewStream;
  private double share;

  /** Of the newest state that allowed no wait. */
  private long urgentRevision;

  /** Of the newest state that allowed one. */
  private long delayedRevision;

  /** The last report, or null if it has failed. */
  private ObjectNode accepted;

  synchronized void noteStream() {
    hasNewStream = true;
  }

  synchronized void noteState(State state, JsonNode within) {
    boolean isValid = within.isIntegralNumber() && within.canConvertToLong() && within.asLong() > 0;
    if (isValid && state.candidates().isEmpty()) {
      withinMs = Math.min(within.asLong(), WITHIN_MS_MAX);
      delayedRevision = state.revision();
    } else {
      withinMs = 0;
      urgentRevision = state.revision();
    }
  }

  synchronized void beginReport() {
    accepted = null;
    hasNewStream = false;
    share = ThreadLocalRandom.current().nextDouble(0.1, 0.9);
  }

  synchronized void noteAccepted(ObjectNode report) {
    accepted = report;
  }

  /** Returns how long a report may wait: not at all, unless its only news is a higher revision. */
  synchronized Duration allowedFor(ObjectNode next) {
    if (accepted == null || hasNewStream || !isQuiet(next)) {
      return Duration.ZERO;
    }
    boolean mayWait =
        urgentRevision <= revision(accepted)
            && revision(accepted) < revision(next)
            && withoutRevision(next).equals(withoutRevision(accepted));
    return mayWait ? Duration.ofMillis(Math.round(share * withinMs)) : Duration.ZERO;
  }

  /** Returns whether the report of an applied state is still waiting. */
  synchronized boolean withholds(ObjectNode next) {
    return accepted != null && revision(accepted) < Math.min(revision(next), delayedRevision);
  }

  private static boolean isQuiet(ObjectNode report) {
    return report.at("/health/state").asText().equals("ok")
        && Stream.of("rejected", "changes", "pending")
            .map(report::path)
            .allMatch(JsonNode::isEmpty);
  }

  private static long revision(ObjectNode report) {
    return report.path(REVISION).asLong();
  }

  private static JsonNode withoutRevision(ObjectNode report) {
    return report.deepCopy().without(REVISION);
  }
}
