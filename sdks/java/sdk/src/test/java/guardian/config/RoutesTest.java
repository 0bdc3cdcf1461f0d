package guardian.config;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rules for routes, on a fake clock. The conformance suite has those that need no time. */
class RoutesTest {
  /** One job in the format 2. */
  private static final String FILE_WITHOUT_COUNTS =
      "ABZndWFyZGlhbiBqYXZhIHJvdXRlcyAyAAAAAQAIam9iIG1haWwAGPjPr4MG31YY+M+vgwbfVhj4z6+D"
          + "Bt9WAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAQAAAAAAAAAAAAAAAAAAAAAA"
          + "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAANj4z6+DBt9WAAAAAAAAAAAAAAAAM4rJ/Q==";

  private Routes routes = new Routes();
  private long now;
  @TempDir Path cache;

  @Test
  void thePastCoversTwoPeriods() {
    jobs("mail", 200, 3);
    now += MINUTES.toNanos(20);
    jobs("mail", 200, 2);
    routes.ask(" x, 99999999999, " + new RouteKey("job mail").number(), "");
    assertEquals(List.of("job mail 5 0 0 0"), items());
    assertEquals(MINUTES.toMillis(20), firstItem().at("/past/elapsed_ms").asLong());
    assertFalse(routes.describe(now).has("unknown"));

    now += MINUTES.toNanos(11);
    assertEquals(List.of("job mail 2 0 0 0"), items());
    assertEquals(MINUTES.toMillis(16), firstItem().at("/past/elapsed_ms").asLong());

    jobs("mail", 200, 1);
    now += MINUTES.toNanos(30);
    assertEquals(List.of("job mail 0 0 0 0"), items());
  }

  @Test
  void aRunBeginsWithItsSecondResultAndIsListedFor30Minutes() {
    jobs("mail", 200, 20);
    for (int count = 0; count < 3; count++) {
      jobs("mail", 500, 1);
      now += SECONDS.toNanos(10);
    }
    assertEquals(List.of("job mail 20 0 0 0, then 3 failure"), items());
    assertEquals(20_000, firstItem().at("/run/began_ms").asLong());
    assertEquals(10_000, firstItem().at("/run/last_ms").asLong());

    now += MINUTES.toNanos(30);
    assertEquals(List.of(), items());
  }

  @Test
  void aRunBeginsLaterWhileItsResultsAreUsual() {
    jobs("mail", 500, 4);
    jobs("mail", 200, 14);
    for (int count = 0; count < 5; count++) {
      jobs("mail", 500, 1);
      now += SECONDS.toNanos(10);
    }
    // The chance of a failure is 1/4, so only three of them are below 2 %.
    assertEquals(30_000, firstItem().at("/run/began_ms").asLong());
  }

  @Test
  void aNewVariantHasThePastOfItsOwnRouteAlsoAmongAllRequests() {
    routes.noteChange(Set.of("cart"), now);
    for (int count = 0; count < 10; count++) {
      request("GET", "/good", "/good", 200);
      request("GET", "/broken", "/broken", 500);
    }
    for (int count = 0; count < 3; count++) {
      var call = new Call(routes, Call.Origin.HTTP, "GET", "/broken");
      countWithVariants(call, 500, "on", "cart");
    }
    routes.ask("" + new RouteKey("*", "cart", "on").number(), "");
    assertEquals(
        List.of("* 10 0 0 9, then 4 failure", "* cart=on 0 0 0 10, then 3 failure"), items());
  }

  @Test
  void aSuccessorOfARouterMakesNoRoutesOfSegments() {
    request("GET", "/orders/1", "/orders/{id}", 200);
    recycle();
    for (int count = 0; count < 5; count++) {
      request("GET", "/plain", null, 302);
    }
    assertEquals(List.of("* 1 5 0 0", "GET /orders/{id} 1 0 0 0"), counts());
  }

  @Test
  void aRunLeavesTheCountsOnlyIfItEndsWithinAMinuteOfAChange() {
    for (String name : List.of("early", "late")) {
      jobs(name, 200, 20);
      jobs(name, 500, 3);
    }
    now += MINUTES.toNanos(16);
    jobs("early", 500, 2);
    jobs("late", 500, 2);
    routes.noteChange(Set.of(), now);

    now += SECONDS.toNanos(59);
    jobs("early", 200, 1);
    now += SECONDS.toNanos(2);
    jobs("late", 200, 1);
    assertEquals(List.of("job early 21 0 0 0", "job late 21 0 0 5"), counts());
  }

