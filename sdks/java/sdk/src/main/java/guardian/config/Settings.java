package guardian.config;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/** The options and variables of a client, checked. */
final class Settings {
  static final Pattern LABEL_NAME = Pattern.compile("[a-z][a-z0-9._-]{0,62}");

  final List<String> servers;
  final List<String> keys;
  final List<String> prefixes;
  final List<String> consumers;
  final Map<String, String> labels;
  final String project;
  final String environment;
  final String service;
  final Credential credential;
  final Duration timeout;
  final Duration maxAge;
  final Path cacheDir;
  final boolean cacheSecrets;
  final boolean mayStartEmpty;
  final Guardian.HealthCheck health;

  /** Whether the user has set the timeout. Only the default may be outlasted by a start. */
  final boolean timeoutIsLimit;

  /** Null for the trust store of the JVM. */
  final SSLContext tls;

  /** A framework's check may query databases. */
  final boolean isHealthExpensive;

  Settings(Guardian.Builder options, UnaryOperator<String> variables) {
    String urls = first(String.join(",", options.servers), variables.apply("GUARDIAN_SERVER"));
    require(urls != null, "no server: set GUARDIAN_SERVER, or the option servers");
    servers = Stream.of(urls.split(",", -1)).map(Settings::server).distinct().sorted().toList();
    project = first(options.project, variables.apply("GUARDIAN_PROJECT"));
    require(project != null, "no project: set GUARDIAN_PROJECT, or the option project");
    environment = first(options.environment, variables.apply("GUARDIAN_ENVIRONMENT"), "default");
    credential = new Credential(options.token, options.tokenFile, project, variables);
    service = first(options.service, "java");
    keys = limited("keys", options.keys, 100);
    prefixes = limited("prefixes", options.prefixes, 100);
    consumers = limited("consumers", options.consumers, 16);
    labels = labels(options);
    timeout = options.timeout != null ? options.timeout : timeout(variables);
    timeoutIsLimit = options.timeout != null || first(variables.apply("GUARDIAN_TIMEOUT")) != null;
    require(timeout.toMillis() > 0, "the timeout (GUARDIAN_TIMEOUT) must be positive");
    maxAge = options.maxAge;
    require(maxAge == null || !maxAge.isNegative(), "maxAge must not be negative");
    cacheDir = options.cacheDir != null ? options.cacheDir : cacheDir(variables);
    cacheSecrets = options.cacheSecrets;
    mayStartEmpty = options.mayStartEmpty;
    String caFile =
        first(Objects.toString(options.caFile, null), variables.apply("GUARDIAN_CA_FILE"));
    tls = caFile == null ? null : PrivateCa.context(Path.of(caFile));
    health = options.health != null ? options.health : options.defaultHealth;
    isHealthExpensive = options.health == null;
  }

  void requireSelected(String key) {
    new Selection(keys, prefixes).require(key);
  }

  /** Returns the first text that is set and not empty, or null. */
  static String first(String... texts) {
    return Stream.of(texts).filter(t -> t != null && !t.isEmpty()).findFirst().orElse(null);
  }

  static void require(boolean condition, String message) {
    if (!condition) {
      throw new GuardianException(message);
    }
  }

  private static String server(String text) {
    String message = "servers (GUARDIAN_SERVER) must be URLs such as https://host:8080";
    String url = text.strip().replaceAll("/+$", "");
    try {
      require(url.matches("https?://[^@?#]+") && URI.create(url).getHost() != null, message);
      return url;
    } catch (IllegalArgumentException e) {
      throw new GuardianException(message);
    }
  }

  private static List<String> limited(String option, Collection<String> items, int max) {
    require(items.size() <= max, "a client has at most " + max + " " + option);
    return List.copyOf(new TreeSet<>(items));
  }

  private static Map<String, String> labels(Guardian.Builder options) {
    var labels = new TreeMap<>(options.labels);
    labels.computeIfAbsent("service", name -> first(options.service));
    for (String name : limited("labels", labels.keySet(), 16)) {
      require(
          LABEL_NAME.matcher(name).matches(), "the label " + name + " must match " + LABEL_NAME);
      require(
          labels.get(name).matches("[ -~]{1,128}"),
          "the label " + name + " must have 1 to 128 printable ASCII characters");
    }
    return labels;
  }

  private static Duration timeout(UnaryOperator<String> variables) {
    String seconds = first(variables.apply("GUARDIAN_TIMEOUT"), "5");
    require(seconds.matches("\\d{1,8}(\\.\\d{1,9})?"), "GUARDIAN_TIMEOUT must be in seconds");
    return Duration.parse("PT" + seconds + "S");
  }

  private static Path cacheDir(UnaryOperator<String> variables) {
    String home = first(variables.apply("HOME"), System.getProperty("user.home"));
    String caches = first(variables.apply("XDG_CACHE_HOME"), home + "/.cache");
    return Path.of(first(variables.apply("GUARDIAN_CACHE_DIR"), caches + "/guardian-sdk"));
  }
}
