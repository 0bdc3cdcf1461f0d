package guardian.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What the conformance suite cannot see, such as the change of the day. */
class UsedKeysTest {
  private static final Instant MIDNIGHT = Instant.parse("2027-01-05T00:00:00Z");

  private Instant now = MIDNIGHT.minus(Duration.ofDays(1));
  private final UsedKeys used = new UsedKeys(() -> now, key -> true);

  @Test
  void aNewDayNamesWhatIsStillInUse() {
    used.noteBound(List.of("bound"));
    used.noteRead("flag");
    assertEquals(List.of("bound", "flag"), name(used));
    used.noteRead("flag");
    now = MIDNIGHT.minusSeconds(1);
    assertEquals(List.of(), name(used));

    used.noteRead("late");
    now = MIDNIGHT;
    assertEquals(List.of("bound", "late"), name(used));
    used.noteRead("flag");
    assertEquals(List.of("flag"), name(used));
  }

  @Test
  void aPreparedFlagIsNamedOnEachDayOfItsUse() {
    var flags = new FlagSource(new Wakeup(), used);
    flags.use("flag");
    assertEquals(List.of("flag"), name(used));

    now = MIDNIGHT;
    assertEquals(List.of(), name(used));
    flags.use("flag");
    assertEquals(List.of("flag"), name(used));
  }

  @Test
  void anEvaluationOutlastsItsDayUntilItIsNamed() {
    used.noteRead("flag");
    used.dueFor("node");
    used.repeat();
    now = MIDNIGHT.plus(Duration.ofDays(1));
    assertEquals(List.of("flag"), name(used));
  }

  @Test
  void repeatedFailuresKeepNoKeyOutOfTheReports() {
    List<String> keys = IntStream.rangeClosed(0, 200).mapToObj("k%03d"::formatted).toList();
    used.noteBound(keys);
    assertEquals(keys.subList(0, 200), name(used));
    used.repeat();
    assertEquals(keys.stream().filter(key -> !key.equals("k199")).toList(), name(used));
  }

  @Test
  void theImportsOfAFrameworkAndAFailedBindingAreNamed() {
    var fake = FakeGuardian.of(Map.of("invalid", "[]", "optional", "{}", "web", "{}", "x", "{}"));
    var integration = new Integration(fake);
    integration.stable("web");
    integration.optional("optional");
    integration.optional("missing");
    assertThrows(GuardianException.class, () -> fake.bind("invalid", Integer.class));
    assertEquals(List.of("invalid", "optional", "web"), name(fake.changes.usedKeys));
  }

  /** Returns the keys of a report that a node accepts. */
  private static List<String> name(UsedKeys keys) {
    UsedKeys.Batch batch = keys.dueFor("node");
    keys.noteAccepted(batch);
    return batch.keys();
  }
}
