package drill;

import guardian.config.Live;
import guardian.config.spring.LiveProperties;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** The drill's service on Spring Boot. */
@SpringBootApplication(proxyBeanMethods = false)
@RestController
public class Checkout {
  @ConfigurationProperties
  record Limits(String label, String action) {}

  private final Live<Limits> limits;

  Checkout(LiveProperties properties) {
    limits = properties.bind(Limits.class);
  }

  public static void main(String[] args) {
    SpringApplication.run(Checkout.class, args);
  }

  @GetMapping("/")
  String checkout() throws InterruptedException {
    Limits current = limits.get();
    switch (current.action()) {
      case "fail" -> throw new IllegalStateException("there are no shards");
      case "hang" -> Thread.sleep(Long.MAX_VALUE);
      case "crash" -> Runtime.getRuntime().halt(3); // as -XX:+ExitOnOutOfMemoryError does
      default -> {}
    }
    return current.label();
  }

  /** Answers the callers of a small fleet, and fails one in a hundred with any config. */
  @GetMapping({"/products", "/products/{number}"})
  ResponseEntity<String> page() {
    int status = Math.random() < 0.01 ? 503 : 200;
    return ResponseEntity.status(status).header("Label", limits.get().label()).body("shop");
  }

  @PostMapping("/checkout")
  ResponseEntity<String> order() {
    if (limits.get().action().equals("break-checkout")) {
      throw new IllegalStateException("there is no such column");
    }
    return page();
  }

  @GetMapping({"/healthz", "/readyz"})
  String health() {
    return "ok";
  }
}
