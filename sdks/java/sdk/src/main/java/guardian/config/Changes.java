package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/** Decides which stable configs and candidates the application runs. It knows no network. */
final class Changes {
  private interface BindStep<T> {
    T run() throws Refusal;
  }

  private static final Duration ANNOUNCE_TIME = Patience.of(Duration.ofSeconds(1));

  final SecretMask mask = new SecretMask();
  final Bindings bindings = new Bindings(mask);
  final Wakeup due = new Wakeup();
  final ClosedNotice closed = new ClosedNotice();
  final UsedKeys usedKeys = new UsedKeys(InstantSource.system(), this::hasStable);
  final FlagSource flags = new FlagSource(due, usedKeys);
  final Routes routes = new Routes();
  final Isolation isolation = new Isolation(System.nanoTime());
  final Ledger ledger;

  private final Cache cache;

  /** The reason of a callback's {@code reject}, which is meant for the change under way. */
  private final AtomicReference<String> deferredRejection = new AtomicReference<>();

  private volatile State newest = State.EMPTY;
  private volatile boolean isStopped;

  /** While a framework starts, a binding does not show that the application can use a config. */
  private volatile boolean isStarting;

  // These change only under the lock of the bindings.
  private final Map<Long, State.Candidate> running = new HashMap<>();
  private volatile State state = State.EMPTY;
  private volatile State accepted = State.EMPTY;
  private final StartValues startValues = new StartValues();

  /** Why the stable configs of the state were refused, by key. */
  private Map<String, String> refused = Map.of();

