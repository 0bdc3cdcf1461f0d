package guardian.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.openfeature.sdk.Client;
import dev.openfeature.sdk.ErrorCode;
import dev.openfeature.sdk.ImmutableContext;
import dev.openfeature.sdk.MutableContext;
import dev.openfeature.sdk.OpenFeatureAPI;
import dev.openfeature.sdk.Value;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the conformance suite cannot see. The suite compares the rules with the server's. */
@Timeout(300)
class GuardianProviderTest {
  private final FakeGuardian guardian = FakeGuardian.of(Map.of());
  private final Client client = OpenFeatureAPI.getInstance().getClient();

  @BeforeEach
  void setProvider() {
    OpenFeatureAPI.getInstance().setProviderAndWait(new GuardianProvider(guardian));
  }

  @AfterEach
  void forgetProvider() {
    OpenFeatureAPI.getInstance().shutdown();
  }

  @Test
  void onlyAChangedFlagIsAnnouncedAndPreparedAgain() throws InterruptedException {
    var events = new LinkedBlockingQueue<List<String>>();
    client.onProviderConfigurationChanged(event -> events.add(event.getFlagsChanged()));
    for (String key : List.of("kept", "changed")) {
      setFlag(key, "1", "{}");
      assertEquals(List.of(key), events.take());
    }
    var kept = client.getIntegerDetails("kept", 0).getFlagMetadata();
    var changed = client.getIntegerDetails("changed", 0).getFlagMetadata();
    assertEquals("web", kept.getString("team"));

    setFlag("changed", "2", "{}");
    assertEquals(List.of("changed"), events.take());
    assertSame(kept, client.getIntegerDetails("kept", 0).getFlagMetadata());
    assertNotSame(changed, client.getIntegerDetails("changed", 0).getFlagMetadata());
  }

  @Test
  void anIntegerIsNeverRounded() {
    setFlag("id", "9007199254740993", "{}");
    assertEquals(9007199254740993L, client.getLongValue("id", 0L));
    assertEquals(ErrorCode.TYPE_MISMATCH, client.getIntegerDetails("id", 0).getErrorCode());
  }

  @Test
  void aKillWorksAroundAnUnknownOperator() {
    setFlag("new", "1", "{'future':[]}");
    setFlag("killed", "1", "{'if':['killed','a',{'future':[]}]}");
    assertEquals(ErrorCode.GENERAL, client.getIntegerDetails("new", 0).getErrorCode());
    assertEquals(1, client.getIntegerValue("killed", 0));
  }

  @Test
  void aRuleSeesTheMergedContextAndRefusesAnInvalidKey() {
    setFlag("cart", "1", "{'if':[{'and':[{'var':'targetingKey'},{'var':'staff'}]},'a']}");
    client.setEvaluationContext(new MutableContext().add("staff", true));
    assertEquals(
        "TARGETING_MATCH",
        client.getIntegerDetails("cart", 0, new MutableContext("ann")).getReason());

    var numeric = new ImmutableContext(Map.of("targetingKey", new Value(7)));
    assertEquals(
        ErrorCode.INVALID_CONTEXT, client.getIntegerDetails("cart", 0, numeric).getErrorCode());
  }

  private void setFlag(String key, String value, String rule) {
    String flag =
        "{'state':'ENABLED','variants':{'a':%s},'defaultVariant':'a','targeting':%s,"
            + "'metadata':{'team':'web'}}";
    guardian.set(key, flag.formatted(value, rule).replace('\'', '"'));
  }
}