  @Test
  void aRequestWithoutAPatternHasTheRouteThatItLastMatched() {
    request("GET", "/orders/1", "/orders/{id}", 200);
    request("GET", "/orders/1", null, 401);
    request("GET", "/orders/2", null, 401);
    request("POST", "/orders/1", null, 404);
    request("TRACE", "/orders/1", "/orders/{id}", 200);
    for (int count = 0; count < 5; count++) {
      request("GET", "/plain", null, 302);
    }
    assertEquals(List.of("* 2 5 2 0", "GET /orders/{id} 1 0 1 0"), counts());
  }

  @Test
  void segmentsKeepOnlyPlainWords() {
    Map.of(
            "/",
            "GET /",
            "/orders/",
            "GET /orders",
            "/a.b-c/items/17",
            "GET /a.b-c/items",
            "/Orders/a1",
            "GET /{}/{}",
            "//x",
            "GET /{}/x",
            "/a//b",
            "GET /a",
            "/" + "a".repeat(20) + "/" + "a".repeat(21),
            "GET /" + "a".repeat(20) + "/{}")
        .forEach((path, name) -> {
          routes = new Routes();
          for (int count = 0; count < 5; count++) {
            request("GET", path, null, 200);
          }
          assertEquals(List.of("* 5 0 0 0", name + " 5 0 0 0"), counts());
        });
  }

  @Test
  void aMillionPathsStayWithinTheBounds() {
    for (int number = 0; number < 500_000; number++) {
      // All digits become letters, so that the segments differ.
      char[] word = Integer.toString(number).toCharArray();
      for (int at = 0; at < word.length; at++) {
        word[at] += 'a' - '0';
      }
      request("GET", "/" + new String(word), null, 200);
    }
    request("GET", "/often", "/often", 200);
    for (int number = 0; number < 500_000; number++) {
      request("GET", "/orders/" + number, "/orders/{id}", 200);
      if (number % 900 == 0) {
        request("GET", "/often", null, 429);
      }
    }

    assertEquals(200, routes.index.unearned().size());
    assertEquals(1000, routes.index.pathCount());
    assertEquals(
        List.of("* 1000001 0 556 0", "GET /often 1 0 556 0", "GET /orders/{id} 500000 0 0 0"),
        counts());
  }

  @Test
  void aFurtherRouteReplacesOnlyAnIdleOne() {
    for (int number = 0; number < 200; number++) {
      jobs("n" + number, 200, 1);
    }
    now += MINUTES.toNanos(29);
    jobs("n0", 200, 1);
    jobs("early", 200, 1);
    now += MINUTES.toNanos(1);
    jobs("late", 200, 1);

    List<String> names = routes.entries().map(tally -> tally.key.name()).toList();
    assertEquals(200, names.size());
    assertTrue(names.containsAll(List.of("job n0", "job late")));
    assertFalse(names.contains("job early"));
  }

  @Test
  void variantsAreBoundedAndEndWithTheirWatch() {
    routes.noteChange(Set.of("changed"), now);
    routes.take(7, Set.of("staged"), now);
    for (int number = 0; number < 300; number++) {
      jobWithVariants("v" + number, "changed", "staged");
    }
    assertEquals(1 + 200, counts().size());

    now += MINUTES.toNanos(15);
    routes.describe(now);
    assertEquals(1 + 100, counts().size());
    routes.keepOnly(Set.of(), true, now);
    assertEquals(1, counts().size());

    jobWithVariants("\n" + "é".repeat(40), "a", "a", "b", "c", "d", "e");
    assertEquals(1 + 4, counts().size());
    assertTrue(counts().contains("job mail d= " + "é".repeat(31) + " 1 0 0 0"));
  }

  @Test
  void aJobWithinAJobSharesItsVariants() {
    var fake = FakeGuardian.of(Map.of("cart", RouteLines.FLAG, "plain", "true"));
    var other = FakeGuardian.of(Map.of("other", RouteLines.FLAG));
    Runnable evaluate =
        () -> {
          fake.flags().isOn("cart");
          fake.flags().isOn("plain");
          other.flags().isOn("other");
        };
    fake.job(() -> fake.job("inner", evaluate));
    evaluate.run();
    fake.job(() -> {});

    assertEquals(
        List.of(
            "job inner 1 0 0 0", "job 2 0 0 0", "job inner cart=on 1 0 0 0", "job cart=on 1 0 0 0"),
        RouteLines.counts(fake));
  }

