// The job of ../README.md, with the Java client of openapi-generator.

import com.google.gson.ToNumberPolicy;
import java.io.File;
import java.io.IOException;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import okhttp3.Call;
import org.openapitools.client.*;
import org.openapitools.client.api.*;
import org.openapitools.client.model.*;

public class Job {
  static final String URL = System.getenv("GUARDIAN_URL");
  static final String PROJECT = System.getenv("GUARDIAN_PROJECT");

  static final ApiClient client = new ApiClient().setBasePath(URL);
  static final ProjectsApi projects = new ProjectsApi(client);
  static final ConfigsApi configs = new ConfigsApi(client);

  public static void main(String[] args) throws Exception {
    JSON.setGson(JSON.getGson().newBuilder().setObjectToNumberStrategy(ToNumberPolicy.LAZILY_PARSED_NUMBER).create());
    signIn();
    create();
    write();
    read();
    leaveUnset();
    request();
    transfer();
  }

  static void signIn() throws ApiException {
    AuthApi auth = new AuthApi(client);
    Login login = new Login().email(System.getenv("GUARDIAN_EMAIL")).password(System.getenv("GUARDIAN_PASSWORD"));
    client.setBearerToken(auth.login(login, null).getSignIn().getAccessToken());
    equal(auth.me().getUserCaller().getUser().getEmail(), login.getEmail());
  }

  static void create() throws ApiException {
    projects.createProject(new NewProject().name(PROJECT), null, null, null);
    NewSchema schema = new NewSchema().name("limits")
        .schema(Map.of("properties", Map.of("max", Map.of("type", "integer"))));
    new SchemasApi(client).createSchema(
        PROJECT, schema, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null);
  }

  static void write() throws ApiException, IOException {
    Binding limits = new Binding().name("limits");
    put("default", "limits", new ConfigPut().content(Map.of("min", 1, "max", 20)).schema(limits), null);
    put("default", "limits", new ConfigPut().content(Map.of("max", 30)), "\"1\"");

    Problem conflict = refusal("\"1\"", 40);
    equal(conflict.getCode(), "version_conflict");
    equal(conflict.getCurrentVersion(), 2L);
    equal(refusal("\"2\"", "many").getErrors().get(0).getPointer(), "/max");
  }

  static void read() throws ApiException {
    ApiResponse<Config> read = get(PROJECT, "default", "limits");
    equal(text(read.getData().getContent()), "{\"max\":30}");
    equal(read.getHeaders().get("etag"), List.of("\"2\""));
    equal(configs.listConfigHistory(PROJECT, "default", "limits", null, null, null, null, null).getItems().size(), 2);
    configs.rollbackConfig(PROJECT, "default", "limits", new Rollback().toVersion(1L), null, "\"2\"", null, null, null,
        null, null, null, null, null, null, null, null, null, null, null, null, null, null);

    // With the number strategy of `main`, a document keeps its digits when it is read and written back.
    put("default", "other", new ConfigPut().content(List.of(2, 9007199254740993L)), null);
    Object numbers = get(PROJECT, "default", "other").getData().getContent();
    equal(text(put("default", "other", new ConfigPut().content(numbers), "*").getContent()), "[2,9007199254740993]");

    List<String> keys = new ArrayList<>();
    String token = "";
    do {
      ConfigItemList page = configs.listConfigs(
          PROJECT, "default", null, null, null, null, null, null, null, 1, token, null, null, null, null, null, null);
      page.getItems().forEach(item -> keys.add(item.getKey()));
      token = page.getNextPageToken();
    } while (!token.isEmpty());
    equal(keys, List.of("limits", "other"));
  }

  static void leaveUnset() throws ApiException {
    NewEnvironment qa = new NewEnvironment().name("qa").base("default");
    projects.createEnvironment(
        PROJECT, qa, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null);
    projects.updateEnvironment(PROJECT, "qa", "*", new EnvironmentChange().description("live"), null, null, null,
        null, null, null, null, null, null, null, null, null, null, null, null, null);
    ConfigPut layer = new ConfigPut().content(Map.of("max", 2)).mode(LayerMode.MERGE);
    Map<?, ?> merged = (Map<?, ?>) put("qa", "limits", layer, null).getContent();
    equal(text(List.of(merged.get("min"), merged.get("max"))), "[1,2]");

    WebhooksApi webhooks = new WebhooksApi(client);
    NewWebhook hook = new NewWebhook().url(URL + "/healthz").events(List.of("alert.*")).environments(List.of("qa"));
    Long id = webhooks.createWebhook(PROJECT, hook, null, null, null).getId();
    WebhookResult paused = webhooks.updateWebhook(PROJECT, id, new WebhookChange().enabled(false), null, null, null);
    equal(paused.getEnvironments(), List.of("qa"));
  }

  static void request() throws ApiException {
    TransactionOperation operation = new TransactionOperation().op(TransactionOperationKind.PUT)
        .environment("default").key("limits").expectedVersion(new TransactionOperationExpectedVersion(3))
        .content(Map.of("max", 50));
    NewChangeRequest change = new NewChangeRequest().addOperationsItem(operation)
        .plan(new RolloutPlan().addStagesItem(new Stage().percent(10).bakeSeconds(60)));
    ChangeRequestResult submitted = new ChangesApi(client).submitChange(
        PROJECT, change, null, null, null, null, null, null, null);
    equal(submitted.getPlan().getStages().get(0).getPercent(), 10);

    // `putConfig` would decode the request as a config.
    Call proposal = configs.putConfigCall(PROJECT, "default", "other", new ConfigPut().content(false), null, true, null,
        null, null, null, null, true, null, null, null, OffsetDateTime.now().plusHours(1), null, null, null, null, null, null, null,
        null, null);
    equal(client.<ChangeRequest>execute(proposal, ChangeRequest.class).getData().getId(), 2L);
  }

  static void transfer() throws ApiException {
    TransferApi transfer = new TransferApi(client);
    File file = transfer.exportProject(PROJECT, null, null, null);
    file.deleteOnExit();

    String copy = projects.createProject(new NewProject().name(PROJECT + "-copy"), null, null, null).getName();
    transfer.importProject(
        copy, file, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null);
    equal(get(copy, "qa", "limits").getStatusCode(), 200);
  }

  /** Without `ifMatch`, it writes whatever the version is. */
  static ConfigResult put(String environment, String key, ConfigPut body, String ifMatch) throws ApiException {
    Boolean overwrite = ifMatch == null ? true : null;
    return configs.putConfig(PROJECT, environment, key, body, null, overwrite, ifMatch, null, null, null, null, null,
        null, null, null, null, null, null, null, null, null, null, null, null);
  }

  static ApiResponse<Config> get(String project, String environment, String key) throws ApiException {
    return configs.getConfigWithHttpInfo(
        project, environment, key, null, null, null, null, null, null, null, null, null, null, null, null, null);
  }

  static Problem refusal(String version, Object maximum) throws IOException {
    try {
      put("default", "limits", new ConfigPut().content(Map.of("max", maximum)), version);
    } catch (ApiException refused) {
      return Problem.fromJson(refused.getResponseBody());
    }
    throw new AssertionError("the write was accepted");
  }

  static String text(Object document) {
    return JSON.getGson().toJson(document);
  }

  static void equal(Object found, Object expected) {
    if (!expected.equals(found)) {
      throw new AssertionError("found " + found + ", expected " + expected);
    }
  }
}
