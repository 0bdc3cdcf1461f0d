package guardian.config.spring;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBinding;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.ResolvableType;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.converter.Converter;
import org.springframework.core.convert.converter.ConverterFactory;
import org.springframework.core.convert.converter.GenericConverter;
import org.springframework.format.Formatter;

/** Finds the conversions with which Spring Boot binds properties. Its own code is not public. */
final class Conversions {
  private Conversions() {}

  static List<ConversionService> of(ConfigurableListableBeanFactory beans) {
    String own = ConfigurableApplicationContext.CONVERSION_SERVICE_BEAN_NAME;
    if (beans.containsBean(own) && beans.isTypeMatch(own, ConversionService.class)) {
      return List.of(beans.getBean(own, ConversionService.class));
    }

    var service = new ApplicationConversionService();
    qualified(beans, GenericConverter.class).values().forEach(service::addConverter);
    qualified(beans, ConverterFactory.class).values().forEach(service::addConverterFactory);
    qualified(beans, Formatter.class).values().forEach(service::addFormatter);
    for (String name : qualified(beans, Converter.class).keySet()) {
      addConverter(service, beans, name);
    }
    return Stream.of(service, beans.getConversionService()).filter(Objects::nonNull).toList();
  }

  /** Only the definition of its bean has the types of a lambda. */
  @SuppressWarnings("unchecked") // The definition declares these types.
  private static void addConverter(
      ApplicationConversionService service, ConfigurableListableBeanFactory beans, String name) {
    var converter = (Converter<Object, Object>) beans.getBean(name);
    if (ResolvableType.forClass(Converter.class, converter.getClass()).resolveGeneric(0) == null) {
      ResolvableType type =
          beans.getMergedBeanDefinition(name).getResolvableType().as(Converter.class);
      service.addConverter(
          (Class<Object>) type.resolveGeneric(0),
          (Class<Object>) type.resolveGeneric(1),
          converter);
    } else {
      service.addConverter(converter);
    }
  }

  private static <T> Map<String, T> qualified(
      ConfigurableListableBeanFactory beans, Class<T> type) {
    return BeanFactoryAnnotationUtils.qualifiedBeansOfType(
        beans, type, ConfigurationPropertiesBinding.VALUE);
  }
}
