package shop;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import guardian.config.Guardian;
import guardian.config.GuardianFilter;
import guardian.config.Live;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.catalina.startup.ExpandWar;
import org.apache.catalina.startup.Tomcat;

/** A web service that answers with its current limits. */
public final class Checkout {
  record Limits(
      @JsonProperty("max_items") int maxItems,
      String currency,
      @JsonProperty("timeout_ms") int timeoutMs) {
    Limits {
      if (maxItems < 1) {
        throw new IllegalArgumentException("max_items must be at least 1");
      }
    }
  }

  public static void main(String[] arguments) throws Exception {
    // The client closes itself when the JVM shuts down, as at TERM.
    Guardian guardian = Guardian.builder().service("checkout-java").prefixes("checkout.").open();
    Live<Limits> limits = guardian.bind("checkout.limits", Limits.class);
    limits.onChange(next -> System.out.println("taking " + next));
    serve(new LimitsServlet(limits), new GuardianFilter(guardian));
  }

  private static void serve(HttpServlet servlet, Filter filter) throws Exception {
    Path folder = Files.createTempDirectory("checkout");
    Runtime.getRuntime().addShutdownHook(new Thread(() -> ExpandWar.delete(folder.toFile())));
    var tomcat = new Tomcat();
    tomcat.setBaseDir(folder.toString());
    tomcat.setPort(Integer.parseInt(System.getenv().getOrDefault("PORT", "8000")));
    tomcat.getConnector().setProperty("address", "127.0.0.1");
    tomcat
        .addContext("", null)
        .addServletContainerInitializer(
            (classes, context) -> {
              context.addServlet("limits", servlet).addMapping("/");
              var signals = context.addFilter("guardian", filter);
              signals.setAsyncSupported(true);
              signals.addMappingForUrlPatterns(null, false, "/*");
            },
            null);
    tomcat.start();
    tomcat.getServer().await();
  }

  private static final class LimitsServlet extends HttpServlet {
    private static final long serialVersionUID = 1;
    private static final ObjectMapper JSON = new ObjectMapper();

    private final transient Live<Limits> limits;

    LimitsServlet(Live<Limits> limits) {
      this.limits = limits;
    }

    @Override
    protected void doGet(HttpServletRequest request, HttpServletResponse response)
        throws IOException {
      response.setContentType("application/json");
      response.getOutputStream().write(JSON.writeValueAsBytes(limits.get()));
    }
  }
}
