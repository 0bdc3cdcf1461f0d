package guardian.config;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs a server of grpc-java on the test's thread. A message tells the handler what to do. */
@Timeout(120)
class GuardianInterceptorTest {
  private static final int THROW = 100;
  private static final int WAIT = 101;
  private static final int EVALUATE = 102;

  private static final MethodDescriptor<Integer, Integer> ADD =
      method("shop.Cart/Add", MethodType.UNARY);
  private static final MethodDescriptor<Integer, Integer> FOLLOW =
      method("shop.Cart/Follow", MethodType.SERVER_STREAMING);
  private static final MethodDescriptor<Integer, Integer> CHECK =
      method("grpc.health.v1.Health/Check", MethodType.UNARY);

  private final FakeGuardian fake = FakeGuardian.of(Map.of("cart", RouteLines.FLAG));
  private final io.grpc.Deadline.Ticker clock =
      new io.grpc.Deadline.Ticker() {
        @Override
        public long nanoTime() {
          return now;
        }
      };
  private volatile long now;
  private Server server;
  private ManagedChannel channel;
  private StreamObserver<Integer> waiting;

  @BeforeEach
  void start() throws IOException {
    String name = InProcessServerBuilder.generateName();
    server =
        InProcessServerBuilder.forName(name)
            .directExecutor()
            .deadlineTicker(clock)
            .addService(
                ServerServiceDefinition.builder("shop.Cart")
                    .addMethod(ADD, ServerCalls.asyncUnaryCall(this::handle))
                    .addMethod(FOLLOW, ServerCalls.asyncServerStreamingCall(this::handle))
                    .build())
            .addService(
                ServerServiceDefinition.builder("grpc.health.v1.Health")
                    .addMethod(CHECK, ServerCalls.asyncUnaryCall(this::handle))
                    .build())
            .intercept(new GuardianInterceptor(fake))
            .build()
            .start();
    channel = InProcessChannelBuilder.forName(name).directExecutor().build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  @Test
  void eachStatusCountsLikeOneOfHttp() {
    callAndFail(ADD, Status.Code.UNIMPLEMENTED.value());
    callAndFail(method("shop.Cart/Missing", MethodType.UNARY), 0);
    assertEquals(List.of(), RouteLines.counts(fake));

    call(ADD, 0);
    for (int code = 1; code <= Status.Code.UNAUTHENTICATED.value(); code++) {
      callAndFail(ADD, code);
    }
    callAndFail(ADD, THROW);

    assertEquals(List.of("* 1 0 10 6", "gRPC shop.Cart/Add 1 0 10 6"), RouteLines.counts(fake));
    assertEquals(6, work().get("failed").asInt());
    assertEquals(1, work().get("throttled").asInt());
    assertEquals(6, fake.signals.counts(0).at("/http/bad").asInt());
  }

  @Test
  void aCallerThatLeavesHasNoResult() {
    ClientCall<Integer, Integer> call = channel.newCall(ADD, CallOptions.DEFAULT);
    ClientCalls.futureUnaryCall(call, WAIT);
    assertEquals(1, openWork());
    call.cancel("the caller leaves", null);
    waiting.onError(Status.INTERNAL.asException());

    assertEquals(0, openWork());
    assertEquals(0, work().get("finished").asInt());
    assertEquals(List.of(), RouteLines.counts(fake));
  }

  @Test
  void aCallThatIsCancelledAtItsDeadlineOrJustBeforeIsAFailure() {
    cancelBeforeDeadline(ADD, 60_000);
    cancelBeforeDeadline(ADD, 21);
    assertEquals(List.of(), RouteLines.counts(fake));

    cancelBeforeDeadline(ADD, 20);
    cancelBeforeDeadline(ADD, 1);
    cancelBeforeDeadline(ADD, 0);
    assertEquals(List.of("* 0 0 0 3", "gRPC shop.Cart/Add 0 0 0 3"), RouteLines.counts(fake));
    assertEquals(3, fake.signals.counts(0).at("/http/bad").asInt());

    cancelBeforeDeadline(FOLLOW, 1);
    assertEquals(3, work().get("failed").asInt());
    assertEquals(0, openWork());
  }

  @Test
  void aStreamStartsAtOnceAndAFailureCutsItOff() {
    ClientCalls.futureUnaryCall(channel.newCall(FOLLOW, CallOptions.DEFAULT), WAIT);
    assertEquals(0, openWork());
    waiting.onError(Status.UNAVAILABLE.asException());
    ClientCalls.futureUnaryCall(channel.newCall(FOLLOW, CallOptions.DEFAULT), WAIT).cancel(true);

    assertEquals(List.of("* 1 0 0 1", "gRPC shop.Cart/Follow 1 0 0 1"), RouteLines.counts(fake));
    assertEquals(2, work().get("finished").asInt());
    assertEquals(1, work().get("failed").asInt());
  }

  @Test
  void theHealthServiceIsAProbe() {
    call(CHECK, 0);
    callAndFail(CHECK, THROW);
    assertEquals(List.of("probe /grpc.health.v1.Health/Check 1 0 0 1"), RouteLines.counts(fake));
    assertEquals(0, work().get("started").asInt());
  }

  @Test
  void aCallHasItsVariants() {
    call(ADD, EVALUATE);
    assertEquals("gRPC shop.Cart/Add cart=on 1 0 0 0", RouteLines.counts(fake).get(2));
  }

  private void handle(int order, StreamObserver<Integer> response) {
    switch (order) {
      case THROW -> throw new IllegalStateException("expected by the test");
      case WAIT -> waiting = response;
      case EVALUATE -> {
        fake.flags().isOn("cart");
        handle(0, response);
      }
      case 0 -> {
        response.onNext(0);
        response.onCompleted();
      }
      default -> response.onError(Status.fromCodeValue(order).asException());
    }
  }

  private void call(MethodDescriptor<Integer, Integer> method, int order) {
    ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, order);
  }

  private void callAndFail(MethodDescriptor<Integer, Integer> method, int order) {
    assertThrows(StatusRuntimeException.class, () -> call(method, order));
  }

  /** The library's timers run in real time, so the deadline is too far away for them. */
  private void cancelBeforeDeadline(MethodDescriptor<Integer, Integer> method, long earlyMillis) {
    var deadline = io.grpc.Deadline.after(1, TimeUnit.HOURS, clock);
    var call = channel.newCall(method, CallOptions.DEFAULT.withDeadline(deadline));
    ClientCalls.futureUnaryCall(call, WAIT);
    now += TimeUnit.HOURS.toNanos(1) - TimeUnit.MILLISECONDS.toNanos(earlyMillis);
    call.cancel("the caller gives up", null);
  }

  private JsonNode work() {
    var measures = Json.object();
    fake.signals.work.describe(measures);
    return measures.get("work");
  }

  /** In an hour, all open work is stuck. */
  private long openWork() {
    return fake.signals.work.totals(System.nanoTime() + 3600_000_000_000L).stuck();
  }

  private static MethodDescriptor<Integer, Integer> method(String name, MethodType type) {
    var oneByte =
        new MethodDescriptor.Marshaller<Integer>() {
          @Override
          public InputStream stream(Integer value) {
            return new ByteArrayInputStream(new byte[] {value.byteValue()});
          }

          @Override
          public Integer parse(InputStream stream) {
            return assertDoesNotThrow(() -> stream.read());
          }
        };
    return MethodDescriptor.newBuilder(oneByte, oneByte)
        .setFullMethodName(name)
        .setType(type)
        .build();
  }
}
