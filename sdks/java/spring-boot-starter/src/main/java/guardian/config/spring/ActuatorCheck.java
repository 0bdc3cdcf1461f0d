package guardian.config.spring;

import guardian.config.Guardian;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.springframework.context.ApplicationContext;

/**
 * Fails if one of Actuator's indicators has gone down. It quotes no details, which may have
 * credentials.
 */
final class ActuatorCheck implements Guardian.HealthCheck {
  /** Guardian's own indicator would feed back, and readiness is also lost in a clean shutdown. */
  private static final Set<String> IGNORED = Set.of("guardian", "readinessState");

  private final ApplicationContext context;

  /** Only these count. An indicator that is always down would block all rollouts. */
  private final Set<String> onceUp = new HashSet<>();

  ActuatorCheck(ApplicationContext context) {
    this.context = context;
  }

  @Override
  public void check() {
    var down = new ArrayList<String>();
    Map<String, Supplier<String>> indicators = Boot.Indicators.of(context);
    indicators.keySet().removeAll(IGNORED);
    indicators.forEach((name, status) -> {
      if (isUp(status)) {
        onceUp.add(name);
      } else if (onceUp.contains(name)) {
        down.add(name);
      }
    });
    if (!down.isEmpty()) {
      throw new IllegalStateException("Actuator's health is down: " + String.join(", ", down));
    }
  }

  private static boolean isUp(Supplier<String> status) {
    try {
      return !Set.of("DOWN", "OUT_OF_SERVICE").contains(status.get());
    } catch (RuntimeException e) {
      return false;
    }
  }
}
