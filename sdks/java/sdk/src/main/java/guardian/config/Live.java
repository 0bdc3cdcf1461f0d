package guardian.config;

import java.util.Objects;
import java.util.function.Supplier;

/** A typed value that is always current. All threads share the value, so do not modify it. */
public final class Live<T> implements Supplier<T> {
  final Bindings bindings;
  final int index;
  private final PollingLink polling;

  Live(Bindings bindings, int index, Link link) {
    this.bindings = bindings;
    this.index = index;
    this.polling = link instanceof PollingLink polled ? polled : null;
  }

  /** Returns the value. Without a maximum age, this takes no lock and does no I/O. */
  @Override
  public T get() {
    if (polling != null) {
      polling.refresh();
    }
    return bindings.current().value(index);
  }

  /**
   * Registers a callback for later changes. Callbacks run one after another on threads of the
   * client, before {@link #get} has the new value, and may take 10 seconds together. If one throws,
   * the change is rejected, and those that ran get the old value again.
   */
  public void onChange(Callback<? super T> callback) {
    Objects.requireNonNull(callback, "callback");
    bindings.listen(index, snapshot -> callback.accept(snapshot.get(this)));
  }

  /** Applies a value to the application. */
  @FunctionalInterface
  public interface Callback<T> {
    /** Takes the value, or throws to reject it. */
    void accept(T value) throws Exception;
  }
}
