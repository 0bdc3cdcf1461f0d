package guardian.config.spring;

import java.util.function.BooleanSupplier;
import org.springframework.boot.actuate.health.DefaultHealthContributorRegistry;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;

/** A registry of health indicators for Spring Boot 3. */
final class TestIndicators extends DefaultHealthContributorRegistry {
  void add(String name, BooleanSupplier isUp) {
    HealthIndicator indicator = () -> Health.status(isUp.getAsBoolean() ? "UP" : "DOWN").build();
    registerContributor(name, indicator);
  }
}
