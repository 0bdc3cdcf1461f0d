package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A response whose body is read with deadlines, which the JDK's own streams lack. */
final class Response implements Flow.Subscriber<List<ByteBuffer>>, AutoCloseable {
  private static final int JSON_BYTES_MAX = 1 << 20;
  private static final byte[] END = new byte[0];

  private final HttpResponse<?> head;
  private final BlockingQueue<byte[]> chunks = new LinkedBlockingQueue<>();
  private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
  private volatile boolean hasEnded;

  Response(HttpResponse<Flow.Publisher<List<ByteBuffer>>> head) {
    this.head = head;
    head.body().subscribe(this);
  }

  String header(String name) {
    return head.headers().firstValue(name).orElse("");
  }

  long number(String name, long absent) {
    return header(name).matches("\\d{1,9}") ? Long.parseLong(header(name)) : absent;
  }

  void requireEventStream() throws IOException {
    if (!header("Content-Type").startsWith("text/event-stream")) {
      throw new IOException("the response is not an event stream");
    }
  }

  /** Returns the next bytes, or null if the body has ended or broken off. */
  byte[] read(Deadline deadline) throws IOException, InterruptedException {
    subscription.thenAccept(source -> source.request(1));
    byte[] chunk =
        deadline.hasPassed() ? null : chunks.poll(deadline.nanosLeft(), TimeUnit.NANOSECONDS);
    if (chunk == null) {
      throw new HttpTimeoutException("the node is silent");
    }
    return chunk == END ? null : chunk;
  }

  JsonNode json(Deadline deadline) throws IOException, InterruptedException {
    var body = new ByteArrayOutputStream();
    for (byte[] chunk; body.size() < JSON_BYTES_MAX && (chunk = read(deadline)) != null; ) {
      body.writeBytes(chunk);
    }
    return Json.parse(body.toString(UTF_8));
  }

  @Override
  public void onSubscribe(Flow.Subscription source) {
    subscription.complete(source);
  }

  @Override
  public void onNext(List<ByteBuffer> buffers) {
    var chunk = ByteBuffer.allocate(buffers.stream().mapToInt(ByteBuffer::remaining).sum());
    buffers.forEach(chunk::put);
    chunks.add(chunk.array());
  }

  @Override
  public void onError(Throwable failure) {
    onComplete();
  }

  @Override
  public void onComplete() {
    hasEnded = true;
    chunks.add(END);
  }

  @Override
  public void close() {
    if (!hasEnded) {
      subscription.thenAccept(Flow.Subscription::cancel);
    }
  }
}
