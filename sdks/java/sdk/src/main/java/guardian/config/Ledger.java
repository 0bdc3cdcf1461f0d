package guardian.config;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * What an instance reports: its verdicts, its health, and which change is to blame for a failure.
 * All reasons that it gets are already masked.
 */
final class Ledger {
  /** The start of a health check. */
  record Check(long nanoTime, long epoch) {}

  private static final int ITEMS_MAX = 16;
  private static final Duration START_TIME = Duration.ofMinutes(1);
  private static final Duration RECOVERY_TIME = Duration.ofSeconds(5);
  private static final Duration FAILED_BIND_TIME = Patience.of(Duration.ofSeconds(15));

  final Wakeup news = new Wakeup();
  final Wakeup checkDue = new Wakeup();
  final ReportDelay delay = new ReportDelay();

  private final boolean hasCheck;

  /** In the order in which the candidates were taken. */
  private final Map<Long, Verdict> verdicts = new LinkedHashMap<>();

  private final Map<String, String> rejectedLate = new HashMap<>();

  /** The stable keys that have changed since a healthy application last passed its check. */
  private final Set<String> unproven = new HashSet<>();

  /** They are reported only briefly, because the application may go on without these keys. */
  private final Map<String, String> failedBinds = new HashMap<>();

  private Deadline failedBindsExpiry = Deadline.after(Duration.ZERO);
  private boolean hasUnsentFailedBind;
  private boolean expectsReports;
  private KeyLists keyLists = KeyLists.EMPTY;
  private Map<String, String> refused = Map.of();
  private Set<String> lastChange = Set.of();
  private CompletableFuture<Void> reportDone = new CompletableFuture<>();
  private long revision = -1;

  /** Advances at the start and at the end of each change. */
  private long epoch;

  private boolean isChanging;
  private boolean isHealthy;
  private long passedAt;
  private String failure;

  /** Until when failed checks do not count, or null. */
  private Deadline grace;

  Ledger(boolean hasCheck) {
    this.hasCheck = hasCheck;
    isHealthy = !hasCheck;
    grace = hasCheck ? Deadline.after(START_TIME) : null;
  }

  synchronized void expectReports(boolean expects) {
    expectsReports = expects;
  }

  /** The result completes when a node has heard the reasons, or at once if none can. */
  synchronized CompletableFuture<Void> bindFailed(Map<String, String> reasons) {
    if (!expectsReports || !hasRevision()) {
      return CompletableFuture.completedFuture(null);
    }
    failedBinds.putAll(reasons);
    failedBindsExpiry = Deadline.after(FAILED_BIND_TIME);
    hasUnsentFailedBind = true;
    news.wake();
    return reportDone.copy();
  }

  synchronized void bound(List<String> keys) {
    if (failedBinds.keySet().removeAll(keys)) {
      news.wake();
    }
  }

  /** They also expire with time, because frequent changes leave no room for a routine report. */
  synchronized void expireFailedBinds(boolean isRoutineReport) {
    if (!hasUnsentFailedBind && (isRoutineReport || failedBindsExpiry.hasPassed())) {
      failedBinds.clear();
    }
  }

  synchronized void list(KeyLists lists) {
    if (!lists.equals(keyLists)) {
      keyLists = lists;
      news.wake();
    }
  }

  synchronized void beginChange() {
    isChanging = true;
    epoch++;
  }

  synchronized void changedStable(Set<String> keys) {
    lastChange = keys;
    rejectedLate.clear();
    if (hasCheck && isHealthy) {
      unproven.addAll(keys);
    }
  }

  /** Records a candidate as pending. The result completes when a node has heard of it. */
  synchronized CompletableFuture<Void> announce(long id, State state) {
    verdicts.put(id, new Verdict(state.candidates().get(id).keys(), isHealthy));
    revision = hasRevision() ? revision : state.revision();
    news.wake();
    return reportDone.copy();
  }

  synchronized void taken(long id) {
    Verdict verdict = verdicts.get(id);
    verdict.isRunning = true;
    verdict.isApplied = !hasCheck;
    verdict.takenAt = System.nanoTime();
  }

  /** Records that a state is processed, with the stable configs that are refused. */
  synchronized void settled(State state, boolean isNew, Map<String, String> reasons) {
    boolean hasEnded = verdicts.keySet().retainAll(state.candidates().keySet());
    long reached = state.isFromCluster() ? state.revision() : revision;
    if (isChanging || hasEnded || (isNew && revision != reached) || !refused.equals(reasons)) {
      news.wake();
    }
    revision = reached;
    refused = reasons;
    if (isChanging) {
      isChanging = false;
      epoch++;
      checkDue.wake();
    }
  }

  synchronized void reject(long id, String reason) {
    Verdict verdict = verdicts.computeIfAbsent(id, absent -> new Verdict(List.of(), false));
    verdict.rejection = reason;
    verdict.isRunning = false;
    Log.warn("rejected the candidate of change request " + id + ": " + reason);
    news.wake();
  }

