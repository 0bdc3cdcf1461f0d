package guardian.config.spring;

import java.util.function.BooleanSupplier;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.registry.DefaultHealthContributorRegistry;

/** A registry of health indicators for Spring Boot 4. */
final class TestIndicators extends DefaultHealthContributorRegistry {
  void add(String name, BooleanSupplier isUp) {
    HealthIndicator indicator = () -> Health.status(isUp.getAsBoolean() ? "UP" : "DOWN").build();
    registerContributor(name, indicator);
  }
}
