package guardian.config;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;

/** The current snapshot, and how it is replaced: parse, call back, swap. It knows no candidates. */
final class Bindings {
  private static final Duration CALLBACK_TIME = Patience.of(Duration.ofSeconds(10));

  /** Held by whoever replaces the snapshot. Readers and callbacks never wait for it. */
  final ReentrantLock changeLock = new ReentrantLock(true);

  /** Where the configs are from, in words. It is set before the start. */
  String origin = "the fake";

  private final SecretMask mask;
  private final List<Binding> bound = new ArrayList<>();
  private final List<Listener> listeners = new CopyOnWriteArrayList<>();
  private final Map<String, String> unparsed = new HashMap<>();
  private volatile Snapshot current = new Snapshot(this, 0, Map.of(), new Object[0]);

  /** The thread of the callback for which the holder of the lock waits. */
  private volatile Thread awaited;

  Bindings(SecretMask mask) {
    this.mask = mask;
  }

  Snapshot current() {
    return current;
  }

  /** Returns why keys have kept their last value, although their documents were restored. */
  Map<String, String> unparsed() {
    return unparsed;
  }

  boolean isInTrial() {
    return Thread.currentThread() == awaited;
  }

  boolean isReentry() {
    return isInTrial() || changeLock.isHeldByCurrentThread();
  }

  void forbidReentry(String method) {
    if (isReentry()) {
      throw new IllegalStateException("a callback or a parser cannot call " + method);
    }
  }

  synchronized void listen(int index, Live.Callback<Snapshot> callback) {
    listeners.add(new Listener(index, callback));
  }

  Set<String> keys() {
    return bound.stream().flatMap(binding -> binding.keys().stream()).collect(Collectors.toSet());
  }

  /** Returns the first value of a binding. The errors explain why a config is missing. */
  Object parseFirst(Binding binding, Map<String, State.Config> configs, Map<String, String> errors)
      throws Refusal {
    for (String key : binding.keys()) {
      if (errors.containsKey(key) && !configs.containsKey(key)) {
        throw new Refusal(List.of(key), errors.get(key));
      }
    }
    return binding.parse(configs, binding.keys(), origin);
  }

  int add(Binding binding, Object value) {
    int index = bound.size();
    Object[] values = Arrays.copyOf(current.values, index + 1);
    values[index] = value;
    bound.add(binding);
    current = new Snapshot(this, current.revision(), current.configs, values);
    return index;
  }

  /** Takes the configs if all parsers and callbacks agree. */
  void apply(long revision, Map<String, State.Config> configs) throws Refusal {
    var causes = new HashMap<String, String>();
    Snapshot next = parse(revision, configs, causes);
    if (!causes.isEmpty()) {
      throw new Refusal(causes);
    }
    var called = new ArrayList<Listener>();
    Deadline deadline = Deadline.after(CALLBACK_TIME);
    for (int at = 0; !swapAfter(at, next); at++) {
      Listener listener = listeners.get(at);
      List<String> changed = listener.changedKeys(current, next);
      if (changed.isEmpty()) {
        continue;
      }
      called.add(listener);
      Optional<String> failure = listener.call(next, deadline);
      if (failure.isPresent()) {
        Deadline undone = Deadline.after(CALLBACK_TIME);
        called.forEach(each -> each.call(current, undone).ifPresent(this::warn));
        throw new Refusal(changed, failure.get());
      }
    }
  }

  /**
   * Returns to earlier configs, which cannot be refused. A key that was bound while a candidate ran
   * may not parse there, and keeps its value.
   */
  void restore(long revision, Map<String, State.Config> configs) {
    var causes = new HashMap<String, String>();
    Snapshot next = parse(revision, configs, causes);
    Deadline deadline = Deadline.after(CALLBACK_TIME);
    for (int at = 0; !swapAfter(at, next); at++) {
      Listener listener = listeners.get(at);
      if (!causes.keySet().containsAll(listener.changedKeys(current, next))) {
        listener.call(next, deadline).ifPresent(this::warn);
      }
    }
    Map<String, String> reasons = new Refusal(causes).reasons(mask);
    reasons.values().forEach(this::warn);
    unparsed.putAll(reasons);
  }

  private Snapshot parse(
      long revision, Map<String, State.Config> configs, Map<String, String> causes) {
    Object[] values = current.values.clone();
    for (int index = 0; index < values.length; index++) {
      List<String> changed = bound.get(index).changedKeys(current.configs, configs);
      try {
        if (!changed.isEmpty()) {
          values[index] = bound.get(index).parse(configs, changed, origin);
        }
      } catch (Refusal refusal) {
        causes.putAll(refusal.causes);
      }
    }
    return new Snapshot(this, revision, configs, values);
  }

  /** Swaps once all listeners are visited, so that one which comes during a change gets it too. */
  private synchronized boolean swapAfter(int visited, Snapshot next) {
    if (visited < listeners.size()) {
      return false;
    }
    unparsed
        .keySet()
        .removeIf(key -> !Objects.equals(current.configs.get(key), next.configs.get(key)));
    current = next;
    return true;
  }

  private void warn(String failure) {
    Log.warn("failure during a return to earlier configs: " + mask.reason(failure));
  }

  /** A callback. Each call has its own thread, so that one which hangs can be left behind. */
  private final class Listener {
    private static final Optional<String> HANGS =
        Optional.of("a callback did not return within " + CALLBACK_TIME.toSeconds() + " s");

    private final int index;
    private final Live.Callback<Snapshot> callback;
    private boolean isHanging;

    Listener(int index, Live.Callback<Snapshot> callback) {
      this.index = index;
      this.callback = callback;
    }

    List<String> changedKeys(Snapshot before, Snapshot after) {
      Binding binding = bound.get(index);
      if (binding.isForFramework() && Objects.equals(before.values[index], after.values[index])) {
        return List.of();
      }
      return binding.changedKeys(before.configs, after.configs);
    }

    /** Returns the cause of a failure. */
    Optional<String> call(Snapshot snapshot, Deadline deadline) {
      if (isHanging) {
        return HANGS;
      }
      var result = new CompletableFuture<Optional<String>>();
      awaited =
          Daemons.create(
              "callback",
              () -> {
                if (!result.complete(invoke(snapshot))) {
                  catchUp();
                }
              });
      awaited.start();
      Optional<String> failure =
          result.completeOnTimeout(null, deadline.nanosLeft(), TimeUnit.NANOSECONDS).join();
      awaited = null;
      isHanging = failure == null;
      return isHanging ? HANGS : failure;
    }

    private Optional<String> invoke(Snapshot snapshot) {
      try {
        callback.accept(snapshot);
        return Optional.empty();
      } catch (Exception | Error e) {
        return Optional.of(Log.describe(e));
      }
    }

    private void catchUp() {
      for (Snapshot given = null; (given = missedSince(given)) != null; ) {
        invoke(given).ifPresent(Bindings.this::warn);
      }
    }

    /** Returns the snapshot that a late callback still needs, or null once it has caught up. */
    private Snapshot missedSince(Snapshot given) {
      changeLock.lock();
      try {
        isHanging = given == null || !changedKeys(given, current).isEmpty();
        return isHanging ? current : null;
      } finally {
        changeLock.unlock();
      }
    }
  }
}
