// Prints what Spring Boot binds, as one line of JSON for each line of a file. A line has the settings of an application,
// as NAME=VALUE with tabs between them.

import java.nio.file.*;
import java.util.*;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.*;

public class Cases {
    public static void main(String[] arguments) throws Exception {
        for (String line : Files.readAllLines(Path.of(arguments[0]))) {
            Map<String, Object> settings = new HashMap<>();
            for (String setting : line.split("\t")) {
                settings.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
            }
            Object result;
            try {
                result = bind(settings);
            } catch (RuntimeException failure) {
                System.err.println(failure + ": " + failure.getCause());
                result = failure.getClass().getSimpleName();
            }
            System.out.println("bound " + Oracle.json(result));
        }
    }

    static Object bind(Map<String, Object> settings) {
        ConfigurableEnvironment environment = new AbstractEnvironment() {};
        MutablePropertySources sources = environment.getPropertySources();
        sources.addFirst(new MapPropertySource("settings", settings));
        ConfigDataEnvironmentPostProcessor.applyTo(environment);
        sources.remove("settings");
        // This source has only the version of the repository.
        sources.remove("configClient");
        return Oracle.bind(ConfigurationPropertySources.from(sources));
    }
}
