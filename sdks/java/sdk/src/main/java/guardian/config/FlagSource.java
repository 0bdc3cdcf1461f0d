package guardian.config;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** The current flags of a client, each prepared at its first use. It knows no OpenFeature. */
final class FlagSource {
  private record Prepared(Flag flag, UsedKeys.Reads reads) {}

  /** A state and its prepared flags are replaced together, so that no call gets an old version. */
  private record Version(State state, ConcurrentHashMap<String, Prepared> prepared) {}

  private static final Duration OUTAGE_TIME = Duration.ofSeconds(5);

  /** Beyond so many keys, the evaluation of a flag that does not exist is not remembered. */
  private static final int EVALUATED_MAX = 10_000;

  /** Each runs when the flags or their staleness may have changed, and must not block. */
  final List<Runnable> observers = new CopyOnWriteArrayList<>();

  private final Set<String> evaluated = ConcurrentHashMap.newKeySet();

  /** Makes the client update its cache and the lists of its report. */
  private final Wakeup changesDue;

  private final UsedKeys usedKeys;

  private volatile Version current = new Version(State.EMPTY, new ConcurrentHashMap<>());
  private volatile boolean isInUse;

  /** When the loss of the leader becomes an outage, or null while a leader is heard. */
  private volatile Deadline outage;

  FlagSource(Wakeup changesDue, UsedKeys usedKeys) {
    this.changesDue = changesDue;
    this.usedKeys = usedKeys;
  }

  /** Returns the running configs, with the newest flags even while a config is refused. */
  State current() {
    return current.state();
  }

  void update(State next) {
    State last = current.state();
    boolean isSame = next.configs() == last.configs() && next.errors().equals(last.errors());
    current = new Version(next, isSame ? current.prepared() : unchangedIn(next));
    if (next.configs() != last.configs() || next.source() != last.source()) {
      notifyObservers();
    }
  }

  /** Notes that the application has asked for the direct call, or has made a provider. */
  void beginUse() {
    if (!isInUse) {
      isInUse = true;
      awaitOutage();
      changesDue.wake();
    }
  }

  boolean isInUse() {
    return isInUse;
  }

  /** Returns the current version of a flag, and notes its use. A missing flag always fails. */
  Flag use(String key) {
    Version version = current;
    Prepared known = version.prepared().get(key);
    if (known == null) {
      return useFirst(key, version);
    }
    known.reads().note();
    return known.flag();
  }

  boolean wasEvaluated(String key) {
    return evaluated.contains(key);
  }

  /** Only the thread that reads the stream calls this. */
  void noteLeader(boolean isHeard) {
    if (isHeard && outage == null) {
      return;
    }
    if (isHeard) {
      outage = null;
    } else if (outage == null) {
      outage = Deadline.after(OUTAGE_TIME);
      awaitOutage();
    }
    notifyObservers();
  }

  boolean isStale() {
    Deadline begins = outage;
    Status.Source source = current().source();
    return source != Status.Source.CLUSTER && source != Status.Source.FILE
        || begins != null && begins.hasPassed();
  }

  /** Threads that arrive together each compile the flag, so that none waits for another. */
  private Flag useFirst(String key, Version version) {
    Flag flag = compile(key, version.state());
    boolean exists = version.state().configs().containsKey(key);
    if (exists || evaluated.size() < EVALUATED_MAX || evaluated.contains(key)) {
      UsedKeys.Reads reads = usedKeys.readsOf(key);
      reads.note();
      if (evaluated.add(key)) {
        changesDue.wake();
      }
      version.prepared().putIfAbsent(key, new Prepared(flag, reads));
    }
    return flag;
  }

  private static Flag compile(String key, State state) {
    State.Config config = state.configs().get(key);
    if (config == null) {
      String cause = state.errors().get(key);
      return new Flag(key, cause == null ? FlagResult.NOT_FOUND : FlagResult.failure(cause));
    }
    try {
      return new Flag(key, config);
    } catch (RuntimeException e) {
      // No server has checked the flags of a fake or a file.
      return new Flag(key, FlagResult.failure("its definition is invalid"));
    }
  }

  private ConcurrentHashMap<String, Prepared> unchangedIn(State next) {
    Version last = current;
    var kept = new ConcurrentHashMap<String, Prepared>();
    last.prepared()
        .forEach((key, prepared) -> {
          State.Config config = next.configs().get(key);
          if (config != null && config.equals(last.state().configs().get(key))) {
            kept.put(key, prepared);
          }
        });
    return kept;
  }

  /** While the nodes are silent, nothing else would notify the observers in time. */
  private void awaitOutage() {
    Deadline begins = outage;
    if (isInUse && begins != null) {
      CompletableFuture.delayedExecutor(begins.nanosLeft(), TimeUnit.NANOSECONDS, Runnable::run)
          .execute(this::notifyObservers);
    }
  }

  private void notifyObservers() {
    observers.forEach(Runnable::run);
  }
}
