package guardian.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A client for tests. It has the logic of the real one, and needs no server. A document with the
 * members {@code state} and {@code variants} is a flag.
 */
public final class FakeGuardian extends Guardian {
  private long revision;

  private FakeGuardian() {
    super(new Changes(new Ledger(false), new Cache() {}), new Signals(), new Link() {});
    deliver(Map.of());
  }

  /** Returns a client with these documents, each as JSON text under its key. */
  public static FakeGuardian of(Map<String, String> documents) {
    var fake = new FakeGuardian();
    documents.forEach(fake::set);
    return fake;
  }

  /**
   * Changes a document, and returns after the callbacks.
   *
   * @throws GuardianException with the reason, if the application refuses the document
   */
  public void set(String key, String json) {
    changes.bindings.forbidReentry("set");
    try {
      JsonNode content = Json.MAPPER.readValue(json, JsonNode.class);
      boolean isFlag = content.has("state") && content.has("variants");
      take(key, new State.Config(Document.of(content), List.of(), isFlag));
    } catch (IOException e) {
      throw new IllegalArgumentException(key + " is not valid JSON", e);
    }
  }

  private synchronized void take(String key, State.Config config) {
    var configs = new HashMap<>(changes.bindings.current().configs);
    // Undoes a refused document, which would otherwise not be tried again.
    deliver(Map.copyOf(configs));
    configs.put(key, config);
    revision++;
    deliver(configs);
    if (!config.equals(changes.bindings.current().configs.get(key))) {
      throw new GuardianException(changes.ledger.rejectedKeys().get(key));
    }
  }

  private void deliver(Map<String, State.Config> configs) {
    changes.offer(new State(revision, configs, Map.of(), Map.of(), Status.Source.CLUSTER));
    changes.settle();
  }
}
