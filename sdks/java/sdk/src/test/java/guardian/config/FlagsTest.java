package guardian.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.DayOfWeek;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the conformance suite cannot see of the direct call. */
@Timeout(300)
class FlagsTest {
  private final FakeGuardian guardian = FakeGuardian.of(Map.of());
  private final Flags flags = guardian.flags();
  private final Logger logger = Logger.getLogger("guardian.config");
  private final List<String> logged = new CopyOnWriteArrayList<>();

  @BeforeEach
  void captureLog() {
    logger.setFilter(line -> !logged.add(line.getMessage()));
  }

  @AfterEach
  void releaseLog() {
    logger.setFilter(null);
  }

  @Test
  void theNextCallSeesAChange() {
    assertFalse(flags.isOn("cart"));
    setCondition("cart", "true");
    assertTrue(flags.isOn("cart"));
    setCondition("cart", "false");
    assertFalse(flags.value("cart", null, true));
  }

  @Test
  void theFallbackChoosesTheType() {
    set("id", "9007199254740993");
    assertEquals(9007199254740993L, flags.value("id", null, 0L));
    assertEquals(0x1p53, flags.value("id", null, 0.0));
    assertEquals(7, flags.value("id", null, 7));
    assertEquals("none", flags.value("id", null, "none"));
    assertEquals(List.of(), flags.value("id", null, List.of()));
    assertSignal(5, 3);
  }

  @Test
  void anObjectCannotBeChanged() {
    set("theme", "{'sizes':[{'px':1}]}");
    Map<String, Object> theme = flags.value("theme", null, Map.of());
    assertEquals(Map.of("sizes", List.of(Map.of("px", 1))), theme);
    var sizes = (List<?>) theme.get("sizes");
    assertThrows(UnsupportedOperationException.class, theme::clear);
    assertThrows(UnsupportedOperationException.class, sizes::clear);
    assertThrows(UnsupportedOperationException.class, ((Map<?, ?>) sizes.getFirst())::clear);

    set("other", "1");
    assertSame(theme, flags.value("theme", null, Map.of()), "it is prepared once");
  }

  @Test
  void attributesOfJavaCountAsTheirJson() {
    assertHolds("{'===':[{'var':'a'},7]}", 7L);
    assertHolds("{'===':[{'var':'a'},7]}", new BigDecimal("7.0"));
    assertHolds("{'===':[{'var':'a'},0.1]}", 0.1f);
    assertHolds("{'===':[{'var':'a'},'MONDAY']}", DayOfWeek.MONDAY);
    assertHolds("{'===':[{'var':'a'},'1970-01-01T00:00:00Z']}", Instant.EPOCH);
    assertHolds("{'in':['MONDAY',{'var':'a'}]}", Set.of(DayOfWeek.MONDAY));
    assertHolds("{'in':['x',{'var':'a.b'}]}", Map.of("b", List.of('x')));
    assertHolds("{'===':[{'var':'a.1'},2]}", new int[] {1, 2});

    setCondition("user", "{'starts_with':[{'var':'targetingKey'},'00000000-']}");
    assertTrue(flags.isOn("user", Map.of("targetingKey", new UUID(0, 0), "unread", new Object())));
  }

  @Test
  void aNumberFindsItsTextInAList() {
    assertHolds("{'in':[{'var':'a'},['1','007',9]]}", 7);
    assertHolds("{'in':[{'var':'a'},['1','-0']]}", 0);
    assertHolds("{'in':[{'var':'a'},['1','ann']]}", -0.0);
    assertHolds("{'!':{'in':[{'var':'a'},['007',7]]}}", "7");
  }

  @Test
  void nothingMakesACallThrow() {
    setCondition("cart", "{'fractional':[{'var':'a'},[true,1]]}");
    set("broken", "{'state':'ENABLED','variants':{'a':true},'targeting':{'if':{'var':'a'}}}");
    var cycle = new HashMap<String, Object>();
    cycle.put("a", cycle);

    assertFalse(flags.isOn(null));
    assertFalse(flags.isOn("broken"));
    assertFalse(flags.isOn("cart", cycle));
    assertFalse(flags.isOn("cart", Map.of("a", new Object())));
    setCondition("cart", "{'fractional':[[true,1]]}");
    assertFalse(flags.isOn("cart", Map.of("targetingKey", 7)));
    setCondition("cart", "{'var':'a.b'}");
    assertFalse(flags.isOn("cart", Map.of("a", new TreeMap<>(Map.of(1, 2)))));
    assertSignal(6, 6);
  }

  @Test
  void aFailureIsLoggedOnceForEachKeyAndCause() {
    for (int call = 0; call < 3; call++) {
      flags.isOn("a\nb");
      flags.isOn("cart");
    }
    set("cart", "'text'");
    flags.isOn("cart");
    assertEquals(
        List.of(
            "the flag \"a\\nb\" gets its fallback: it is missing, or not selected",
            "the flag \"cart\" gets its fallback: it is missing, or not selected",
            "the flag \"cart\" gets its fallback: it has another type"),
        logged);

    IntStream.range(0, 2 * FlagWarnings.WARNINGS_MAX).forEach(key -> flags.isOn("k" + key));
    assertEquals(FlagWarnings.WARNINGS_MAX, logged.size());
    assertTrue(logged.getLast().endsWith("only counted"));
  }

  @Test
  void manyThreadsCountExactly() {
    setCondition("cart", "true");
    Runnable calls =
        () -> IntStream.range(0, 500).forEach(call -> flags.isOn(call % 5 == 0 ? "typo" : "cart"));
    try (var virtual = Executors.newVirtualThreadPerTaskExecutor();
        var platform = Executors.newFixedThreadPool(8)) {
      for (int task = 0; task < 2000; task++) {
        virtual.execute(calls);
        platform.execute(calls);
      }
    }
    assertSignal(2_000_000, 400_000);
    assertEquals(1, logged.size());
  }

  @Test
  void itWorksWithoutOpenFeature() throws Exception {
    URL[] path =
        Stream.of(Flags.class, JsonNode.class, JsonParser.class, JsonProperty.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .toArray(URL[]::new);
    try (var loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
      Class<?> fake = loader.loadClass(FakeGuardian.class.getName());
      Object client =
          fake.getMethod("of", Map.class)
              .invoke(null, Map.of("cart", withCondition("{'var':'$flagd'}")));
      Object alone = fake.getMethod("flags").invoke(client);
      assertEquals(true, alone.getClass().getMethod("isOn", String.class).invoke(alone, "cart"));
    }
  }

  private void assertHolds(String condition, Object attribute) {
    setCondition("cart", condition);
    assertTrue(flags.isOn("cart", Map.of("a", attribute)), condition + " for " + attribute);
  }

  private void assertSignal(long total, long bad) {
    JsonNode signal = guardian.signals.counts(0).path("flags");
    assertEquals(
        List.of(total, bad), List.of(signal.path("total").asLong(), signal.path("bad").asLong()));
  }

  private void setCondition(String key, String condition) {
    guardian.set(key, withCondition(condition));
  }

  private static String withCondition(String condition) {
    return "{'state':'ENABLED','variants':{'on':true,'off':false},'targeting':{'if':[%s,'on','off']}}"
        .formatted(condition)
        .replace('\'', '"');
  }

  private void set(String key, String json) {
    guardian.set(key, json.replace('\'', '"'));
  }
}
