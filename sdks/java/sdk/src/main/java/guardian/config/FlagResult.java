package guardian.config;

/**
 * The result of an evaluation. A flag makes each of its results once. Without a variant, the value
 * is null, and the default in the application's code applies. Only a failure has an error and a
 * message, and it has no metadata.
 */
record FlagResult(
    String variant,
    Object value,
    Reason reason,
    FlagMetadata metadata,
    ErrorCode error,
    String message) {
  /** The names are those of OpenFeature. */
  enum Reason {
    STATIC,
    TARGETING_MATCH,
    DEFAULT,
    DISABLED,
    ERROR
  }

  /** The names are those of OpenFeature. */
  enum ErrorCode {
    FLAG_NOT_FOUND,
    TYPE_MISMATCH,
    INVALID_CONTEXT,
    GENERAL
  }

  static final FlagResult NOT_FOUND =
      failure(ErrorCode.FLAG_NOT_FOUND, "it is missing, or not selected");
  static final FlagResult OTHER_TYPE = failure(ErrorCode.TYPE_MISMATCH, "it has another type");
  static final FlagResult INVALID_USER =
      failure(ErrorCode.INVALID_CONTEXT, "targetingKey must be a string");

  static FlagResult failure(String message) {
    return failure(ErrorCode.GENERAL, message);
  }

  private static FlagResult failure(ErrorCode error, String message) {
    return new FlagResult(null, null, Reason.ERROR, null, error, message);
  }
}
