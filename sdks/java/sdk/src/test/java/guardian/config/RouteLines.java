package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;

/** Shows a route as its name, and its successes, redirects, client errors and failures. */
final class RouteLines {
  static final String FLAG =
      "{\"state\": \"ENABLED\", \"variants\": {\"on\": true}, \"defaultVariant\": \"on\"}";

  private RouteLines() {}

  static List<String> counts(Guardian guardian) {
    return counts(guardian.changes.routes, System.nanoTime());
  }

  static List<String> counts(Routes routes, long now) {
    synchronized (routes) {
      return routes.entries().map(tally -> line(tally.item(null, now))).toList();
    }
  }

  /** Returns the items of a report. Their counts are those from before the run. */
  static List<String> items(Routes routes, long now) {
    var lines = new ArrayList<String>();
    routes.describe(now).path("items").forEach(item -> lines.add(line(item)));
    return lines;
  }

  /** Returns the counts of each item, with the throttled calls before the failures. */
  static List<String> totals(Routes routes, long now) {
    var lines = new ArrayList<String>();
    for (JsonNode item : routes.describe(now).path("items")) {
      var line = new StringBuilder(item.get("name").asText());
      for (String kind :
          List.of("successes", "redirects", "client_errors", "throttled", "failures")) {
        line.append(" " + item.path("counts").get(kind));
      }
      long timed = item.at("/counts/durations").valueStream().mapToLong(JsonNode::asLong).sum();
      lines.add(line + ", " + timed + " timed");
    }
    return lines;
  }

  private static String line(JsonNode item) {
    var line = new StringBuilder(item.get("name").asText());
    if (item.has("flag")) {
      line.append(" " + item.get("flag").asText() + "=" + item.get("variant").asText());
    }
    for (String kind : List.of("successes", "redirects", "client_errors", "failures")) {
      line.append(" " + item.get("past").get(kind));
    }
    if (item.has("run")) {
      line.append(", then " + item.at("/run/results") + " " + item.at("/run/kind").asText());
    }
    return line.toString();
  }
}
