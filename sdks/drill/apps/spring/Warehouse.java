package drill;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Connects when its bean is created, as a pool does, and tells callers whom it has reached. */
@RestController
@ConditionalOnProperty("warehouse.host")
class Warehouse {
  private final String name;

  Warehouse(@Value("${warehouse.host}") String host, @Value("${warehouse.port}") int port)
      throws IOException {
    try (var socket = new Socket(host, port)) {
      name = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @GetMapping("/warehouse")
  String name() {
    return name;
  }
}
