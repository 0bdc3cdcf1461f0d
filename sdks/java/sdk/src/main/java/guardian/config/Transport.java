package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;

/** Sends requests to a node. It does not choose the node. */
final class Transport {
  static final String CLIENT = "java/0.4.0";

  private final Settings settings;
  private final AtomicReference<HttpClient> client =
      new AtomicReference<>(HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build());
  private volatile long reportVersion = 1;

  Transport(Settings settings) {
    this.settings = settings;
  }

  /** Returns the form of reports that the latest stream or reply has announced. */
  long reportVersion() {
    return reportVersion;
  }

  void learnReportVersion(Response response) {
    reportVersion = response.number("Guardian-Report-Version", 1);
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
    // Before Java 21, only the garbage collector ends the daemon threads of a client.
    if (closed instanceof AutoCloseable) {
      try {
        HttpClient.class.getMethod("shutdownNow").invoke(closed);
      } catch (ReflectiveOperationException e) {
        Log.debug("cannot shut down the HTTP client: " + e);
      }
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
    HttpClient http = client.get();
    if (http == null) {
      throw new IOException("the client is closed");
    }
    request.setHeader("Guardian-Client", CLIENT);
    request.timeout(Duration.ofNanos(Math.max(1, deadline.nanosLeft())));
    var head = http.send(request.build(), HttpResponse.BodyHandlers.ofPublisher());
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
}
