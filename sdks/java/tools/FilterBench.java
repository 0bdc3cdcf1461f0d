import com.sun.management.ThreadMXBean;
import guardian.config.FakeGuardian;
import guardian.config.GuardianFilter;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.Map;

/** Measures the filter alone, around an empty handler, with and without a router's pattern. */
public final class FilterBench {
  private static final int REQUESTS = 20_000;
  private static final int TURNS = 101;
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  public static void main(String[] arguments) throws Exception {
    System.out.printf(
        "java: the filter takes %d ns with a pattern, and %d ns without%n",
        medianNanos("/orders/{id}"), medianNanos(null));
  }

  private static long medianNanos(String pattern) throws Exception {
    var filter = new GuardianFilter(FakeGuardian.of(Map.of()));
    var request = new Request(pattern);
    var response = new Response();
    var nanos = new long[TURNS];
    for (int turn = 0; turn < TURNS; turn++) {
      long start = THREADS.getCurrentThreadCpuTime();
      for (int count = 0; count < REQUESTS; count++) {
        filter.doFilter(request, response, (sameRequest, sameResponse) -> {});
      }
      nanos[turn] = (THREADS.getCurrentThreadCpuTime() - start) / REQUESTS;
    }
    Arrays.sort(nanos);
    return nanos[TURNS / 2];
  }

  /** A wrapper needs something to wrap. */
  private static <T> T empty(Class<T> type) {
    Class<?>[] types = {type};
    return type.cast(
        Proxy.newProxyInstance(type.getClassLoader(), types, (proxy, method, arguments) -> null));
  }

  private static final class Request extends HttpServletRequestWrapper {
    private final String pattern;

    Request(String pattern) {
      super(empty(HttpServletRequest.class));
      this.pattern = pattern;
    }

    @Override
    public DispatcherType getDispatcherType() {
      return DispatcherType.REQUEST;
    }

    @Override
    public String getMethod() {
      return "GET";
    }

    @Override
    public String getRequestURI() {
      return "/orders/17";
    }

    @Override
    public String getHeader(String name) {
      return "Mozilla/5.0";
    }

    @Override
    public String getContentType() {
      return null;
    }

    @Override
    public Object getAttribute(String name) {
      return pattern;
    }

    @Override
    public boolean isAsyncStarted() {
      return false;
    }
  }

  private static final class Response extends HttpServletResponseWrapper {
    Response() {
      super(empty(HttpServletResponse.class));
    }

    @Override
    public int getStatus() {
      return 200;
    }

    @Override
    public String getHeader(String name) {
      return null;
    }

    @Override
    public boolean isCommitted() {
      return false;
    }
  }
}
