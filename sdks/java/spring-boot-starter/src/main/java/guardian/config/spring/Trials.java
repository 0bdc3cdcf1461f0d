package guardian.config.spring;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Tries documents with the trials that pass on a baseline, which is known to work. Other trials do
 * not reproduce the start, as for a bean that needs other beans, and would reject good changes.
 */
final class Trials {
  private final ConfigurableEnvironment environment;
  private final ImportedConfigs configs;
  private final JsonNode baseline;
  private final List<Trial> all;
  private List<Trial> reliable;

  Trials(
      ConfigurableEnvironment environment,
      ImportedConfigs configs,
      JsonNode baseline,
      List<Trial> all) {
    this.environment = environment;
    this.configs = configs;
    this.baseline = baseline;
    this.all = all;
  }

  /** Throws if a start with these documents would fail. */
  void check(JsonNode documents) {
    if (documents.equals(baseline)) {
      return;
    }
    if (reliable == null) {
      var known = new TrialEnvironment(environment, configs, baseline);
      reliable = all.stream().filter(trial -> passes(trial, known)).toList();
      run(baseline); // Properties that a change removes are read only here.
    }
    run(documents);
  }

  private void run(JsonNode documents) {
    var changed = new TrialEnvironment(environment, configs, documents);
    try {
      reliable.forEach(trial -> trial.run(changed));
    } catch (BindException e) {
      throw TrialEnvironment.refusal(e);
    }
    changed.recordReads(PropertyUsage::readByTrial);
  }

  private static boolean passes(Trial trial, TrialEnvironment known) {
    try {
      trial.run(known);
      return true;
    } catch (RuntimeException | LinkageError e) {
      return false;
    }
  }
}
