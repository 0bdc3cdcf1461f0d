package guardian.config.spring;

import com.fasterxml.jackson.databind.JsonNode;
import guardian.config.Integration;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Who reads which properties of one config: the start, a trial, or a live value. */
final class PropertyUsage implements Integration.Usage {
  private static final Pattern IGNORED_IN_NAMES = Pattern.compile("[-_\\]]");
  private static final String LOGGING_LEVEL = "logging.level";

  private final Supplier<JsonNode> stable;
  private final Set<String> tested = new HashSet<>();
  private final Set<String> live = new HashSet<>();

  /** By document, because a change or the cached version may arrive during the start. */
  private final Map<JsonNode, Set<String>> readAtStart = new IdentityHashMap<>();

  /** Each heartbeat asks about the same document. These are its changes since earlier ones. */
  private final Map<JsonNode, List<String>> changesSince = new IdentityHashMap<>();

  /** The document that was last searched for live properties, and the names that it has. */
  private JsonNode searched;

  private Set<String> searchedNames = Set.of();
  private JsonNode compared;
  private JsonNode initial;
  private Overrides overrides;
  private volatile boolean hasStarted;

  PropertyUsage(Supplier<JsonNode> stable) {
    this.stable = stable;
    initial = stable.get();
  }

  /** Sets the document from which the beans are created. */
  synchronized void startWith(JsonNode document) {
    initial = document;
  }

  synchronized void finishStart(Overrides found) {
    overrides = found;
    hasStarted = true;
  }

  void readFromEnvironment(JsonNode document, String name) {
    // Spring Boot reads the logging levels at the start, but they follow changes.
    if (!hasStarted && !name.startsWith(LOGGING_LEVEL)) {
      synchronized (this) {
        readAtStart.computeIfAbsent(document, absent -> new HashSet<>()).add(uniform(name));
      }
    }
  }

  synchronized void readByTrial(String name) {
    tested.add(uniform(name));
  }

  synchronized void readByLiveValue(String name) {
    readByTrial(name);
    live.add(uniform(name));
  }

  /** A property without a known reader needs one too, because a restart may bring its reader. */
  @Override
  public synchronized boolean needsRestart(JsonNode document) {
    for (var read : readAtStart.entrySet()) {
      if (effectiveChanges(read.getKey(), document).anyMatch(read.getValue()::contains)) {
        return true;
      }
    }
    return !effectiveChanges(initial, document).allMatch(live::contains);
  }

  @Override
  public synchronized boolean hasTested(JsonNode candidate) {
    return !hasStarted
        || changedNames(stable.get(), candidate)
            .map(PropertyUsage::uniform)
            .allMatch(tested::contains);
  }

  /** A config may have both kinds of properties, so a candidate is judged by those it changes. */
  @Override
  public synchronized boolean isOnlyForStart(JsonNode document, Optional<JsonNode> candidate) {
    if (candidate.isEmpty()) {
      return !hasLiveValue(document);
    }
    List<String> changed = changedNames(document, candidate.get()).toList();
    return changed.stream().map(PropertyUsage::uniform).noneMatch(live::contains)
        && changed.stream().anyMatch(this::isEffective);
  }

  /** A live value asks every import for its properties, also those that do not have them. */
  private boolean hasLiveValue(JsonNode document) {
    if (searched != document) {
      searched = document;
      searchedNames =
          GuardianPropertySource.flatten(document).keySet().stream()
              .map(PropertyUsage::uniform)
              .filter(name -> !name.startsWith(LOGGING_LEVEL))
              .collect(Collectors.toSet());
    }
    return live.stream().anyMatch(searchedNames::contains);
  }

  /** A restart would not apply a property that another source overrides. */
  private boolean isEffective(String name) {
    return !hasStarted || !overrides.has(name);
  }

  private Stream<String> effectiveChanges(JsonNode before, JsonNode after) {
    if (compared != after) {
      compared = after;
      changesSince.clear();
    }
    return changesSince
        .computeIfAbsent(before, absent -> changedNames(before, after).toList())
        .stream()
        .filter(this::isEffective)
        .map(PropertyUsage::uniform);
  }

  private static Stream<String> changedNames(JsonNode before, JsonNode after) {
    if (before == after) {
      return Stream.empty();
    }
    Map<String, Object> old = GuardianPropertySource.flatten(before);
    Map<String, Object> next = GuardianPropertySource.flatten(after);
    return Stream.concat(old.keySet().stream(), next.keySet().stream())
        .filter(name -> !Objects.equals(old.get(name), next.get(name)));
  }

  /** Returns one form for all the spellings that Spring accepts. */
  private static String uniform(String name) {
    return IGNORED_IN_NAMES.matcher(name).replaceAll("").replace('[', '.').toLowerCase(Locale.ROOT);
  }
}
