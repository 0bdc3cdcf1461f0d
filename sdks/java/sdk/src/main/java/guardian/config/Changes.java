package guardian.config;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Decides which stable configs and candidates the application runs. It knows no network. */
final class Changes {
  private static final Duration ANNOUNCE_TIME = Patience.of(Duration.ofSeconds(1));

  final SecretMask mask = new SecretMask();
  final Bindings bindings = new Bindings(mask);
  final Wakeup due = new Wakeup();
  final Ledger ledger;

  private final Consumer<State> cache;

  /** The reason of a callback's {@code reject}, which is meant for the change under way. */
  private final AtomicReference<String> deferredRejection = new AtomicReference<>();

  private volatile State newest = State.EMPTY;
  private volatile boolean isStopped;

  // These change only during a turn of the bindings.
  private final Map<Long, State.Candidate> running = new HashMap<>();
  private volatile State state = State.EMPTY;
  private State accepted = State.EMPTY;

  /** Why the stable configs of the state were refused, by key. */
  private Map<String, String> refused = Map.of();

  Changes(Ledger ledger, Consumer<State> cache) {
    this.ledger = ledger;
    this.cache = cache;
  }

  /** Makes a state the next one to take, in place of one that still waits. */
  void offer(State next) {
    newest = next;
    due.wake();
  }

  void stop() {
    isStopped = true;
    due.wake();
  }

  boolean isFromCache() {
    return state.isCached();
  }

  void reject(String cause) {
    if (bindings.isInTrial()) {
      deferredRejection.set(mask.reason(cause));
    } else {
      ledger.rejectNewest(mask.reason(cause));
      due.wake();
    }
  }

  /** Returns the index of the new binding. A candidate on which it fails is rejected. */
  int bind(Binding binding) {
    bindings.forbidReentry("bind");
    bindings.turn.lock();
    try {
      while (true) {
        try {
          return bindings.add(binding, state.errors());
        } catch (Refusal refusal) {
          String reason = mask.reason(refusal.getMessage());
          long id =
              binding.keys().stream()
                  .flatMap(this::candidatesOf)
                  .findAny()
                  .orElseThrow(() -> new GuardianException(reason));
          ledger.reject(id, reason);
          take(state);
        }
      }
    } finally {
      bindings.turn.unlock();
    }
  }

  /** Brings the application in line with the newest state, and with the rejections. */
  void settle() {
    bindings.turn.lock();
    try {
      if (!isStopped) {
        take(newest);
      }
    } finally {
      bindings.turn.unlock();
    }
  }

  private void take(State next) {
    Set<Long> rejected = ledger.rejectedCandidates().keySet();
    boolean hasEnded =
        running
            .keySet()
            .removeIf(
                id -> rejected.contains(id) || !running.get(id).equals(next.candidates().get(id)));
    boolean hasChanged = !next.keysChangedSince(state).isEmpty();
    if (hasChanged || !next.candidates().equals(state.candidates())) {
      mask.learn(next);
    }
    if (hasChanged) {
      refused = Map.of();
    }
    if (hasChanged || hasEnded) {
      ledger.beginChange();
    }
    State before = accepted;
    // A heartbeat keeps the map of configs. Its revision waits for the next report.
    boolean isNew = next.configs() != state.configs();
    state = next;
    takeStable();
    for (long id : state.candidates().keySet()) {
      if (!running.containsKey(id) && !rejected.contains(id)) {
        takeCandidate(id);
      }
    }
    if (!state.isCached()
        && (before == State.EMPTY || !accepted.keysChangedSince(before).isEmpty())) {
      cache.accept(accepted);
    }
    var reasons = new HashMap<>(bindings.unparsed());
    state
        .errors()
        .forEach((key, detail) -> reasons.put(key, SecretMask.oneLine(key + ": " + detail)));
    if (isStableRefused()) {
      reasons.putAll(refused);
    }
    ledger.settled(state, isNew, reasons);
  }

  private void takeStable() {
    Set<String> changed = state.keysChangedSince(accepted);
    if (changed.isEmpty()) {
      accepted = state;
    } else if (!isStableRefused()) {
      try {
        tryWith(running.values());
        // A document that a candidate hides is untested, and so nothing to return to.
        if (changed.stream().noneMatch(this::hasCandidate)) {
          accepted = state;
          ledger.changedStable(changed);
        }
        applyDeferredRejection();
        return;
      } catch (Refusal refusal) {
        refused = refusal.reasons(mask);
        Log.warn(
            "rejected revision " + state.revision() + ": " + mask.reason(refusal.getMessage()));
      }
    }
    bindings.restore(accepted.revision(), accepted.overlay(running.values()));
  }

  private void takeCandidate(long id) {
    State.Candidate candidate = state.candidates().get(id);
    try {
      if (!candidate.errors().isEmpty()) {
        throw new Refusal(candidate.errors());
      }
      ledger
          .announce(id, state)
          .completeOnTimeout(null, ANNOUNCE_TIME.toSeconds(), TimeUnit.SECONDS)
          .join();
      if (isStopped || !newest.candidates().containsKey(id)) {
        return;
      }
      ledger.beginChange();
      tryWith(Stream.concat(running.values().stream(), Stream.of(candidate)).toList());
      running.put(id, candidate);
      synchronized (ledger) { // No report may call it applied between the two steps.
        ledger.taken(id);
        applyDeferredRejection();
      }
    } catch (Refusal refusal) {
      ledger.reject(id, mask.reason(refusal.getMessage()));
    }
  }

  private void tryWith(Collection<State.Candidate> candidates) throws Refusal {
    deferredRejection.set(null);
    bindings.apply(state.revision(), state.overlay(candidates));
  }

  private void applyDeferredRejection() {
    String reason = deferredRejection.getAndSet(null);
    if (reason != null) {
      ledger.rejectNewest(reason);
      due.wake();
    }
  }

  /** A running candidate repairs a refused config. */
  private boolean isStableRefused() {
    return !refused.keySet().stream().allMatch(this::hasCandidate);
  }

  private boolean hasCandidate(String key) {
    return candidatesOf(key).findAny().isPresent();
  }

  private Stream<Long> candidatesOf(String key) {
    return running.keySet().stream().filter(id -> running.get(id).keys().contains(key));
  }
}
