package guardian.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The signal {@code logs}. The starter tests it with a logging library. */
class LoggedErrorsTest {
  private static final class TwoErrors implements Integration.ErrorLog {
    @Override
    public long count() {
      return 2;
    }

    @Override
    public void detach() {}
  }

  private final FakeGuardian fake = FakeGuardian.of(Map.of());

  @Test
  void errorsCountBesideTheWorkAndTheSeconds() {
    assertFalse(signals().has("logs"));
    Integration.countErrors(fake, new TwoErrors());
    assertEquals(2, fake.signals.events());

    fake.job(() -> {});
    fake.observe("logs", false);
    assertEquals("{\"total\":13,\"bad\":2}", signals().get("logs").toString());
  }

  @Test
  void logsGiveWayToEightOtherSignals() {
    Integration.countErrors(fake, new TwoErrors());
    fake.observe("job", true);
    fake.observe("logs", true);
    for (int index = 0; index < 8; index++) {
      assertTrue(signals().has("logs"));
      fake.observe("s" + index, true);
    }
    assertFalse(signals().has("logs"));
    assertEquals(9, signals().size());
  }

  @Test
  void aClosedClientTakesNoLog() {
    fake.close();
    assertFalse(Integration.countErrors(fake, new TwoErrors()));
  }

  private JsonNode signals() {
    return fake.signals.counts(10_900);
  }
}
