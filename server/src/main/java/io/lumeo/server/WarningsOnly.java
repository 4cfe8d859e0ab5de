package io.lumeo.server;

import ch.qos.logback.classic.spi.LogbackServiceProvider;
import org.jspecify.annotations.Nullable;
import org.slf4j.ILoggerFactory;
import org.slf4j.IMarkerFactory;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.BasicMarkerFactory;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.NOPMDCAdapter;
import org.slf4j.spi.MDCAdapter;
import org.slf4j.spi.SLF4JServiceProvider;

/// An SLF4J provider that passes only warnings and errors to Logback, and starts it at the first.
///
/// The database libraries get their loggers when they are loaded, and starting Logback for them
/// would be a fifteenth of a list's time. `bin/lumeo` names this class for lists.
public final class WarningsOnly implements SLF4JServiceProvider {
  /// Made by SLF4J.
  public WarningsOnly() {}

  @Override
  public ILoggerFactory getLoggerFactory() {
    return Warnings::new;
  }

  @Override
  public IMarkerFactory getMarkerFactory() {
    return new BasicMarkerFactory();
  }

  @Override
  public MDCAdapter getMDCAdapter() {
    return new NOPMDCAdapter();
  }

  @Override
  public String getRequestedApiVersion() {
    return "2.0";
  }

  @Override
  public void initialize() {}

  /// Started on first use.
  private static final class Logback {
    static final ILoggerFactory LOGGERS = start();

    private Logback() {}

    private static ILoggerFactory start() {
      var provider = new LogbackServiceProvider();
      provider.initialize();
      return provider.getLoggerFactory();
    }
  }

  private static final class Warnings extends LegacyAbstractLogger {
    private static final long serialVersionUID = 1;

    Warnings(String name) {
      this.name = name;
    }

    @Override
    public boolean isTraceEnabled() {
      return false;
    }

    @Override
    public boolean isDebugEnabled() {
      return false;
    }

    @Override
    public boolean isInfoEnabled() {
      return false;
    }

    @Override
    public boolean isWarnEnabled() {
      return true;
    }

    @Override
    public boolean isErrorEnabled() {
      return true;
    }

    @Override
    protected @Nullable String getFullyQualifiedCallerName() {
      return null;
    }

    @Override
    protected void handleNormalizedLoggingCall(
        Level level,
        @Nullable Marker marker,
        String pattern,
        Object @Nullable [] arguments,
        @Nullable Throwable thrown) {
      Logback.LOGGERS.getLogger(name).atLevel(level).setCause(thrown).log(pattern, arguments);
    }
  }
}
