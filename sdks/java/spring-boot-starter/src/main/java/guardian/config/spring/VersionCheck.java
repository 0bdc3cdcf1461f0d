package guardian.config.spring;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.event.ApplicationStartingEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.util.ClassUtils;

/** Stops an application that has the starter for another version of Spring Boot. */
final class VersionCheck implements ApplicationListener<ApplicationStartingEvent> {
  @Override
  public void onApplicationEvent(ApplicationStartingEvent event) {
    boolean isBoot4 =
        ClassUtils.isPresent(
            "org.springframework.boot.bootstrap.BootstrapContext",
            SpringApplication.class.getClassLoader());
    int version = isBoot4 ? 4 : 3;
    if (version != Boot.VERSION) {
      throw new IllegalStateException(
          "this application runs Spring Boot %d: replace the dependency %s with %s"
              .formatted(version, artifact(Boot.VERSION), artifact(version)));
    }
  }

  private static String artifact(int version) {
    return version == 3 ? "guardian-spring-boot-starter" : "guardian-spring-boot4-starter";
  }
}
