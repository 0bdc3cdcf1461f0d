package guardian.config.spring;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.actuate.health.CompositeHealthContributor;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthContributor;
import org.springframework.boot.actuate.health.HealthContributorRegistry;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.NamedContributors;

/** What is particular to Spring Boot 3. All other sources are compiled for both versions. */
final class Boot {
  static final int VERSION = 3;
  static final String HEALTH_INDICATOR = "org.springframework.boot.actuate.health.HealthIndicator";

  private Boot() {}

  /** A class of its own, so that the others load without Actuator. */
  static final class Indicators {
    private Indicators() {}

    /** Returns a function for the status of each indicator, by its path. */
    static Map<String, Supplier<String>> of(BeanFactory beans) {
      var found = new TreeMap<String, Supplier<String>>();
      beans
          .getBeanProvider(HealthContributorRegistry.class)
          .ifUnique(registry -> collect("", registry, found));
      return found;
    }

    private static void collect(
        String path,
        NamedContributors<HealthContributor> group,
        Map<String, Supplier<String>> into) {
      for (var member : group) {
        String name = path + member.getName();
        if (member.getContributor() instanceof CompositeHealthContributor composite) {
          collect(name + "/", composite, into);
        } else if (member.getContributor() instanceof HealthIndicator indicator) {
          into.put(name, () -> indicator.health().getStatus().getCode());
        }
      }
    }
  }

  static class UpIndicator implements HealthIndicator {
    private final Supplier<Map<String, Object>> details;

    UpIndicator(Supplier<Map<String, Object>> details) {
      this.details = details;
    }

    @Override
    public Health health() {
      return Health.up().withDetails(details.get()).build();
    }
  }
}
