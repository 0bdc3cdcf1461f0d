package guardian.config.spring;

import java.util.Optional;
import org.springframework.boot.ConfigurableBootstrapContext;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringApplicationRunListener;
import org.springframework.boot.env.EnvironmentPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;

/** The hooks that must work before there is an application context. */
final class StartHooks {
  private StartHooks() {}

  private static Optional<Imports> imports(ConfigurableBootstrapContext bootstrap) {
    return Optional.ofNullable(bootstrap.getOrElse(Imports.class, null));
  }

  /** Runs after the imports, and before Spring Boot applies the logging levels. */
  static final class BeforeLogging implements EnvironmentPostProcessor {
    private final ConfigurableBootstrapContext bootstrap;

    BeforeLogging(ConfigurableBootstrapContext bootstrap) {
      this.bootstrap = bootstrap;
    }

    @Override
    public void postProcessEnvironment(
        ConfigurableEnvironment environment, SpringApplication application) {
      imports(bootstrap).ifPresent(imports -> imports.beforeLogging(environment));
    }
  }

  /** Sees a failure in any phase of the start, and that of a runner. */
  static final class OnFailure implements SpringApplicationRunListener {
    private ConfigurableBootstrapContext bootstrap;

    @Override
    public void starting(ConfigurableBootstrapContext context) {
      bootstrap = context;
    }

    @Override
    public void failed(ConfigurableApplicationContext context, Throwable failure) {
      imports(bootstrap).ifPresent(imports -> imports.fail(failure));
    }
  }
}
