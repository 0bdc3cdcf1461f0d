package guardian.config;

import java.util.HashMap;
import java.util.Map;

/** A request or a job, with what is known of its route and of the variants that it has got. */
class Call extends Work.Unit {
  enum Origin {
    HTTP,
    PROBE,
    GRPC,
    JOB
  }

  /** A call on which a thread works. A job may run within a request, which is then the outer. */
  record Scope(Call call, Scope outer) {}

  private static final int FLAGS_MAX = 4;
  private static final ThreadLocal<Scope> SCOPE = new ThreadLocal<>();

  final Routes routes;
  final Origin origin;
  final String method;

  /** The path without its query, or the name of a job. */
  final String target;

  /** What a router has matched, or null. */
  String pattern;

  /** Whether the status of a gRPC call shows that its method exists. */
  boolean isEarned;

  /** The variants by their flags. The map is replaced, because another thread may be reading it. */
  private volatile Map<String, String> variants;

  Call(Routes routes, Origin origin, String method, String target) {
    this.routes = routes;
    this.origin = origin;
    this.method = method;
    this.target = target;
  }

  /** Returns the innermost call of this thread, or null. */
  static Scope scope() {
    return SCOPE.get();
  }

  /**
   * Ties the evaluations of this thread to the call, until the result is given to {@link #exit}.
   */
  final Scope enter() {
    Scope outer = SCOPE.get();
    SCOPE.set(new Scope(this, outer));
    return outer;
  }

  static void exit(Scope outer) {
    SCOPE.set(outer);
  }

  /** Notes a variant for those calls of this thread that the same client counts. */
  static void noteVariant(Routes routes, String flag, String variant) {
    for (Scope scope = SCOPE.get(); scope != null; scope = scope.outer()) {
      if (scope.call().routes == routes) {
        scope.call().addVariant(flag, variant);
      }
    }
  }

  final Map<String, String> variants() {
    Map<String, String> present = variants;
    return present == null ? Map.of() : present;
  }

  private void addVariant(String flag, String variant) {
    if (variants().size() < FLAGS_MAX && !variants().containsKey(flag)) {
      var more = new HashMap<>(variants());
      more.put(flag, RouteKey.printable(variant, RouteKey.VARIANT_BYTES_MAX));
      variants = more;
    }
  }
}
