package guardian.config;

import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Wakes one thread. Calls that come while it works wake it once more. */
final class Wakeup {
  private final BlockingQueue<Boolean> calls = new LinkedBlockingQueue<>(1);

  void wake() {
    calls.offer(true);
  }

  void await() throws InterruptedException {
    calls.take();
  }

  /** Returns false if the time passes without a call. */
  boolean await(Duration time) throws InterruptedException {
    return calls.poll(time.toMillis(), TimeUnit.MILLISECONDS) != null;
  }
}
