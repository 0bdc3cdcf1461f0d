package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.UnaryOperator;

/** An API key, or a pod's token that is exchanged for a short-lived one. */
final class Credential {
  private record Lease(String token, Deadline renewal) {}

  private final String project;
  private final String rule;
  private final String variable;
  private final String text;
  private final String file;
  private volatile Lease lease;
  private volatile String apiKey;

  Credential(String token, Path tokenFile, String project, UnaryOperator<String> variables) {
    this.project = project;
    String path = tokenFile == null ? null : Settings.first(tokenFile.toString());
    String key =
        Settings.first(
            token, path, variables.apply("GUARDIAN_TOKEN"), variables.apply("GUARDIAN_TOKEN_FILE"));
    rule = key == null ? Settings.first(variables.apply("GUARDIAN_TRUST_RULE")) : null;
    variable = rule == null ? "GUARDIAN_TOKEN" : "GUARDIAN_OIDC_TOKEN";
    text = Settings.first(token, path == null ? variables.apply(variable) : null);
    file = Settings.first(path, variables.apply(variable + "_FILE"));
    Settings.require(
        text != null || file != null, "no token: set " + variable + " or " + variable + "_FILE");
    try {
      reload();
    } catch (IOException e) {
      throw new GuardianException(e.getMessage());
    }
  }

  /** Reads the API key for a new stream. Reports keep it, because each key has its instances. */
  void reload() throws IOException {
    String token = read();
    apiKey = rule == null ? token : null;
  }

  /** Returns null under a trust rule. */
  String apiKey() {
    return apiKey;
  }

  String token(Transport transport, String node, Deadline deadline)
      throws IOException, InterruptedException {
    if (rule == null) {
      return apiKey;
    }
    Lease held = lease;
    if (held == null || held.renewal().hasPassed()) {
      JsonNode body = Json.object().put("project", project).put("rule", rule).put("token", read());
      JsonNode answer = transport.exchange(node, body, deadline);
      Duration life = Duration.ofSeconds(answer.path("expires_in").asInt());
      held =
          new Lease(
              checked(answer.path("access_token").asText()), Deadline.after(life.dividedBy(2)));
      lease = held;
    }
    return held.token();
  }

  /** Forgets the short-lived token, and returns whether a new one can be had. */
  boolean expire() {
    lease = null;
    return rule != null;
  }

  private String read() throws IOException {
    if (text != null) {
      return checked(text);
    }
    try {
      return checked(Files.readString(Path.of(file)));
    } catch (IOException e) {
      throw new IOException("cannot read " + variable + "_FILE: " + e, e);
    }
  }

  /** The HTTP client would quote an invalid header in its error. */
  private String checked(String token) throws IOException {
    if (!token.strip().matches("[!-~]+")) {
      throw new IOException("the token (" + variable + ") is empty or has invalid characters");
    }
    return token.strip();
  }
}
