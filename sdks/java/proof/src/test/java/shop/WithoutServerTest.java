package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import guardian.config.FakeGuardian;
import guardian.config.Live;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;

/** The test of the starter's README. */
@SpringBootTest(
    classes = ProofTest.Application.class,
    properties = {"spring.config.import=guardian:checkout", "guardian.enabled=false"})
@DirtiesContext // An open context would keep its logging settings for the other tests.
@Import(WithoutServerTest.Documents.class)
class WithoutServerTest {
  static class Documents {
    @Bean
    static FakeGuardian guardian() {
      return FakeGuardian.of(Map.of("checkout", "{\"limits.max-items\": 2}"));
    }
  }

  @Autowired FakeGuardian guardian;
  @Autowired Live<ProofTest.Limits> limits;

  @Value("${limits.max-items}")
  int atStart;

  @Test
  void aFakeFeedsBeansAndLiveValues() {
    assertEquals(2, atStart);
    guardian.set("checkout", "{\"limits.max-items\": 3}");
    assertEquals(3, limits.get().maxItems());
  }
}
