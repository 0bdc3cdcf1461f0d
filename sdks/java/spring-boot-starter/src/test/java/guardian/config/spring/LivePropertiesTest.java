package guardian.config.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import guardian.config.FakeGuardian;
import guardian.config.GuardianException;
import guardian.config.Integration;
import guardian.config.Live;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.StandardEnvironment;

class LivePropertiesTest {
  @ConfigurationProperties("shop")
  record Shop(int max, String text, Map<String, Integer> routes) {}

  private final FakeGuardian fake =
      FakeGuardian.of(
          Map.of(
              "web",
              "{\"shop\": {\"max\": 1, \"routes\": {\"/a\": 1}}}",
              "base",
              "{\"shop.max\": 9, \"shop.text\": \"up to ${shop.max}\"}"));
  private final StandardEnvironment environment = new StandardEnvironment();

  @Test
  void aChangeBindsANewObjectWithoutDeletedKeys() {
    Live<Shop> shop = bind();
    assertEquals(new Shop(1, "up to 1", Map.of("/a", 1)), shop.get());
    fake.set("web", "{\"shop\": {\"routes\": {\"/b\": 2}}}");
    assertEquals(new Shop(9, "up to 9", Map.of("/b", 2)), shop.get());
    assertEquals("2", environment.getProperty("shop.routes[/b]"));
  }

  @Test
  void aLossyNumberReachesNeitherTheObjectNorTheEnvironment() {
    Live<Shop> shop = bind();
    for (String max : List.of("1.5", "null", "3000000000")) {
      var refusal =
          assertThrows(
              GuardianException.class, () -> fake.set("web", "{\"shop.max\": " + max + "}"), max);
      assertTrue(refusal.getMessage().startsWith("web: shop.max: "), refusal.getMessage());
    }
    assertEquals(1, shop.get().max());
    assertEquals("1", environment.getProperty("shop.max"));
  }

  @Test
  void namesAreThoseOfTheDropInEndpoint() {
    assertEquals("{db.url=x, h[0]=a}", flat("{'db': {'url': 'x'}, 'h': ['a']}"));
    assertEquals("{m[/api]=1, m[a.b]=2}", flat("{'m': {'/api': 1, '[a.b]': 2}}"));
    assertEquals("{m[a-b]=1, m[AB]=2}", flat("{'m': {'a-b': 1, 'AB': 2}}"));
    assertEquals("{a=, b=, d=1.10}", flat("{'a': null, 'b': [], 'c': {}, 'd': 1.10}"));
    assertEquals("{document=true}", flat("true"));
  }

  private Live<Shop> bind() {
    var integration = new Integration(fake);
    environment.getPropertySources().addLast(new GuardianPropertySource(integration, "web"));
    environment.getPropertySources().addLast(new GuardianPropertySource(integration, "base"));
    ConfigurationPropertySources.attach(environment);
    return new LiveProperties(fake, environment).bind(Shop.class);
  }

  private String flat(String document) {
    fake.set("any", document.replace('\'', '"'));
    return fake.bind("any", GuardianPropertySource::flatten).get().toString();
  }
}
