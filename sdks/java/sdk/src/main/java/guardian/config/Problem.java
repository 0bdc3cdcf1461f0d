package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;

/** A refusal by a node. */
final class Problem extends IOException {
  private static final long serialVersionUID = 1;
  private static final long PAUSE_SECONDS_MAX = 60;

  final int status;
  final String code;
  final Duration retryAfter;
  private final String retry;

  Problem(int status, Response response, JsonNode body) {
    super(detail(body) + " (status " + status + ")");
    this.status = status;
    code = body.path("code").asText();
    retry = response.header("Guardian-Retry");
    long seconds = isBusy() ? response.number("Retry-After", 1) : 0;
    retryAfter = Duration.ofSeconds(Math.min(seconds, PAUSE_SECONDS_MAX));
  }

  private static String detail(JsonNode body) {
    if (body.path("code").asText().equals("route_not_found")) {
      return "there is no API at this URL: check the path in GUARDIAN_SERVER or the option servers";
    }
    return body.path("detail").asText("unexpected response");
  }

  /** A proxy may answer with JSON too. */
  boolean isFromNode() {
    return !retry.isEmpty();
  }

  boolean isFinal() {
    return retry.equals("never");
  }

  boolean isBusy() {
    return retry.equals("later");
  }
}
