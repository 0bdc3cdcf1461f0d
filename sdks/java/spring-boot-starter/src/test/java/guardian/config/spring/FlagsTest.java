package guardian.config.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.openfeature.sdk.OpenFeatureAPI;
import guardian.config.FakeGuardian;
import guardian.config.Flags;
import guardian.config.Guardian;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;

/** Runs an application whose code has a flag on by default. */
@Timeout(300)
class FlagsTest {
  private static final String FLAG =
      "{'state':'ENABLED','variants':{'on':true,'off':false},'defaultVariant':'on','targeting':%s}";
  private static final String KILLED = FLAG.formatted("{'if':['killed','off',null]}");
  private static final String IMPORT = "--spring.config.import=guardian:web";
  private static final String PROVIDER = "--guardian.openfeature=true";

  record Cart(boolean wasOnAtStart) {}

  @ImportAutoConfiguration(GuardianAutoConfiguration.class)
  static class Application {
    @Value("${pool:1}")
    int pool;

    @Bean
    Cart cart() {
      return new Cart(isOn());
    }
  }

  @TempDir Path cache;

  @AfterEach
  void forgetProvider() {
    OpenFeatureAPI.getInstance().shutdown();
  }

  @Test
  void aFlagStaysKilledThroughARestartDuringAnOutage() throws Exception {
    Guardian.Builder builder = Guardian.builder().project("p").token("t").cacheDir(cache);
    String[] arguments = {IMPORT, PROVIDER, "--guardian.prefixes=flags."};
    try (var node = new ScriptedNode()) {
      node.set("{'pool':2}");
      node.setFlag("flags.cart", FLAG.formatted("{}"));
      builder.servers(node.url()).timeout(Duration.ofMinutes(1));
      try (var context = run(builder, arguments)) {
        assertTrue(context.getBean(Cart.class).wasOnAtStart());

        node.set("{'pool':'many'}");
        node.setFlag("flags.cart", KILLED);
        node.await(report -> report.path("rejected").has(0));
        assertFalse(isOn(), "the kill must pass the refused config");
      }
      assertFalse(isOn(), "the kill must outlast the context");

      forgetProvider();
      assertTrue(isOn());
      node.goAway();
      try (var context = run(builder.timeout(Duration.ofMillis(300)), arguments)) {
        assertTrue(context.getBean(Guardian.class).status().fromCache());
        assertFalse(context.getBean(Cart.class).wasOnAtStart());
      }
    }
  }

  @Test
  void onlyThePropertySetsTheProvider() {
    for (boolean isAsked : new boolean[] {false, true}) {
      String last = isAsked ? PROVIDER : "--pool=1";
      try (var context = run(Guardian.builder(), IMPORT, "--guardian.enabled=false", last)) {
        context.getBean(FakeGuardian.class).set("flags.cart", KILLED.replace('\'', '"'));
        assertEquals(!isAsked, isOn());
      }
    }
  }

  @Test
  void theDirectCallIsABeanThatExistsOnlyOnDemand() throws Exception {
    try (var node = new ScriptedNode()) {
      node.set("{'pool':2}");
      node.setFlag("flags.cart", FLAG.formatted("{}"));
      var builder = Guardian.builder().project("p").token("t").cacheDir(cache).servers(node.url());
      builder.timeout(Duration.ofMinutes(1));
      try (var context = run(builder, IMPORT, "--guardian.prefixes=flags.")) {
        assertFalse(context.getBeanFactory().containsSingleton("guardianFlags"));
        assertTrue(context.getBean(Flags.class).isOn("flags.cart"));
      }
    }
  }

  @Test
  void theBeanOfATestHasTheFlagsOfItsFake() {
    try (var context = run(Guardian.builder(), IMPORT, "--guardian.enabled=false")) {
      context.getBean(FakeGuardian.class).set("flags.cart", KILLED.replace('\'', '"'));
      assertFalse(context.getBean(Flags.class).value("flags.cart", null, true));
    }
  }

  @Test
  void thePropertyNeedsAClient() {
    var failure = assertThrows(RuntimeException.class, () -> run(Guardian.builder(), PROVIDER));
    String message = NestedExceptionUtils.getMostSpecificCause(failure).getMessage();
    assertTrue(message.contains("spring.config.import"), message);
  }

  private static boolean isOn() {
    return OpenFeatureAPI.getInstance().getClient().getBooleanValue("flags.cart", true);
  }

  private static ConfigurableApplicationContext run(Guardian.Builder builder, String... arguments) {
    var application = new SpringApplication(Application.class);
    application.addBootstrapRegistryInitializer(
        registry -> registry.register(Guardian.Builder.class, context -> builder));
    application.setDefaultProperties(
        Map.of("spring.main.banner-mode", "off", "logging.level.root", "off"));
    return application.run(arguments);
  }
}
