package guardian.config;

import dev.openfeature.sdk.EventDetails;
import dev.openfeature.sdk.OpenFeatureAPI;
import dev.openfeature.sdk.ProviderEvent;
import dev.openfeature.sdk.ProviderEventDetails;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Emits the events of a provider in order, on a thread that exists only while there are any. */
final class FlagEvents {
  private final GuardianProvider provider;
  private final FlagSource flags;

  /** Each run looks at the newest state, so one that waits is enough. */
  private final ExecutorService emitter =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(1),
          task -> Daemons.create("flags", task::run),
          new ThreadPoolExecutor.DiscardPolicy());

  private final Runnable observer = () -> emitter.execute(this::emit);
  private final Consumer<EventDetails> readyHandler = this::declaredReady;
  private final AtomicBoolean isOverruled = new AtomicBoolean();
  private volatile boolean wasStale;
  private volatile State announced;

  FlagEvents(GuardianProvider provider, FlagSource flags) {
    this.provider = provider;
    this.flags = flags;
  }

  void start() {
    announced = flags.current();
    flags.observers.add(observer);
    OpenFeatureAPI.getInstance().onProviderReady(readyHandler);
  }

  void stop() {
    flags.observers.remove(observer);
    emitter.shutdown();
    OpenFeatureAPI.getInstance().removeHandler(ProviderEvent.PROVIDER_READY, readyHandler);
  }

  /** OpenFeature declares a provider ready after its initialization, whatever it has emitted. */
  private void declaredReady(EventDetails details) {
    if (GuardianProvider.NAME.equals(details.getProviderName()) && flags.isStale()) {
      isOverruled.set(true);
      observer.run();
    }
  }

  /** It waits for each event, because OpenFeature delivers them on several threads. */
  private void emit() {
    try {
      emitStatus();
      emitChanges();
    } catch (RejectedExecutionException ignored) {
      // The provider has been shut down meanwhile.
    }
  }

  private void emitStatus() {
    boolean mustRepeat = isOverruled.getAndSet(false);
    boolean isStale = flags.isStale();
    if (isStale && (mustRepeat || !wasStale)) {
      var details = ProviderEventDetails.builder().message("no node with a leader is reachable");
      provider.emitProviderStale(details.build()).await();
    } else if (wasStale && !isStale) {
      provider.emitProviderReady(ProviderEventDetails.builder().build()).await();
    }
    wasStale = isStale;
  }

  private void emitChanges() {
    State current = flags.current();
    List<String> changed = current.keysChangedSince(announced).stream().sorted().toList();
    announced = current;
    if (!changed.isEmpty()) {
      var details = ProviderEventDetails.builder().flagsChanged(changed);
      provider.emitProviderConfigurationChanged(details.build()).await();
    }
  }
}
