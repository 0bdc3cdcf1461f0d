package guardian.config.spring;

import guardian.config.Guardian;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.springframework.boot.actuate.health.CompositeHealthContributor;
import org.springframework.boot.actuate.health.HealthContributor;
import org.springframework.boot.actuate.health.HealthContributorRegistry;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.NamedContributors;
import org.springframework.boot.actuate.health.Status;
import org.springframework.context.ApplicationContext;

/**
 * Fails if one of Actuator's indicators has gone down. It quotes no details, which may have
 * credentials.
 */
final class ActuatorCheck implements Guardian.HealthCheck {
  /** Guardian's own indicator would feed back, and readiness is also lost in a clean shutdown. */
  private static final Set<String> IGNORED = Set.of("guardian", "readinessState");

  private final HealthContributorRegistry registry;

  /** Only these count. An indicator that is always down would block all rollouts. */
  private final Set<String> onceUp = new HashSet<>();

  ActuatorCheck(ApplicationContext context) {
    registry = context.getBeanProvider(HealthContributorRegistry.class).getIfUnique();
  }

  @Override
  public void check() {
    var down = new ArrayList<String>();
    if (registry != null) {
      collect("", registry, down);
    }
    if (!down.isEmpty()) {
      throw new IllegalStateException("Actuator's health is down: " + String.join(", ", down));
    }
  }

  private void collect(String path, NamedContributors<HealthContributor> group, List<String> down) {
    for (var member : group) {
      String name = path + member.getName();
      if (IGNORED.contains(name)) {
        continue;
      }
      if (member.getContributor() instanceof CompositeHealthContributor composite) {
        collect(name + "/", composite, down);
      } else if (member.getContributor() instanceof HealthIndicator indicator) {
        if (isUp(indicator)) {
          onceUp.add(name);
        } else if (onceUp.contains(name)) {
          down.add(name);
        }
      }
    }
  }

  private static boolean isUp(HealthIndicator indicator) {
    try {
      Status status = indicator.health().getStatus();
      return !status.equals(Status.DOWN) && !status.equals(Status.OUT_OF_SERVICE);
    } catch (RuntimeException e) {
      return false;
    }
  }
}
