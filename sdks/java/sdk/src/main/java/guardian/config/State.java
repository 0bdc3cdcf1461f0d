package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The stable configs, their errors and the candidates at one revision. Nobody modifies it. The
 * revision of its flags is higher if they were taken during a refusal.
 */
record State(
    long revision,
    long flagsRevision,
    Map<String, Config> configs,
    Map<String, String> errors,
    Map<Long, Candidate> candidates,
    Status.Source source) {
  static final State EMPTY = new State(0, Map.of(), Map.of(), Map.of(), Status.Source.NONE);

  State(
      long revision,
      Map<String, Config> configs,
      Map<String, String> errors,
      Map<Long, Candidate> candidates,
      Status.Source source) {
    this(revision, revision, configs, errors, candidates, source);
  }

  /** A document, with the JSON Pointers of its secret values. */
  record Config(Document document, List<String> secrets, boolean isFlag) {
    /** Parses the document once, and keeps the tree. Nobody may modify it. */
    JsonNode content() {
      return document.tree();
    }

    /** An old version must bring back neither a password nor a flag that was killed. */
    boolean allowsFallback() {
      return secrets.isEmpty() && !isFlag;
    }
  }

  record Candidate(Map<String, Config> put, Set<String> delete, Map<String, String> errors) {
    Candidate() {
      this(new TreeMap<>(), new TreeSet<>(), new TreeMap<>());
    }

    List<String> keys() {
      return Stream.concat(put.keySet().stream(), delete.stream()).toList();
    }

    boolean isStableIn(State state) {
      return keys().stream().allMatch(key -> Objects.equals(put.get(key), state.configs.get(key)));
    }
  }

  /** Only such a state is reported and cached. */
  boolean isFromCluster() {
    return source == Status.Source.CLUSTER;
  }

  /** Returns a document, or the missing node. */
  static JsonNode content(Map<String, Config> configs, String key) {
    return configs.containsKey(key) ? configs.get(key).content() : MissingNode.getInstance();
  }

  /** Returns a document without parsing it, or null. */
  static Document document(Map<String, Config> configs, String key) {
    return configs.containsKey(key) ? configs.get(key).document() : null;
  }

  State withFlagsRevision(long newRevision) {
    return new State(revision, newRevision, configs, errors, candidates, source);
  }

  State at(long newRevision) {
    return new State(newRevision, configs, errors, candidates, source);
  }

  State with(Map<String, Config> replacements) {
    var merged = new HashMap<>(configs);
    merged.putAll(replacements);
    return new State(revision, flagsRevision, merged, errors, candidates, source);
  }

  /** Returns these configs with the flags of a newer state, so that no refusal holds up a kill. */
  State withFlagsOf(State newer) {
    var merged = configs;
    for (String key : newer.keysChangedSince(this)) {
      if (newer.configs.getOrDefault(key, configs.get(key)).isFlag()) {
        merged = merged == configs ? new HashMap<>(configs) : merged;
        merged.compute(key, (same, older) -> newer.configs.get(key));
      }
    }

    // After a start from the cache, only its error shows that a config with secret values exists.
    var allErrors = new HashMap<>(errors);
    allErrors.putAll(newer.errors);
    return new State(revision, newer.flagsRevision, merged, allErrors, candidates, newer.source);
  }

  State withConfigs(Map<String, Config> others) {
    return new State(revision, flagsRevision, others, errors, candidates, source);
  }

  State withoutCandidates() {
    return new State(revision, flagsRevision, configs, errors, Map.of(), source);
  }

  /** Returns the configs as these candidates change them. */
  Map<String, Config> overlay(Collection<Candidate> running) {
    if (running.isEmpty()) {
      return configs;
    }
    var result = new HashMap<>(configs);
    for (Candidate candidate : running) {
      result.putAll(candidate.put());
      candidate.delete().forEach(result::remove);
    }
    return result;
  }

  /** Returns those of these keys that are flags here. */
  Set<String> flagsAmong(Collection<String> keys) {
    var flags = new HashSet<>(keys);
    flags.removeIf(key -> !configs.containsKey(key) || !configs.get(key).isFlag());
    return flags;
  }

  Set<String> keysChangedSince(State earlier) {
    if (configs == earlier.configs) {
      return Set.of();
    }
    var keys = new HashSet<>(configs.keySet());
    keys.addAll(earlier.configs.keySet());
    keys.removeIf(key -> Objects.equals(configs.get(key), earlier.configs.get(key)));
    return keys;
  }
}
