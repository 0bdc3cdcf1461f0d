package guardian.config.spring;

import guardian.config.FakeGuardian;
import guardian.config.Flags;
import guardian.config.Guardian;
import guardian.config.GuardianFilter;
import guardian.config.Status;
import jakarta.servlet.DispatcherType;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/**
 * Adds {@link LiveProperties}, and for a client also its {@link Flags}, a filter, a health
 * indicator and a count of logged errors.
 */
@AutoConfiguration
public final class GuardianAutoConfiguration {
  GuardianAutoConfiguration() {}

  /** Spring creates post-processors when all definitions are known, but before ordinary beans. */
  @Bean
  static BeanPostProcessor guardianRecovery(
      ObjectProvider<ApplicationLifecycle> lifecycle,
      ObjectProvider<Guardian> guardian,
      ConfigurableApplicationContext context) {
    ApplicationLifecycle connected = lifecycle.getIfAvailable();
    if (connected != null) {
      connected.beforeBeans();
    } else if (!ImportedConfigs.keysIn(context.getEnvironment()).isEmpty()
        && guardian.getIfUnique() instanceof FakeGuardian fake) {
      ApplicationLifecycle.ofFake(fake, context).beforeBeans();
    }
    return new BeanPostProcessor() {};
  }

  /**
   * As a post-processor, it runs before any ordinary bean can evaluate a flag. The provider
   * outlasts the context, so that a flag stays killed during the shutdown.
   */
  @Bean
  @ConditionalOnProperty(name = "guardian.openfeature", havingValue = "true")
  static BeanPostProcessor guardianOpenFeature(ObjectProvider<Guardian> guardian) {
    Assert.state(
        ClassUtils.isPresent(
            "dev.openfeature.sdk.OpenFeatureAPI", GuardianAutoConfiguration.class.getClassLoader()),
        "guardian.openfeature needs the dependency dev.openfeature:sdk");
    Guardian client = guardian.getIfAvailable();
    Assert.state(
        client != null,
        "guardian.openfeature needs a client, but spring.config.import has no guardian:KEY,"
            + " or an optional import was skipped");
    OpenFeatureSetup.setProvider(client);
    return new BeanPostProcessor() {};
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  @ConditionalOnProperty(name = "guardian.enabled", havingValue = "false")
  @ConditionalOnMissingBean(Guardian.class)
  static FakeGuardian guardianFake() {
    return FakeGuardian.of(Map.of());
  }

  /** It is lazy, because a client that gives out flags caches and reports them differently. */
  @Bean
  @Lazy
  @ConditionalOnSingleCandidate(Guardian.class)
  @ConditionalOnMissingBean
  Flags guardianFlags(Guardian guardian) {
    return guardian.flags();
  }

  @Bean
  LiveProperties guardianLiveProperties(
      ObjectProvider<ApplicationLifecycle> lifecycle,
      ObjectProvider<Guardian> guardian,
      ConfigurableApplicationContext context) {
    ApplicationLifecycle imported = lifecycle.getIfAvailable();
    if (imported != null) {
      return new LiveProperties(imported.configs, context);
    }
    var none = new ImportedConfigs(guardian.getIfAvailable(() -> FakeGuardian.of(Map.of())));
    none.integration.finishStart(Map.of());
    return new LiveProperties(none, context);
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
      registration.setDispatcherTypes(DispatcherType.REQUEST, DispatcherType.FORWARD);
      return registration;
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
  static class ReactiveConfiguration {
    @Bean
    @ConditionalOnBean(Guardian.class)
    ReactiveFilter guardianReactiveFilter(Guardian guardian) {
      return new ReactiveFilter(guardian);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "ch.qos.logback.classic.LoggerContext")
  static class LogbackConfiguration {
    /** A bean of this type is created also if the application asks for lazy beans. */
    @Bean
    SmartInitializingSingleton guardianLoggedErrors(ObjectProvider<Guardian> guardian) {
      return () -> guardian.ifUnique(LogbackErrors::attach);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = Boot.HEALTH_INDICATOR)
  @ConditionalOnProperty(name = "management.health.guardian.enabled", matchIfMissing = true)
  static class HealthConfiguration {
    /** Always up: the application has valid values, and a restart could only lose them. */
    @Bean
    @ConditionalOnBean(Guardian.class)
    @ConditionalOnMissingBean(name = "guardianHealthIndicator")
    Boot.UpIndicator guardianHealthIndicator(Guardian guardian) {
      return new Boot.UpIndicator(() -> details(guardian.status()));
    }

    private static Map<String, Object> details(Status status) {
      var details = new LinkedHashMap<String, Object>();
      status.connectionError().ifPresent(error -> details.put("connectionError", error));
      status.cacheError().ifPresent(error -> details.put("cacheError", error));
      details.put("revision", status.revision());
      details.put("source", status.source().name().toLowerCase(Locale.ROOT));
      details.put("fromCache", status.fromCache());
      details.put("rejectedKeys", status.rejectedKeys());
      details.put("rejectedCandidates", status.rejectedCandidates());
      return details;
    }
  }
}
