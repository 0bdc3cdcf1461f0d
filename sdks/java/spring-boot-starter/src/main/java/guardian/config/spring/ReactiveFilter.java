package guardian.config.spring;

import guardian.config.CountedRequest;
import guardian.config.Guardian;
import org.springframework.core.Ordered;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.HttpHandler;
import org.springframework.http.server.reactive.HttpHandlerDecoratorFactory;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Mono;

/**
 * Counts the requests of Spring WebFlux. Exceptions get their statuses only outside the filters, so
 * it counts around the whole handler. Only a filter sees the exchange, which has the pattern.
 */
final class ReactiveFilter implements WebFilter, HttpHandlerDecoratorFactory, Ordered {
  private static final String PATTERN =
      "org.springframework.web.reactive.HandlerMapping.bestMatchingPattern";

  private final Guardian guardian;

  ReactiveFilter(Guardian guardian) {
    this.guardian = guardian;
    CountedRequest.enable(guardian);
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE + 1;
  }

  @Override
  public HttpHandler apply(HttpHandler handler) {
    return (request, response) -> Mono.defer(() -> new Handling(request, response).around(handler));
  }

  @Override
  public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
    return Mono.deferContextual(context -> {
      Handling handling = context.getOrDefault(this, null);
      if (handling != null) {
        handling.exchange = exchange;
      }
      return chain.filter(exchange);
    });
  }

  /** One request, from its arrival to the end of its response. */
  private final class Handling {
    private final ServerHttpRequest request;
    private final ServerHttpResponse response;
    private final CountedRequest counted;

    /** It stays null if the request is refused before the filters. */
    private volatile ServerWebExchange exchange;

    Handling(ServerHttpRequest request, ServerHttpResponse response) {
      this.request = request;
      this.response = response;
      counted =
          CountedRequest.begin(
              guardian,
              request.getMethod().name(),
              request.getPath().value(),
              request.getHeaders().getFirst(HttpHeaders.USER_AGENT),
              request.getHeaders().getFirst(HttpHeaders.CONTENT_TYPE));
    }

    Mono<Void> around(HttpHandler handler) {
      response.beforeCommit(() -> Mono.fromRunnable(() -> counted.respond(status(), grpcStatus())));
      Mono<Void> handled =
          Mono.defer(() -> handler.handle(request, response))
              .doOnSuccess(nothing -> matched().complete(status(), grpcStatus()))
              .doOnError(failure -> matched().fail())
              .doOnCancel(() -> matched().leave())
              .contextWrite(context -> context.put(ReactiveFilter.this, this));

      // A handler runs within the subscription, unless something before it has had to wait.
      return new Mono<>() {
        @Override
        public void subscribe(CoreSubscriber<? super Void> subscriber) {
          counted.run(() -> handled.subscribe(subscriber));
        }
      };
    }

    private CountedRequest matched() {
      if (exchange != null) {
        counted.match(exchange.getAttributes().get(PATTERN));
      }
      return counted;
    }

    /** Reactor Netty sends the 101 of a WebSocket by itself, and Spring's response keeps 200. */
    private int status() {
      HttpStatusCode code = response.getStatusCode();
      int status = code == null ? 200 : code.value();
      String upgrade = request.getHeaders().getFirst(HttpHeaders.UPGRADE);
      return status == 200 && "websocket".equalsIgnoreCase(upgrade) ? 101 : status;
    }

    private String grpcStatus() {
      return response.getHeaders().getFirst("grpc-status");
    }
  }
}
