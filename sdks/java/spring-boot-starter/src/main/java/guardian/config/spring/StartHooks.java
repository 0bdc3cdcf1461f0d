package guardian.config.spring;

import java.util.Optional;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.event.ApplicationFailedEvent;
import org.springframework.boot.context.event.SpringApplicationEvent;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;

/**
 * The hooks that must work before there is an application context. No source names the type of the
 * bootstrap context, because its package depends on the version of Spring Boot.
 */
final class StartHooks {
  private StartHooks() {}

  /** Runs before the imports, and sees a failure in any later phase of the start or of a runner. */
  static final class AroundStart implements ApplicationListener<SpringApplicationEvent>, Ordered {
    private ApplicationEnvironmentPreparedEvent start;

    @Override
    public void onApplicationEvent(SpringApplicationEvent event) {
      if (event instanceof ApplicationEnvironmentPreparedEvent prepared) {
        start = prepared;
        Preview.register(prepared);
      } else if (event instanceof ApplicationFailedEvent failed
          && start != null
          && failed.getSource() == start.getSource()) {
        imports(start).ifPresent(imports -> imports.fail(failed.getException()));
      }
    }

    @Override
    public boolean supportsAsyncExecution() {
      return false;
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }
  }

  /** Runs after the imports, and before Spring Boot applies the logging levels. */
  static final class BeforeLogging
      implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {
    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
      imports(event).ifPresent(imports -> imports.beforeLogging(event.getEnvironment()));
    }

    @Override
    public int getOrder() {
      return LoggingApplicationListener.DEFAULT_ORDER - 1;
    }
  }

  private static Optional<Imports> imports(ApplicationEnvironmentPreparedEvent event) {
    return Optional.ofNullable(event.getBootstrapContext().getOrElse(Imports.class, null));
  }
}
