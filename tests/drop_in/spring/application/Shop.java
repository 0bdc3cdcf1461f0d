// A Spring Boot application. It prints the values that it binds, and refreshes as POST /actuator/refresh would.
package shop;

import java.util.List;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.annotation.Bean;

@SpringBootApplication
public class Shop {
    @Bean
    @RefreshScope
    List<String> greeting(@Value("${shop.greeting:none}") String text, @Value("${shop.debug:}") String debug) {
        return List.of(text + debug);
    }

    public static void main(String[] arguments) throws InterruptedException {
        var context = SpringApplication.run(Shop.class, arguments);
        while (true) {
            System.out.println("value " + context.getBean("greeting", List.class).get(0));
            Thread.sleep(500);
            try {
                context.getBean(ContextRefresher.class).refresh();
            } catch (RuntimeException failure) {
                System.out.println("failure " + failure);
            }
        }
    }
}
