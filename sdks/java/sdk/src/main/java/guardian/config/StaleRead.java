package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Asks all nodes at once for the stable configs that they have, which needs no leader. */
final class StaleRead {
  record Answer(String node, State state) {}

  static final Duration TIME_MAX = Duration.ofSeconds(2);

  /** At the same revision, one node may be able to decrypt more than another. */
  private static final Comparator<State> PREFERENCE =
      Comparator.comparingLong(State::revision).thenComparingInt(state -> -state.errors().size());

  private final Transport transport;
  private final NodeFailures failures;
  private final Deadline end;
  private final List<Answer> answers = new CopyOnWriteArrayList<>();
  private final Semaphore finished = new Semaphore(0);

  StaleRead(Transport transport, NodeFailures failures, Duration time) {
    this.transport = transport;
    this.failures = failures;
    end = Deadline.after(Patience.of(time));
  }

  /** Returns the newest answer. An answer on the ordinary stream ends the wait. */
  Optional<Answer> newest(List<String> nodes, CompletableFuture<Void> ordinaryAnswer)
      throws InterruptedException {
    List<Thread> readers =
        nodes.stream().map(node -> Daemons.create("stale", () -> ask(node))).toList();
    readers.forEach(Thread::start);
    ordinaryAnswer.thenRun(() -> finished.release(nodes.size()));
    try {
      finished.tryAcquire(nodes.size(), end.nanosLeft(), TimeUnit.NANOSECONDS);
    } finally {
      readers.forEach(Thread::interrupt);
    }
    return answers.stream().max(Comparator.comparing(Answer::state, PREFERENCE));
  }

  private void ask(String node) throws InterruptedException {
    var request = transport.watchRequest(node, "&consistency=stale");
    try (Response response = transport.send(node, request, end)) {
      answers.add(new Answer(node, read(response)));
    } catch (IOException | RuntimeException e) {
      failures.addStale(node, e);
    } finally {
      finished.release();
    }
  }

  private State read(Response response) throws IOException, InterruptedException {
    response.requireEventStream();
    var parser = new EventParser();
    var parts = new StateAssembler(State.EMPTY);
    byte[] chunk;
    while ((chunk = response.read(end)) != null) {
      for (EventParser.Event event : parser.feed(chunk)) {
        if (!event.name().equals("state")) {
          continue;
        }
        JsonNode part = Json.parseEnvelope(event.data());
        parts.add(part);
        if (!part.path("more").asBoolean()) {
          return parts.finish(Status.Source.STALE).withoutCandidates();
        }
      }
    }
    throw new IOException("the stream has ended");
  }
}
