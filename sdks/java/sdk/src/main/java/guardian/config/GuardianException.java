package guardian.config;

/**
 * A failure to open a client or to take a config. It has no cause, because the message of a cause
 * could quote a secret value.
 */
public final class GuardianException extends RuntimeException {
  private static final long serialVersionUID = 1;

  GuardianException(String message) {
    super(message);
  }
}
