package guardian.config;

import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** One request, which is counted once as work and once in each signal. */
final class Exchange extends Work.Unit implements AsyncListener {
  /** What Tomcat, Jetty and Spring throw when the caller has left. */
  private static final Set<String> DISCONNECTS =
      Set.of("ClientAbortException", "EofException", "AsyncRequestNotUsableException");

  private static final int CAUSES_MAX = 16;

  private final Signals signals;
  private final HttpServletResponse response;
  private final long slowNanos;
  private final Runnable schedulePoll;
  private boolean isWork;
  private boolean isTimed;
  private boolean hasEnded;

  /** How the response started, or null before that. */
  private Work.Outcome outcome;

  Exchange(Signals signals, HttpServletResponse response, long slowNanos, Runnable schedulePoll) {
    this.signals = signals;
    this.response = response;
    this.slowNanos = slowNanos;
    this.schedulePoll = schedulePoll;
  }

  /** Without this call, the request is a probe, of which only a failure counts. */
  void startWork() {
    isWork = true;
    signals.work.start(this);
    schedulePoll.run();
  }

  @Override
  synchronized void poll() {
    // The container recycles a response that has ended.
    if (hasEnded || outcome != null) {
      return;
    }
    if (response.isCommitted()) {
      finishWork(Work.Outcome.of(response.getStatus()), true);
      return;
    }
    if (ageNanos() > slowNanos) {
      time(false);
    }
    schedulePoll.run();
  }

  synchronized void complete() {
    if (!hasEnded) {
      end(Work.Outcome.of(response.getStatus()));
    }
  }

  synchronized void fail(Throwable failure) {
    if (hasEnded) {
      return;
    }
    if (response.getStatus() == HttpServletResponse.SC_SWITCHING_PROTOCOLS) {
      complete();
    } else if (!isDisconnect(failure)) {
      end(Work.Outcome.FAILED);
    } else if (response.isCommitted()) {
      complete();
    } else {
      hasEnded = true;
      signals.work.abandon(this);
    }
  }

  @Override
  public void onComplete(AsyncEvent event) {
    complete();
  }

  @Override
  public void onError(AsyncEvent event) {
    // A stream usually ends when its caller leaves, and here the socket's error has no wrapper.
    if (response.isCommitted() && event.getThrowable() instanceof IOException) {
      complete();
    } else {
      fail(event.getThrowable());
    }
  }

  @Override
  public void onTimeout(AsyncEvent event) {
    // The completion follows, with the status that the application chooses.
  }

  @Override
  public void onStartAsync(AsyncEvent event) {
    event.getAsyncContext().addListener(this);
  }

  private void end(Work.Outcome last) {
    hasEnded = true;
    boolean hasFailed = last == Work.Outcome.FAILED;
    if (!isWork) {
      if (hasFailed) {
        signals.observe("http", false);
      }
      return;
    }

    synchronized (signals.work) {
      if (outcome == null) {
        finishWork(last, ageNanos() <= slowNanos);
      } else if (hasFailed && outcome != Work.Outcome.FAILED) {
        signals.work.cutOff();
      }
      signals.observe("http", !hasFailed);
    }
  }

  private void finishWork(Work.Outcome first, boolean isInTime) {
    outcome = first;
    time(isInTime);
    signals.work.finish(this, first);
  }

  private void time(boolean isInTime) {
    if (!isTimed) {
      isTimed = true;
      signals.observe("http_slow", isInTime);
    }
  }

  private static boolean isDisconnect(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(CAUSES_MAX)
        .anyMatch(cause -> DISCONNECTS.contains(cause.getClass().getSimpleName()));
  }
}