  Changes(Ledger ledger, Cache cache) {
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

  Status.Source source() {
    return state.source();
  }

  String cacheFailure() {
    return cache.failure();
  }

  void reject(String cause) {
    if (bindings.isInTrial()) {
      deferredRejection.set(mask.reason(cause));
    } else {
      ledger.rejectNewest(mask.reason(cause));
      due.wake();
    }
  }

  /** Rejects the newest candidate if it seems both to break the work and to cut off the nodes. */
  void recoverAlone(Work work, long now) {
    Optional<Routes.Suspect> suspect = routes.suspect();
    // The samples must go on without a suspect too.
    double earlierFailures = suspect.map(Routes.Suspect::earlierFailures).orElse(1.0);
    if (!isolation.isBrokenAndCutOff(work.totals(now), earlierFailures, now)) {
      return;
    }
    if (suspect.isPresent() && ledger.rejectIfRunning(suspect.get().id(), Isolation.CAUSE)) {
      // The failures so far say nothing about an older candidate.
      isolation.restart(now);
      due.wake();
    }
  }

  /** Returns the index of the new binding. A candidate on which it fails is rejected. */
  int bind(Binding binding) {
    return underBindLock(
        binding,
        () -> {
          int index = add(binding);
          // A framework binds all its keys at once, so only its usages know which are live.
          if (!binding.isForFramework()) {
            startValues.noteLive(binding.keys());
          }
          return index;
        });
  }

  /** Binds, and also requires that the stable configs parse while a candidate hides them. */
  void validate(Binding binding) {
    underBindLock(binding, () -> addStable(binding));
  }

  /** Returns the stable value of a binding, whose changes need a restart from now on. */
  Object atStart(Binding binding) {
    return underBindLock(
        binding,
        () -> {
          binding.keys().forEach(startValues::expect);
          Object value = addStable(binding);
          binding.keys().forEach(key -> startValues.add(key, new StartValues.Read(stable(key))));
          return value;
        });
  }

  /** Returns the accepted document of a key that was validated, or the missing node. */
  JsonNode stable(String key) {
    return State.content(accepted.configs(), key);
  }

  /** Returns the cached version that may replace the accepted one. */
  Optional<State.Config> fallback(String key) {
    State.Config config = state.configs().get(key);
    if (config == null || !config.allowsFallback() || state.errors().containsKey(key)) {
      return Optional.empty();
    }
    return cache.fallback(key).filter(cached -> !cached.equals(accepted.configs().get(key)));
  }

  void beginStart() {
    isStarting = true;
  }

  void finishStart(Map<String, ? extends Integration.Usage> usages) {
    bindings.changeLock.lock();
    try {
      isStarting = false;
      usages.forEach(startValues::add);
      publish(false);
    } finally {
      bindings.changeLock.unlock();
    }
    ledger.checkDue.wake();
  }

  void noteUsage(String key, Integration.Usage usage) {
    bindings.changeLock.lock();
    try {
      startValues.add(key, usage);
      ledger.list(keyLists());
    } finally {
      bindings.changeLock.unlock();
    }
  }

  /** Brings the application in line with the newest state, and with the rejections. */
  void settle() {
    bindings.changeLock.lock();
    try {
      if (!isStopped) {
        take(newest);
      }
    } finally {
      bindings.changeLock.unlock();
    }
  }

  /** Reports a failure before it throws, because the process may end with it. */
  private <T> T underBindLock(Binding binding, BindStep<T> step) {
    bindings.forbidReentry("bind");
    Refusal failure;
    bindings.changeLock.lock();
    try {
      T result = step.run();
      usedKeys.noteBound(binding.keys());
      ledger.bound(binding.keys());
      publish(false);
      return result;
    } catch (Refusal refusal) {
      failure = refusal;
      binding.keys().stream().filter(this::hasStable).forEach(usedKeys::noteRead);
      ledger.list(keyLists());
    } finally {
      bindings.changeLock.unlock();
    }

    if (!binding.keys().isEmpty()) {
      awaitReport(ledger.bindFailed(failure.reasons(mask)));
    }
    throw new GuardianException(mask.reason(failure.getMessage()));
  }

  private int add(Binding binding) throws Refusal {
    while (true) {
      try {
        return bindings.add(
            binding, bindings.parseFirst(binding, bindings.current().configs, state.errors()));
      } catch (Refusal refusal) {
        Optional<Long> id = binding.keys().stream().flatMap(this::candidatesOf).findAny();
        if (id.isPresent()) {
          ledger.reject(id.get(), mask.reason(refusal.getMessage()));
          take(state);
        } else {
          fallBack(binding, refusal);
        }
      }
    }
  }

  private Object addStable(Binding binding) throws Refusal {
    Object value;
    try {
      value = bindings.parseFirst(binding, accepted.configs(), state.errors());
    } catch (Refusal refusal) {
      value = fallBack(binding, refusal);
    }
    add(binding);
    return value;
  }

  /**
   * Continues as if the application had run the cached versions and then refused the stable ones.
   * Returns their value, or throws the refusal if they do not help.
   */
  private Object fallBack(Binding binding, Refusal refusal) throws Refusal {
    var cached = new HashMap<String, State.Config>();
    binding.keys().forEach(key -> fallback(key).ifPresent(config -> cached.put(key, config)));
    if (cached.isEmpty()) {
      throw refusal;
    }

    State earlier = accepted.with(cached);
    Object value;
    try {
      value = bindings.parseFirst(binding, earlier.configs(), state.errors());
      bindings.apply(earlier.revision(), earlier.overlay(running.values()));
    } catch (Refusal alsoRefused) {
      throw refusal;
    }

    var reasons = new HashMap<>(refusal.reasons(mask));
    reasons.keySet().retainAll(cached.keySet());
    reasons.values().forEach(reason -> Log.warn("using the version in the cache: " + reason));
    reasons.putAll(refused);
    refused = reasons;
    accepted = earlier;
    return value;
  }

  private void take(State next) {
    Set<Long> rejected = ledger.rejectedCandidates().keySet();
    boolean hasEnded = endCandidates(next, rejected);
    boolean hasChanged = !next.keysChangedSince(state).isEmpty();
    if (hasChanged || !next.candidates().equals(state.candidates())) {
      mask.learn(next, bindings.keys());
    }
    if (hasChanged) {
      refused = Map.of();
    }
    if (hasChanged || hasEnded) {
      ledger.beginChange();
      if (state != State.EMPTY) {
        noteChange(next.withConfigs(next.overlay(running.values())));
      }
    }

    // A heartbeat keeps the map of configs. Its revision waits for the next report.
    boolean isNew = next.configs() != state.configs();
    state = next;
    takeStable();
    shareFlags();
    for (long id : state.candidates().keySet()) {
      if (!running.containsKey(id) && !rejected.contains(id)) {
        takeCandidate(id);
      }
    }
    routes.keepOnly(running.keySet(), state.isFromCluster(), System.nanoTime());
    publish(isNew);
  }

  /** Returns whether a running candidate has ended. */
  private boolean endCandidates(State next, Set<Long> rejected) {
    int before = running.size();
    for (long id : List.copyOf(running.keySet())) {
      if (rejected.contains(id) || !running.get(id).equals(next.candidates().get(id))) {
        if (running.remove(id).isStableIn(next) && !rejected.contains(id)) {
          routes.promote(id);
        } else {
          // After the return to the stable configs, the first success would end the runs.
          routes.dropRuns(id);
        }
      }
    }
    return running.size() < before;
  }

  /** Precedes the callbacks, because calls feel their effect before the snapshot is swapped. */
  private void noteChange(State planned) {
    Set<String> keys = planned.keysChangedSince(flags.current());
    if (!keys.isEmpty()) {
      routes.noteChange(planned.flagsAmong(keys), System.nanoTime());
    }
  }

  /** Tells the cache and the ledger what the application has. */
  private void publish(boolean isNew) {
    shareFlags();
    State stable = stableInUse();
    if (stable.isFromCluster()) {
      Set<String> bound = bindings.keys();
      bound.removeIf(
          key -> isStarting || !runs(stable, key) || bindings.unparsed().containsKey(key));
      cache.write(stable, bound);
    }

    var reasons = new HashMap<>(bindings.unparsed());
    state
        .errors()
        .forEach((key, detail) -> reasons.put(key, SecretMask.oneLine(key + ": " + detail)));
    if (isStableRefused()) {
      reasons.putAll(refused);
    }
    KeyLists lists = keyLists();
    synchronized (ledger) { // No report may have the revision without its exceptions.
      ledger.list(lists);
      ledger.settled(state, isNew, reasons);
    }
  }

  private void shareFlags() {
    State newestRunning = state.withConfigs(state.overlay(running.values()));
    flags.update(state.withConfigs(bindings.current().configs).withFlagsOf(newestRunning));
  }

  /** An application takes flags during a refusal, and a restart in an outage must keep them. */
  private State stableInUse() {
    return flags.isInUse() ? accepted.withFlagsOf(state) : accepted;
  }

  private KeyLists keyLists() {
    Set<String> bound = bindings.keys();
    var heldBack = new HashSet<String>();
    if (isStableRefused()) {
      heldBack.addAll(state.keysChangedSince(accepted));
      heldBack.removeAll(refused.keySet());
      Set<String> unprovided = state.keysChangedSince(stableInUse());
      heldBack.removeIf(key -> !unprovided.contains(key) && !bound.contains(key));
    }

    var unused = new HashSet<String>();
    running.values().forEach(candidate -> unused.addAll(candidate.keys()));
    unused.removeIf(flags::wasEvaluated);
    unused.removeIf(
        key -> bound.contains(key) && startValues.hasTested(key, bindings.current().configs));

    Set<String> atStart = startValues.onlyForStart(accepted.configs(), this::candidateDocument);
    atStart.removeIf(flags::wasEvaluated);

    return new KeyLists(
        heldBack,
        accepted.revision(),
        unused,
        startValues.needingRestart(state.configs()),
        atStart);
  }

  private Optional<JsonNode> candidateDocument(String key) {
    return hasCandidate(key)
        ? Optional.of(State.content(bindings.current().configs, key))
        : Optional.empty();
  }

  private boolean runs(State stable, String key) {
    return Objects.equals(stable.configs().get(key), bindings.current().configs.get(key));
  }

  private static void awaitReport(CompletableFuture<Void> reportDone) {
    reportDone.completeOnTimeout(null, ANNOUNCE_TIME.toSeconds(), TimeUnit.SECONDS).join();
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
      awaitReport(ledger.announce(id, state));
      if (isStopped || !newest.candidates().containsKey(id)) {
        return;
      }
      ledger.beginChange();
      var all = Stream.concat(running.values().stream(), Stream.of(candidate)).toList();
      State planned = state.withConfigs(state.overlay(all));
      if (routes.take(id, planned.flagsAmong(candidate.keys()), System.nanoTime())) {
        noteChange(planned);
      }

      tryWith(all);
      running.put(id, candidate);
      shareFlags();
      KeyLists lists = keyLists();
      synchronized (ledger) { // No report may call it applied between these steps.
        ledger.list(lists);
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

  /** Also counts a config whose creation or deletion the application has not accepted. */
  private boolean hasStable(String key) {
    return state.configs().containsKey(key) || accepted.configs().containsKey(key);
  }

  private boolean hasCandidate(String key) {
    return candidatesOf(key).findAny().isPresent();
  }

  private Stream<Long> candidatesOf(String key) {
    return running.keySet().stream().filter(id -> running.get(id).keys().contains(key));
  }
}
