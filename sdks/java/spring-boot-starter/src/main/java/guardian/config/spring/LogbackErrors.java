package guardian.config.spring;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import guardian.config.Guardian;
import guardian.config.Integration;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Counts the errors that the application logs through Logback. It is a filter that decides nothing,
 * because an appender would miss the loggers that are not additive.
 */
final class LogbackErrors extends TurboFilter implements Integration.ErrorLog {
  private static final String OWN_LOGGER = "guardian.config";

  private final LoggerContext loggers;
  private final LongAdder errors = new LongAdder();
  private boolean isDetached;

  private LogbackErrors(LoggerContext loggers) {
    this.loggers = loggers;
  }

  /** Does nothing if SLF4J uses another library. */
  static void attach(Guardian guardian) {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext loggers) {
      var log = new LogbackErrors(loggers);
      if (Integration.countErrors(guardian, log)) {
        log.install();
      }
    }
  }

  @Override
  public FilterReply decide(
      Marker marker, Logger logger, Level level, String format, Object[] values, Throwable cause) {
    // A call of isErrorEnabled comes here too, with nothing but the level.
    boolean isRecord = format != null || values != null || cause != null;
    if (isRecord
        && level == Level.ERROR
        && level.isGreaterOrEqual(logger.getEffectiveLevel())
        && !logger.getName().equals(OWN_LOGGER)) {
      errors.increment();
    }
    return FilterReply.NEUTRAL;
  }

  @Override
  public long count() {
    // When Spring Boot initialises logging again, it removes all filters, and also all listeners
    // that could tell of that. So each report looks.
    install();
    return errors.sum();
  }

  @Override
  public synchronized void detach() {
    isDetached = true;
    loggers.getTurboFilterList().remove(this);
  }

  private synchronized void install() {
    if (!isDetached) {
      start();
      loggers.getTurboFilterList().addIfAbsent(this);
    }
  }
}