  @Test
  void aSuccessorContinuesTheCandidateOfItsPredecessor() {
    request("GET", "/orders/1", "/orders/{id}", 200);
    jobs("mail", 200, 20);
    routes.take(7, Set.of("cart"), ++now);
    jobWithVariants("on", "cart");
    jobs("mail", 500, 30);
    routes.ask("" + new RouteKey("job mail", "cart", "on").number(), "");
    recycle();

    assertEquals(Optional.empty(), routes.suspect());
    routes.keepOnly(Set.of(), false, now);
    assertFalse(routes.take(7, Set.of("cart"), now));
    assertEquals(Optional.of(new Routes.Suspect(7, 0)), routes.suspect());
    assertEquals(
        List.of("job mail 21 0 0 0, then 30 failure", "job mail cart=on 1 0 0 0"), items());

    recycle();
    routes.keepOnly(Set.of(), true, now);
    request("GET", "/orders/1", null, 403);
    assertEquals(List.of("* 1 0 1 0", "job mail 21 0 0 0", "GET /orders/{id} 1 0 1 0"), counts());
  }

  @Test
  void countsHaveEachKindAndTheDurationsOfTheWork() {
    var fake = FakeGuardian.of(Map.of());
    routes = fake.changes.routes;
    // The segments become a route only with the last of these.
    for (int status : new int[] {429, 404, 500, 302, 200, 200, 200, 304}) {
      CountedRequest.begin(fake, "GET", "/a", null, null).complete(status, null);
    }
    for (int last : new int[] {200, 500}) {
      var stream = CountedRequest.begin(fake, "GET", "/a", null, null);
      stream.respond(200, null);
      stream.complete(last, null);
    }
    CountedRequest.begin(fake, "GET", "/up", "kube-probe/1", null).complete(200, null);
    fake.job(() -> {});

    routes.ask("", "true");
    now = System.nanoTime();
    assertEquals(
        Set.of(
            "GET /a 5 1 1 1 2, 6 timed",
            "* 5 1 0 1 2, 6 timed",
            "job 1 0 0 0 0, 1 timed",
            "probe /up 1 0 0 0 0, 0 timed"),
        Set.copyOf(totals()));
  }

  @Test
  void countsOutlastPeriodsDroppedRunsAndTheProcess() {
    var slow = new Call(routes, Call.Origin.JOB, "", "mail");
    slow.noteDuration(200, 12_000_000);
    routes.count(slow, 200, now);
    jobs("mail", 200, 19);
    routes.take(7, Set.of(), ++now);
    jobs("mail", 500, 6);
    assertFalse(firstItem().has("counts"));

    routes.keepOnly(Set.of(), true, now);
    now += MINUTES.toNanos(60);
    jobs("mail", 429, 1);
    routes.ask("", "true");
    recycle();
    assertEquals(List.of("job mail 20 0 0 1 6, 1 timed"), totals());
    assertEquals("[0,0,1]", firstItem().at("/counts/durations").toString());
  }

  @Test
  void allRoutesAreTheHundredThatWereCalledLast() {
    for (int index = 0; index < 150; index++) {
      now++;
      jobs("" + index, 200, 1);
    }
    routes.ask(new RouteKey("job 0").number() + "," + new RouteKey("job 149").number(), "true");
    assertEquals(101, totals().size());
    assertTrue(totals().contains("job 0 1 0 0 0 0, 0 timed"));
    assertTrue(totals().contains("job 50 1 0 0 0 0, 0 timed"));

    routes.ask("", "true");
    now += MINUTES.toNanos(31);
    jobs("3", 200, 1);
    assertEquals(List.of("job 3 2 0 0 0 0, 0 timed"), totals());
  }

  @Test
  void aFileWithoutCountsIsIgnored() throws IOException {
    jobs("mail", 200, 1);
    file("own").save(routes, now);
    Files.write(onlyFile().toPath(), Base64.getDecoder().decode(FILE_WITHOUT_COUNTS));
    assertIgnored();
  }

  @Test
  void oldAndDamagedFilesAreIgnoredAndDeleted() throws IOException {
    jobs("mail", 200, 1);
    Routes counted = routes;
    file("other").save(counted, now);
    assertTrue(onlyFile().setLastModified(1));
    file("own").save(counted, now);
    assertTrue(onlyFile().setLastModified(1));
    assertIgnored();

    file("own").save(counted, now);
    byte[] content = Files.readAllBytes(onlyFile().toPath());
    content[content.length / 2] ^= 1;
    Files.write(onlyFile().toPath(), content);
    assertIgnored();
  }

