import guardian.config.Guardian;
import guardian.config.GuardianFilter;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.apache.catalina.LifecycleException;
import org.apache.catalina.core.StandardServer;
import org.apache.catalina.startup.ExpandWar;
import org.apache.catalina.startup.Tomcat;
import org.apache.tomcat.util.modeler.Registry;

/** The application behind the driver's operation {@code serve}. */
final class DriverServlet extends HttpServlet {
  private static final long serialVersionUID = 1;

  private final transient Supplier<CountDownLatch> release;
  private final transient Supplier<DriverFlags> flags;
  private final transient Guardian guardian;

  private DriverServlet(
      Supplier<CountDownLatch> release, Supplier<DriverFlags> flags, Guardian guardian) {
    this.release = release;
    this.flags = flags;
    this.guardian = guardian;
  }

  /** Starts a Tomcat that keeps no process alive, and returns its port. */
  static synchronized int serve(
      GuardianFilter filter,
      Supplier<CountDownLatch> release,
      Supplier<DriverFlags> flags,
      Guardian guardian)
      throws IOException, LifecycleException {
    Path folder = Files.createTempDirectory("driver");
    Runtime.getRuntime().addShutdownHook(new Thread(() -> ExpandWar.delete(folder.toFile())));
    Registry.disableRegistry();

    var tomcat = new Tomcat();
    tomcat.setBaseDir(folder.toString());
    tomcat.setPort(0);
    tomcat.getConnector().setProperty("address", "127.0.0.1");
    ((StandardServer) tomcat.getServer()).setUtilityThreadsAsDaemon(true);
    tomcat
        .addContext("", null)
        .addServletContainerInitializer(
            (classes, context) -> {
              context
                  .addServlet("driver", new DriverServlet(release, flags, guardian))
                  .addMapping("/");
              context.addFilter("guardian", filter).addMappingForUrlPatterns(null, false, "/*");
            },
            null);
    tomcat.start();
    return tomcat.getConnector().getLocalPort();
  }

  @Override
  protected void doGet(HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    String path = request.getRequestURI();
    switch (path) {
      case "/throw" -> throw new IllegalStateException("thrown");
      case "/cut" -> {
        response.getOutputStream().write('a');
        response.flushBuffer();
        throw new IOException("cut off");
      }
      case "/hang" -> {
        try {
          release.get().await();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        }
      }
      default -> response.setStatus(status(path, request));
    }
  }

  private int status(String path, HttpServletRequest request) {
    if (path.startsWith("/flag/")) {
      String key = path.substring("/flag/".length());
      String user = request.getParameter("user");
      boolean isOn =
          request.getParameter("direct") == null
              ? flags.get().isOn(key, user)
              : guardian.flags().isOn(key, Collections.singletonMap("targetingKey", user));
      return isOn ? 500 : 200;
    }
    return path.matches("/status/\\d{3}")
        ? Integer.parseInt(path.substring("/status/".length()))
        : 404;
  }
}
