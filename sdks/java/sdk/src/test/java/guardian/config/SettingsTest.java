package guardian.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SettingsTest {
  @Test
  void aTokenFileWinsOverTheVariablesAndIsReadAgain(@TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("key"), "first\n");
    var builder = Guardian.builder().servers("http://127.0.0.1").project("p").tokenFile(file);
    var variables = Map.of("GUARDIAN_TOKEN", "other", "GUARDIAN_TRUST_RULE", "pods");
    Credential credential = new Settings(builder, variables::get).credential;
    assertEquals("first", credential.apiKey());

    Files.writeString(file, "second");
    credential.reload();
    assertEquals("second", credential.apiKey());
  }
}