  @Test
  void anInstanceIsBrokenAndCutOffOnlyByItsLastMinute() {
    var isolation = new Isolation(0);
    assertFalse(isolation.isBrokenAndCutOff(new Work.Totals(1000, 0, 0), 0, seconds(10)));
    isolation.restart(seconds(10));
    assertFalse(isolation.isBrokenAndCutOff(new Work.Totals(1005, 5, 2000), 0, seconds(69)));

    assertFalse(isolation.isBrokenAndCutOff(new Work.Totals(1004, 4, 0), 0, seconds(70)));
    assertFalse(isolation.isBrokenAndCutOff(new Work.Totals(1006, 3, 0), 0, seconds(70)));
    assertTrue(isolation.isBrokenAndCutOff(new Work.Totals(1005, 3, 0), 0, seconds(70)));
    assertTrue(isolation.isBrokenAndCutOff(new Work.Totals(1002, 0, 3), 0, seconds(70)));
  }

  @Test
  void anInstanceIsBrokenIfItIsClearlyWorseThanBefore() {
    jobs("mail", 200, 4);
    jobs("mail", 500, 1);
    routes.take(7, Set.of(), now);
    recycle();
    routes.take(7, Set.of(), now);
    assertEquals(Optional.of(new Routes.Suspect(7, 0.2)), routes.suspect());

    var isolation = new Isolation(0);
    assertTrue(isolation.isBrokenAndCutOff(new Work.Totals(20, 6, 0), 0, seconds(60)));
    assertTrue(isolation.isBrokenAndCutOff(new Work.Totals(97, 3, 2), 0, seconds(60)));
    assertFalse(isolation.isBrokenAndCutOff(new Work.Totals(100, 5, 0), 0, seconds(60)));
    assertFalse(isolation.isBrokenAndCutOff(new Work.Totals(10, 4, 0), 0, seconds(60)));
    assertTrue(isolation.isBrokenAndCutOff(new Work.Totals(100, 46, 0), 0.2, seconds(60)));
    assertFalse(isolation.isBrokenAndCutOff(new Work.Totals(100, 44, 0), 0.2, seconds(60)));
  }

  @Test
  void workIsStuckAfterTenSeconds() {
    var work = new Work();
    var unit = new Work.Unit();
    work.start(unit);
    assertEquals(0, work.totals(unit.startedAt + seconds(9)).stuck());
    assertEquals(1, work.totals(unit.startedAt + seconds(10)).stuck());
  }

  private void assertIgnored() {
    routes = new Routes();
    file("own").load(routes, now);
    assertTrue(routes.isEmpty());
    assertEquals(0, cache.toFile().list().length);
  }

  /** The steady clock of another process has another origin. */
  private void recycle() {
    file("own").save(routes, now);
    routes = new Routes();
    now -= MINUTES.toNanos(1000);
    file("own").load(routes, now);
  }

  private RouteFile file(String id) {
    var builder = Guardian.builder().servers("http://127.0.0.1").project("p").token("t");
    return new RouteFile(new Settings(builder.cacheDir(cache), name -> null), id);
  }

  private File onlyFile() {
    File[] files = cache.toFile().listFiles();
    assertEquals(1, files.length);
    return files[0];
  }

  private void jobs(String name, int status, int count) {
    for (int left = count; left > 0; left--) {
      routes.count(new Call(routes, Call.Origin.JOB, "", name), status, now);
    }
  }

  private void jobWithVariants(String variant, String... flags) {
    countWithVariants(new Call(routes, Call.Origin.JOB, "", "mail"), 200, variant, flags);
  }

  private void countWithVariants(Call call, int status, String variant, String... flags) {
    Call.Scope outer = call.enter();
    for (String flag : flags) {
      Call.noteVariant(routes, flag, variant);
    }
    Call.exit(outer);
    routes.count(call, status, now);
  }

  private void request(String method, String path, String pattern, int status) {
    var call = new Call(routes, Call.Origin.HTTP, method, path);
    call.pattern = pattern;
    routes.count(call, status, now);
  }

  private List<String> counts() {
    return RouteLines.counts(routes, now);
  }

  private List<String> items() {
    return RouteLines.items(routes, now);
  }

  private List<String> totals() {
    return RouteLines.totals(routes, now);
  }

  private JsonNode firstItem() {
    return routes.describe(now).at("/items/0");
  }

  private static long seconds(int count) {
    return SECONDS.toNanos(count);
  }
}
