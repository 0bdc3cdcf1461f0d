import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableMap;
import dev.openfeature.contrib.providers.ofrep.OfrepProvider;
import dev.openfeature.contrib.providers.ofrep.OfrepProviderOptions;
import dev.openfeature.sdk.Client;
import dev.openfeature.sdk.ErrorCode;
import dev.openfeature.sdk.FlagEvaluationDetails;
import dev.openfeature.sdk.ImmutableContext;
import dev.openfeature.sdk.OpenFeatureAPI;
import dev.openfeature.sdk.Value;
import java.util.Map;

/** Evaluates flags with the OFREP provider for Java. check_providers.py describes the output. */
public class Follow {
    public static void main(String[] arguments) throws Exception {
        var options = OfrepProviderOptions.builder()
                .baseUrl(System.getenv("OFREP_URL"))
                .headers(ImmutableMap.of("Authorization", ImmutableList.of("Bearer " + System.getenv("GUARDIAN_KEY"))))
                .build();
        OpenFeatureAPI api = OpenFeatureAPI.getInstance();
        api.setProviderAndWait(OfrepProvider.constructProvider(options));
        api.setEvaluationContext(new ImmutableContext("user-1", Map.of("plan", new Value("pro"))));
        Client flags = api.getClient();

        show(flags.getBooleanDetails("switch", false));
        show(flags.getIntegerDetails("count", 0));
        show(flags.getDoubleDetails("ratio", 0.0));
        show(flags.getObjectDetails("limits", new Value()));
        show(flags.getStringDetails("off", "code"));
        show(flags.getStringDetails("absent", "code"));
        while (true) {
            var found = flags.getStringDetails("checkout/banner", "code");
            System.out.println((found.getErrorCode() == ErrorCode.GENERAL ? "error " : "value ") + found.getValue());
            Thread.sleep(200);
        }
    }

    static void show(FlagEvaluationDetails<?> found) throws Exception {
        Object value = found.getValue() instanceof Value object ? object.asStructure().asObjectMap() : found.getValue();
        String error = found.getErrorCode() == null ? "" : found.getErrorCode().name();
        String json = new ObjectMapper().writeValueAsString(value);
        System.out.println(String.join(" ", "result", found.getFlagKey(), json, found.getReason(), error));
    }
}
