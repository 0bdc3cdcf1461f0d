package guardian.config;

import java.util.Map;

/** The values of all bindings at one revision. It never changes. */
public final class Snapshot {
  final Map<String, State.Config> configs;
  final Object[] values;
  private final Bindings owner;
  private final long revision;

  Snapshot(Bindings owner, long revision, Map<String, State.Config> configs, Object[] values) {
    this.owner = owner;
    this.revision = revision;
    this.configs = configs;
    this.values = values;
  }

  /** Returns the revision of the stable configs. */
  public long revision() {
    return revision;
  }

  /**
   * Returns the value of a binding.
   *
   * @throws IllegalArgumentException if it was bound after the snapshot, or by another client
   */
  public <T> T get(Live<T> live) {
    if (live.bindings != owner || live.index >= values.length) {
      throw new IllegalArgumentException(
          "the binding is newer than the snapshot, or belongs to another client");
    }
    return value(live.index);
  }

  @SuppressWarnings("unchecked") // Each index has the results of one parser.
  <T> T value(int index) {
    return (T) values[index];
  }
}
