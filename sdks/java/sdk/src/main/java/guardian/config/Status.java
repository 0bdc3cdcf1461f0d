package guardian.config;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Map;
import java.util.Optional;

/** The status of a client at one moment. It has no secret values, and Jackson can write it. */
public final class Status {
  /** Where the configs of a client are from. */
  public enum Source {
    /** The cluster has sent them, although it may be unreachable now. A fake says this too. */
    @JsonProperty("cluster")
    CLUSTER,
    /** A node has sent them at the start, without asking a leader. */
    @JsonProperty("stale")
    STALE,
    /** An earlier process has left them in the cache. */
    @JsonProperty("cache")
    CACHE,
    /** They are from {@code GUARDIAN_OFFLINE_FILE}. */
    @JsonProperty("file")
    FILE,
    /** There are none yet, after {@link Integration#openOptional}. */
    @JsonProperty("none")
    NONE
  }

  @JsonProperty private final long revision;
  @JsonProperty private final Source source;
  @JsonProperty private final boolean fromCache;
  @JsonProperty private final String connectionError;
  @JsonProperty private final String cacheError;
  @JsonProperty private final Map<String, String> rejectedKeys;
  @JsonProperty private final Map<Long, String> rejectedCandidates;

  Status(
      long revision,
      Source source,
      String connectionError,
      String cacheError,
      Map<String, String> rejectedKeys,
      Map<Long, String> rejectedCandidates) {
    this.revision = revision;
    this.source = source;
    this.fromCache = source == Source.CACHE;
    this.connectionError = connectionError;
    this.cacheError = cacheError;
    this.rejectedKeys = rejectedKeys;
    this.rejectedCandidates = rejectedCandidates;
  }

  /** Returns the revision of the running configs. */
  public long revision() {
    return revision;
  }

  /** Returns where the configs are from. */
  public Source source() {
    return source;
  }

  /** Returns whether the client started from its cache, and has reached no node since. */
  public boolean fromCache() {
    return fromCache;
  }

  /**
   * Returns why updates do not arrive: the last failure with its node, an error in a thread of the
   * client, or that the client is closed.
   */
  public Optional<String> connectionError() {
    return Optional.ofNullable(connectionError);
  }

  /** Returns the path and the cause of a failed write of the cache, until a write succeeds. */
  public Optional<String> cacheError() {
    return Optional.ofNullable(cacheError);
  }

  /** Returns the reasons for which stable configs are refused, by key. */
  public Map<String, String> rejectedKeys() {
    return rejectedKeys;
  }

  /** Returns the reasons for which candidates are refused, by the id of their change request. */
  public Map<Long, String> rejectedCandidates() {
    return rejectedCandidates;
  }

  @Override
  public String toString() {
    return ("Status[revision=%d, source=%s, fromCache=%b, connectionError=%s, cacheError=%s,"
            + " rejected=%s %s]")
        .formatted(
            revision,
            source,
            fromCache,
            connectionError,
            cacheError,
            rejectedKeys,
            rejectedCandidates);
  }
}
