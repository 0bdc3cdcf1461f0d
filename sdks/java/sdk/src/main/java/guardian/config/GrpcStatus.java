package guardian.config;

/** Translates the codes of gRPC into the HTTP statuses as which they count. */
final class GrpcStatus {
  /** For {@code CANCELLED}. It is no status of HTTP. */
  static final int CALLER_LEFT = -1;

  private static final int UNKNOWN = 2;

  private GrpcStatus() {}

  static int toHttp(int code) {
    return switch (code) {
      case 0 -> 200;
      case 1 -> CALLER_LEFT;
      // UNKNOWN, DEADLINE_EXCEEDED, INTERNAL, UNAVAILABLE and DATA_LOSS
      case UNKNOWN, 4, 13, 14, 15 -> 500;
      case 8 -> 429; // RESOURCE_EXHAUSTED
      case 12 -> 404; // UNIMPLEMENTED
      default -> 400;
    };
  }

  /** Returns the status of a response, whose {@code grpc-status} may be null. */
  static int ofResponse(int status, String code) {
    if (code == null || status != 200) {
      return status;
    }
    try {
      return toHttp(Integer.parseInt(code.strip()));
    } catch (NumberFormatException e) {
      return toHttp(UNKNOWN);
    }
  }
}
