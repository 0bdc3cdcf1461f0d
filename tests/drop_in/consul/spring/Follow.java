package follow;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.endpoint.event.RefreshEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;

/** Prints the property `greeting` five times a second, and a line for each refresh that Spring Cloud Consul asks for. */
@SpringBootApplication(proxyBeanMethods = false)
public class Follow {
    public static void main(String[] arguments) throws InterruptedException {
        Environment environment = SpringApplication.run(Follow.class, arguments).getEnvironment();
        System.out.println("shared " + environment.getProperty("db.pool"));
        while (true) {
            System.out.println("value " + environment.getProperty("greeting"));
            Thread.sleep(200);
        }
    }

    @EventListener
    void refreshed(RefreshEvent event) {
        System.out.println("refresh " + event.getEventDesc());
    }
}