  synchronized void rejectNewest(String cause) {
    if (!blame(verdict -> true, cause)) {
      lastChange.forEach(key -> rejectedLate.put(key, reason(key, cause)));
      Log.warn("rejected the last stable change: " + cause);
      news.wake();
    }
  }

  synchronized boolean rejectIfRunning(long id, String cause) {
    return blame(verdict -> verdict == verdicts.get(id), cause);
  }

  synchronized Check beginCheck() {
    return new Check(System.nanoTime(), epoch);
  }

  synchronized void passed(Check check) {
    if (!isHealthy) {
      news.wake();
    }
    isHealthy = true;
    passedAt = check.nanoTime();
    failure = null;
    grace = null;
    if (!overlapsChange(check)) {
      unproven.clear();
    }
    for (Verdict verdict : verdicts.values()) {
      verdict.wasHealthy = true;
      if (verdict.isRunning && !verdict.isApplied && passedAt - verdict.takenAt >= 0) {
        verdict.isApplied = true;
        news.wake();
      }
    }
  }

  synchronized void failed(Check check, String cause) {
    // Either side of a change may be at fault. The check that follows the change decides.
    if (overlapsChange(check)) {
      return;
    }
    if (failure == null || grace != null && grace.hasPassed()) {
      news.wake();
    }
    isHealthy = false;
    failure = cause;
    if (grace == null || grace.hasPassed()) {
      boolean hasBlamed =
          blame(verdict -> verdict.wasHealthy && (!verdict.isApplied || unproven.isEmpty()), cause);
      grace = hasBlamed ? Deadline.after(RECOVERY_TIME) : null;
    }
  }

  synchronized boolean hasRevision() {
    return revision >= 0;
  }

  synchronized Map<String, String> rejectedKeys() {
    var reasons = new TreeMap<>(rejectedLate);
    if (!isHealthy && grace == null) {
      unproven.forEach(key -> reasons.put(key, reason(key, failure)));
    }
    reasons.putAll(refused);
    return Collections.unmodifiableMap(reasons);
  }

  synchronized Map<Long, String> rejectedCandidates() {
    return verdicts.keySet().stream()
        .filter(id -> verdicts.get(id).rejection != null)
        .collect(Collectors.toUnmodifiableMap(id -> id, id -> verdicts.get(id).rejection));
  }

  /** Fills in a report. The caller completes the result when a node has taken it. */
  synchronized CompletableFuture<Void> describe(ObjectNode report) {
    report.setAll(preview());
    hasUnsentFailedBind = false;
    CompletableFuture<Void> due = reportDone;
    reportDone = new CompletableFuture<>();
    return due;
  }

  /** Returns what a report would say now. */
  synchronized ObjectNode preview() {
    ObjectNode report = Json.object();
    report.put("applied_revision", revision);
    keyLists.describe(report);
    var reasons = new TreeMap<>(failedBinds);
    reasons.putAll(rejectedKeys());
    ArrayNode rejected = report.putArray("rejected");
    for (var item : reasons.entrySet().stream().limit(ITEMS_MAX).toList()) {
      rejected.addObject().put("key", item.getKey()).put("reason", item.getValue());
    }
    ArrayNode changes = report.putArray("changes");
    ArrayNode pending = report.putArray("pending");
    for (long id : verdicts.keySet().stream().limit(ITEMS_MAX).toList()) {
      Verdict verdict = verdicts.get(id);
      if (verdict.rejection != null) {
        changes.addObject().put("id", id).put("state", "rejected").put("reason", verdict.rejection);
      } else if (verdict.isApplied) {
        long provenMs =
            TimeUnit.NANOSECONDS.toMillis(
                (hasCheck ? passedAt : System.nanoTime()) - verdict.takenAt);
        changes.addObject().put("id", id).put("state", "applied").put("proven_ms", provenMs);
      } else {
        pending.add(id);
      }
    }
    ObjectNode health = report.putObject("health");
    health.put("state", isHealthy ? "ok" : grace == null ? "failing" : "starting");
    if (failure != null) {
      health.put("reason", failure);
    }
    return report;
  }

  private boolean overlapsChange(Check check) {
    return isChanging || check.epoch() != epoch;
  }

  /** Rejects the newest running candidate that is a suspect, and returns whether there is one. */
  private boolean blame(Predicate<Verdict> isSuspect, String cause) {
    Optional<Long> newest =
        verdicts.keySet().stream()
            .filter(id -> verdicts.get(id).isRunning && isSuspect.test(verdicts.get(id)))
            .reduce((older, newer) -> newer);
    newest.ifPresent(id -> reject(id, reason(String.join(", ", verdicts.get(id).keys), cause)));
    return newest.isPresent();
  }

  private static String reason(String key, String cause) {
    return SecretMask.oneLine(key + ": " + cause);
  }

  private static final class Verdict {
    final List<String> keys;
    boolean wasHealthy;
    boolean isRunning;
    boolean isApplied;
    long takenAt;
    String rejection;

    Verdict(List<String> keys, boolean wasHealthy) {
      this.keys = keys;
      this.wasHealthy = wasHealthy;
    }
  }
}
