package guardian.config;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which keys a report names as used. Any thread may note a use or a stream, and only the
 * thread of the reports calls the other methods.
 */
final class UsedKeys {
  /** The sorted keys of one report, and the first key that did not fit, or an empty text. */
  record Batch(List<String> keys, String next) {
    boolean hasMore() {
      return !next.isEmpty();
    }

    void describe(ObjectNode report, boolean isLast) {
      if (!keys.isEmpty()) {
        keys.forEach(report.putArray("used")::add);
      }
      if (isLast && hasMore()) {
        report.put("uses_more", true);
      }
    }
  }

  /** Whether one key was read since the last batch. */
  static final class Reads {
    private volatile boolean isRecent;

    /** Makes the key due once. */
    void note() {
      if (!isRecent) { // A write for each read would make the cores contend.
        isRecent = true;
      }
    }
  }

  private static final int KEYS_MAX = 200;

  private final InstantSource clock;
  private final Predicate<String> hasStable;
  private final Set<String> bound = ConcurrentHashMap.newKeySet();

  private final Map<String, Reads> reads = new ConcurrentHashMap<>();

  /** A key stays here, also beyond its day, until it is named. */
  private final NavigableSet<String> due = new TreeSet<>();

  /** The keys in the accepted reports of the day. */
  private final Set<String> named = new HashSet<>();

  private final AtomicBoolean hasNewStream = new AtomicBoolean();
  private LocalDate day;
  private String lastNode;

  /** A batch begins here, so that repeated failures cannot keep the last keys unnamed. */
  private String resumeAt = "";

  UsedKeys(InstantSource clock, Predicate<String> hasStable) {
    this.clock = clock;
    this.hasStable = hasStable;
  }

  /** Makes keys due on every day from now on. */
  void noteBound(Collection<String> keys) {
    bound.addAll(keys);
  }

  /** Makes a key due once. The caller must limit the number of keys that do not exist. */
  void noteRead(String key) {
    readsOf(key).note();
  }

  /**
   * Returns what a caller may keep in order to note reads. It has the limit of {@link #noteRead}.
   */
  Reads readsOf(String key) {
    return reads.computeIfAbsent(key, _ -> new Reads());
  }

  /** Makes the next batch repeat the keys, because a node's successor may have the same URL. */
  void noteStream() {
    hasNewStream.set(true);
  }

  /** Returns the keys for a report to a node. */
  Batch dueFor(String node) {
    if (hasNewStream.getAndSet(false) || !node.equals(lastNode)) {
      lastNode = node;
      repeat();
    }
    LocalDate today = LocalDate.ofInstant(clock.instant(), ZoneOffset.UTC);
    if (!today.equals(day)) {
      day = today;
      named.clear();
    }

    // A config that is deleted and created again is a new one for the server.
    named.removeIf(hasStable.negate());
    bound.forEach(this::add);
    reads.forEach((key, ofKey) -> {
      if (ofKey.isRecent) {
        ofKey.isRecent = false;
        add(key);
      }
    });

    List<String> keys =
        Stream.concat(due.tailSet(resumeAt).stream(), due.headSet(resumeAt).stream())
            .filter(hasStable)
            .limit(KEYS_MAX + 1)
            .toList();
    String next = keys.size() > KEYS_MAX ? keys.get(KEYS_MAX) : "";
    return new Batch(keys.stream().limit(KEYS_MAX).sorted().toList(), next);
  }

  void noteAccepted(Batch batch) {
    batch.keys().forEach(due::remove);
    named.addAll(batch.keys());
    resumeAt = batch.next();
  }

  /** Makes the named keys due again, because their node may have died before it saved them. */
  void repeat() {
    due.addAll(named);
    named.clear();
  }

  private void add(String key) {
    if (!named.contains(key)) {
      due.add(key);
    }
  }
}
