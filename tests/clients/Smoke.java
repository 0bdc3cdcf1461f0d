// A few calls with the generated Java client; see scripts/clients.

import com.fasterxml.jackson.databind.ObjectMapper;
import guardian.ApiClient;
import guardian.ApiException;
import guardian.ApiResponse;
import guardian.api.ConfigsApi;
import guardian.api.ProjectsApi;
import guardian.api.SchemasApi;
import guardian.model.Binding;
import guardian.model.Config;
import guardian.model.ConfigItem;
import guardian.model.ConfigItemList;
import guardian.model.ConfigPut;
import guardian.model.LayerMode;
import guardian.model.NewEnvironment;
import guardian.model.NewSchema;
import guardian.model.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

public class Smoke {
  static final String PROJECT = "demo", ENVIRONMENT = "default", KEY = "java.limits";

  public static void main(String[] args) throws Exception {
    ApiClient client = new ApiClient();
    client.updateBaseUri(System.getenv("GUARDIAN_URL"));
    String token = "Bearer " + System.getenv("GUARDIAN_TOKEN");
    client.setRequestInterceptor(request -> request.header("Authorization", token));
    ConfigsApi configs = new ConfigsApi(client);
    ObjectMapper json = client.getObjectMapper();

    NewSchema schema = new NewSchema().name("java")
        .schema(Map.of("type", "object", "properties", Map.of("max", Map.of("type", "integer"))));
    check(new SchemasApi(client).createSchema(PROJECT, schema, null, null, null).getVersion() == 1, "a schema");

    ConfigPut put = new ConfigPut().content(Map.of("max", 20)).schema(new Binding().name("java"));
    check(write(configs, KEY, put, null, null, "*").getStatusCode() == 201, "a new config");

    ApiResponse<Config> read = configs.getConfigWithHttpInfo(
        PROJECT, ENVIRONMENT, KEY, null, null, null, null, null, null, null, null);
    check(read.getData().getContent().equals(Map.of("max", 20)), "the document");
    check(read.getData().getSchema().getName().equals("java"), "the schema");
    check(read.getHeaders().get("etag").get(0).equals("\"1\""), "the ETag");

    try {
      write(configs, KEY, new ConfigPut().content(Map.of("max", "many")), null, "\"1\"", null);
      check(false, "a refused write");
    } catch (ApiException refused) {
      Problem problem = json.readValue(refused.getResponseBody(), Problem.class);
      check(problem.getCode().equals("validation_failed"), "the code of the problem");
      check(problem.getErrors().get(0).getPointer().equals("/max"), "the place of the problem");
    }

    write(configs, "java.other", new ConfigPut().content(true), true, null, null);
    List<String> found = new ArrayList<>();
    String next = "";
    do {
      ConfigItemList page = configs.listConfigs(PROJECT, ENVIRONMENT, null, List.of("java."), null, null, null,
          null, null, 1, next, null, null, null, null);
      page.getItems().stream().map(ConfigItem::getKey).forEach(found::add);
      next = page.getNextPageToken();
    } while (!next.isEmpty());
    check(found.equals(List.of("java.limits", "java.other")), "the pages");

    ProjectsApi projects = new ProjectsApi(client);
    projects.createEnvironment(PROJECT, new NewEnvironment().name("java-base"), null, null, null);
    projects.createEnvironment(PROJECT, new NewEnvironment().name("java").base("java-base"), null, null, null);
    ConfigPut base = new ConfigPut().content(Map.of("min", 1));
    ConfigPut layer = new ConfigPut().content(Map.of("max", 2)).mode(LayerMode.MERGE);
    configs.putConfig(PROJECT, "java-base", KEY, base, true, null, null, null, null, null);
    configs.putConfig(PROJECT, "java", KEY, layer, true, null, null, null, null, null);
    Config merged = configs.getConfig(PROJECT, "java", KEY, null, null, null, null, null, null, null, null);
    check(merged.getContent().equals(Map.of("min", 1, "max", 2)), "the merged document");
  }

  static ApiResponse<?> write(ConfigsApi configs, String key, ConfigPut body, Boolean overwrite, String ifMatch,
      String ifNoneMatch) throws ApiException {
    return configs.putConfigWithHttpInfo(
        PROJECT, ENVIRONMENT, key, body, overwrite, ifMatch, ifNoneMatch, null, null, null);
  }

  static void check(boolean holds, String what) {
    if (!holds) {
      throw new AssertionError(what);
    }
  }
}
