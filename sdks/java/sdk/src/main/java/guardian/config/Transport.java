package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;

/** Sends requests to a node. It does not choose the node. */
final class Transport {
  private static final Set<String> REPORT_METHODS = Set.of("PUT", "DELETE");

  /** How late a working client may notice the timeout of a request. */
  private static final Duration TIMEOUT_DELAY_MAX = Duration.ofMillis(200);

  private final Settings settings;
  private final AtomicReference<HttpClient> client;

  /** The node that answered the last report, to which the HTTP client thus keeps a connection. */
  private String keptAuthority;

  Transport(Settings settings) {
    this.settings = settings;
    client = new AtomicReference<>(newClient());
  }

  private HttpClient newClient() {
    var builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    if (settings.tls != null) {
      builder.sslContext(settings.tls);
    } else if (settings.servers.stream().allMatch(server -> server.startsWith("http:"))) {
      // The JDK would load TLS and its trust store, which is a good part of the start. This
      // context is never used, because the client follows no redirects.
      builder.sslContext(new SSLContext(null, null, "none") {}).sslParameters(new SSLParameters());
    }
    return builder.build();
  }

  /** Begins a request for a path below the environment. */
  HttpRequest.Builder request(String node, String path) {
    String environment =
        "/api/v1/projects/"
            + encode(settings.project)
            + "/environments/"
            + encode(settings.environment);
    return HttpRequest.newBuilder(URI.create(node + environment + path));
  }

  /** Begins a request for the state stream. Each further parameter begins with an ampersand. */
  HttpRequest.Builder watchRequest(String node, String parameters) {
    var path = new StringBuilder("/watch?form=state&reveal=true").append(parameters);
    settings.keys.forEach(key -> path.append("&key=").append(encode(key)));
    settings.prefixes.forEach(prefix -> path.append("&prefix=").append(encode(prefix)));
    return request(node, path.toString()).header("Accept", "text/event-stream");
  }

  /** Returns a successful response. A short-lived token that is refused is renewed once. */
  Response send(String node, HttpRequest.Builder request, Deadline deadline)
      throws IOException, InterruptedException {
    for (boolean isRenewed = false; ; isRenewed = true) {
      String token = settings.credential.token(this, node, deadline);
      try {
        return call(request.setHeader("Authorization", "Bearer " + token), deadline);
      } catch (Problem problem) {
        if (isRenewed || !problem.isFinal() || !settings.credential.expire()) {
          throw problem;
        }
      }
    }
  }

  /** Sends with this API key, or with the credential if it is null. */
  Response sendAs(String apiKey, String node, HttpRequest.Builder request, Deadline deadline)
      throws IOException, InterruptedException {
    return apiKey == null
        ? send(node, request, deadline)
        : call(request.setHeader("Authorization", "Bearer " + apiKey), deadline);
  }

  JsonNode exchange(String node, JsonNode body, Deadline deadline)
      throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(URI.create(node + "/api/v1/auth/exchange"));
    try (Response response = call(withBody(request, "POST", body), deadline)) {
      return response.json(deadline);
    }
  }

  void close() {
    HttpClient closed = client.getAndSet(null);
    if (closed != null) {
      closed.shutdownNow();
    }
  }

  static HttpRequest.Builder withBody(HttpRequest.Builder request, String method, JsonNode body) {
    return request
        .header("Content-Type", "application/json")
        .method(method, HttpRequest.BodyPublishers.ofString(body.toString()));
  }

  static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  private Response call(HttpRequest.Builder request, Deadline deadline)
      throws IOException, InterruptedException {
    boolean isReport = REPORT_METHODS.contains(request.build().method());
    var head = isReport ? transmitReport(request, deadline) : transmit(request, deadline);
    var response = new Response(head);
    if (head.statusCode() / 100 == 2) {
      return response;
    }
    try (response) {
      if (response.header("Content-Type").contains("json")) {
        throw new Problem(head.statusCode(), response, response.json(deadline));
      }
      throw new IOException("unexpected response with the status " + head.statusCode());
    }
  }

  /** If a kept connection turns out closed, the JDK repeats only a GET. One thread calls this. */
  private HttpResponse<Flow.Publisher<List<ByteBuffer>>> transmitReport(
      HttpRequest.Builder request, Deadline deadline) throws IOException, InterruptedException {
    String authority = request.build().uri().getAuthority();
    boolean isKept = authority.equals(keptAuthority);
    keptAuthority = null;
    try {
      var head = transmit(request, deadline);
      boolean isClosing = head.headers().allValues("Connection").contains("close");
      keptAuthority = isClosing ? null : authority;
      return head;
    } catch (IOException e) {
      if (!isKept || e instanceof HttpTimeoutException || e instanceof ConnectException) {
        throw e;
      }
      return transmitReport(request, deadline);
    }
  }

  private HttpResponse<Flow.Publisher<List<ByteBuffer>>> transmit(
      HttpRequest.Builder request, Deadline deadline) throws IOException, InterruptedException {
    HttpClient http = client.get();
    if (http == null) {
      throw new IOException("the client is closed");
    }
    request.timeout(Duration.ofNanos(Math.max(1, deadline.nanosLeft())));
    try {
      return sendInTime(http, request.build(), deadline);
    } catch (SSLHandshakeException e) {
      if (Log.describe(e).contains("PKIX")) {
        throw new IOException("the certificate is not trusted: " + e.getMessage(), e);
      }
      throw e;
    }
  }

  /**
   * An error such as a full heap ends the thread of the JDK's client for good. Requests then fail
   * at once or, since that thread also keeps their timeouts, never end.
   */
  private HttpResponse<Flow.Publisher<List<ByteBuffer>>> sendInTime(
      HttpClient http, HttpRequest request, Deadline deadline)
      throws IOException, InterruptedException {
    var sending =
        new FutureTask<>(() -> http.send(request, HttpResponse.BodyHandlers.ofPublisher()));
    Thread sender = Daemons.create("request", sending::run);
    sender.start();
    long waitNanos = Math.max(0, deadline.nanosLeft()) + TIMEOUT_DELAY_MAX.toNanos();

    try {
      return sending.get(waitNanos, TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      // In another state, it is held up by something else, such as the lookup of a name.
      if (sender.getState() == Thread.State.WAITING) {
        client.compareAndSet(http, newClient());
      }
      throw new HttpTimeoutException("request timed out");
    } catch (ExecutionException e) {
      if (client.get() == http && hasEnded(e.getCause())) {
        client.compareAndSet(http, newClient());
      }
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof IOException cause
          ? cause
          : new IOException(Log.describe(e.getCause()), e.getCause());
    } finally {
      sending.cancel(true);
    }
  }

  private static boolean hasEnded(Throwable failure) {
    return !(failure instanceof IOException) || Log.describe(failure).contains("selector manager");
  }
}
