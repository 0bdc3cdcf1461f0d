package guardian.config.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import guardian.config.FakeGuardian;
import guardian.config.GuardianException;
import guardian.config.Live;
import jakarta.validation.Constraint;
import jakarta.validation.ConstraintValidator;
import jakarta.validation.ConstraintValidatorContext;
import jakarta.validation.Payload;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

class LivePropertiesTest {
  @ConfigurationProperties(prefix = "shop", ignoreUnknownFields = false)
  record Shop(int max, String text, Map<String, Integer> routes) {}

  @ConfigurationProperties("mail")
  static class Mail {
    @Known String host = "a";

    public void setHost(String host) {
      this.host = host;
    }
  }

  @Retention(RetentionPolicy.RUNTIME)
  @Constraint(validatedBy = KnownValidator.class)
  @interface Known {
    String message() default "is unknown";

    Class<?>[] groups() default {};

    Class<? extends Payload>[] payload() default {};
  }

  record Hosts(Set<String> names) {}

  record KnownValidator(Hosts hosts) implements ConstraintValidator<Known, String> {
    @Override
    public boolean isValid(String host, ConstraintValidatorContext context) {
      return hosts.names().contains(host);
    }
  }

  @ImportAutoConfiguration(GuardianAutoConfiguration.class)
  static class Application {
    @Bean
    Hosts hosts() {
      return new Hosts(Set.of("a", "b"));
    }
  }

  private final FakeGuardian fake =
      FakeGuardian.of(
          Map.of(
              "web",
              "{\"shop\": {\"max\": 1, \"routes\": {\"/a\": 1}}}",
              "base",
              "{\"shop.max\": 9, \"shop.text\": \"up to ${shop.max}\"}"));
  private ConfigurableApplicationContext context;
  private Environment environment;

  @BeforeEach
  void start() {
    var application = new SpringApplication(Application.class);
    application.addInitializers(
        created -> created.getBeanFactory().registerSingleton("fake", fake));
    context =
        application.run(
            "--spring.config.import=guardian:base,guardian:web",
            "--guardian.enabled=false",
            "--spring.main.banner-mode=off",
            "--logging.group.money=till,bank",
            "--logging.level.root=off");
    environment = context.getEnvironment();
  }

  @AfterEach
  void stop() {
    context.close();
  }

  @Test
  void aChangeBindsANewObjectWithoutDeletedKeys() {
    Live<Shop> shop = bind(Shop.class);
    assertEquals(new Shop(1, "up to 1", Map.of("/a", 1)), shop.get());
    fake.set("web", "{\"shop\": {\"routes\": {\"/b\": 2}}}");
    assertEquals(new Shop(9, "up to 9", Map.of("/b", 2)), shop.get());
    assertEquals("2", environment.getProperty("shop.routes[/b]"));
  }

  @Test
  void aLossyNumberReachesNeitherTheObjectNorTheEnvironment() {
    Live<Shop> shop = bind(Shop.class);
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

  @Test
  void aMisspeltNameIsRejected() {
    bind(Shop.class);
    assertRejected("{'shop.mxa': 1}", "shop.mxa");
  }

  @Test
  void aValidatorGetsItsBeans() {
    bind(Mail.class);
    assertRejected("{'mail.host': 'c'}", "mail.host is unknown");
  }

  @Test
  void unrelatedPropertiesCallNoCallback() {
    var hosts = new ArrayList<String>();
    bind(Mail.class).onChange(mail -> hosts.add(mail.host));
    set("{'other': 1}");
    set("{'mail.host': 'b'}");
    set("{'mail.host': 'b', 'other': 2}");
    assertEquals(List.of("b"), hosts);
  }

  @Test
  void loggingLevelsChangeAndReturn() {
    Logger till = (Logger) LoggerFactory.getLogger("till");
    Logger bank = (Logger) LoggerFactory.getLogger("bank");
    bank.setLevel(Level.ERROR);

    set("{'logging.level.money': 'debug'}");
    assertEquals(Level.DEBUG, till.getLevel());
    assertEquals(Level.DEBUG, bank.getLevel());

    set("{}");
    assertNull(till.getLevel());
    assertEquals(Level.ERROR, bank.getLevel());
  }

  private <T> Live<T> bind(Class<T> type) {
    return context.getBean(LiveProperties.class).bind(type);
  }

  private void set(String document) {
    fake.set("web", document.replace('\'', '"'));
  }

  private void assertRejected(String document, String words) {
    var refusal = assertThrows(GuardianException.class, () -> set(document));
    assertTrue(refusal.getMessage().contains(words), refusal.getMessage());
  }

  private String flat(String document) {
    fake.set("any", document.replace('\'', '"'));
    return fake.bind("any", GuardianPropertySource::flatten).get().toString();
  }
}
