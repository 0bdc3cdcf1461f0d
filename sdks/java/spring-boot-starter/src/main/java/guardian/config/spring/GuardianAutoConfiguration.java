package guardian.config.spring;

import guardian.config.FakeGuardian;
import guardian.config.Guardian;
import guardian.config.GuardianFilter;
import guardian.config.Status;
import java.util.Map;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;

/** Adds {@link LiveProperties}, and for a client also the servlet filter and a health indicator. */
@AutoConfiguration
public final class GuardianAutoConfiguration {
  GuardianAutoConfiguration() {}

  /** Spring creates post-processors when all definitions are known, but before ordinary beans. */
  @Bean
  static BeanPostProcessor guardianRecovery(ObjectProvider<ApplicationLifecycle> lifecycle) {
    lifecycle.ifAvailable(ApplicationLifecycle::beforeBeans);
    return new BeanPostProcessor() {};
  }

  @Bean
  LiveProperties guardianLiveProperties(
      ObjectProvider<Guardian> guardian, ConfigurableEnvironment environment) {
    return new LiveProperties(
        guardian.getIfAvailable(() -> FakeGuardian.of(Map.of())), environment);
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
  static class FilterConfiguration {
    @Bean
    @ConditionalOnBean(Guardian.class)
    @ConditionalOnMissingBean(
        value = GuardianFilter.class,
        parameterizedContainer = FilterRegistrationBean.class)
    FilterRegistrationBean<GuardianFilter> guardianFilter(Guardian guardian) {
      var registration = new FilterRegistrationBean<>(new GuardianFilter(guardian));
      registration.setOrder(Ordered.HIGHEST_PRECEDENCE + 1);
      return registration;
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  @ConditionalOnProperty(name = "management.health.guardian.enabled", matchIfMissing = true)
  static class HealthConfiguration {
    /** Always up: the application has valid values, and a restart could only lose them. */
    @Bean
    @ConditionalOnBean(Guardian.class)
    @ConditionalOnMissingBean(name = "guardianHealthIndicator")
    HealthIndicator guardianHealthIndicator(Guardian guardian) {
      return () -> {
        Status status = guardian.status();
        Health.Builder health = Health.up();
        status.connectionError().ifPresent(error -> health.withDetail("connectionError", error));
        return health
            .withDetail("revision", status.revision())
            .withDetail("fromCache", status.fromCache())
            .withDetail("rejectedKeys", status.rejectedKeys())
            .withDetail("rejectedCandidates", status.rejectedCandidates())
            .build();
      };
    }
  }
}
