package io.lumeo.server;

import java.lang.System.Logger;
import java.text.MessageFormat;
import java.util.ResourceBundle;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// A lazy bridge from [System.Logger], which we and the web server use, to SLF4J.
///
/// Most classes get their logger when loaded, and most commands log nothing. So SLF4J and its
/// backend load at the first message, not at the first logger as with SLF4J's own bridge. The JVM
/// creates this from `META-INF/services`.
public final class LogFinder extends System.LoggerFinder {
  /// The JDK's loggers, which it queries at each exit and at each start of a process.
  private static final Set<String> SILENT = Set.of("java.lang.Runtime", "java.lang.ProcessBuilder");

  /// As the JVM makes it.
  public LogFinder() {}

  @Override
  public Logger getLogger(String name, Module module) {
    return new Lazy(name);
  }

  private static final class Lazy implements Logger {
    private final String name;
    private volatile org.slf4j.@Nullable Logger known;

    Lazy(String name) {
      this.name = name;
    }

    @Override
    public String getName() {
      return name;
    }

    @Override
    public boolean isLoggable(Level level) {
      return level != Level.OFF
          && !SILENT.contains(name)
          && logger().isEnabledForLevel(level(level));
    }

    @Override
    public void log(
        Level level,
        @Nullable ResourceBundle bundle,
        @Nullable String message,
        @Nullable Throwable thrown) {
      if (isLoggable(level)) {
        logger().atLevel(level(level)).setCause(thrown).log(words(bundle, message));
      }
    }

    @Override
    public void log(
        Level level,
        @Nullable ResourceBundle bundle,
        @Nullable String format,
        @Nullable Object @Nullable ... parameters) {
      if (isLoggable(level)) {
        var words = words(bundle, format);
        boolean isWhole = parameters == null || parameters.length == 0;
        logger()
            .atLevel(level(level))
            .log(isWhole ? words : MessageFormat.format(words, parameters));
      }
    }

    private org.slf4j.Logger logger() {
      var logger = known;
      if (logger == null) {
        logger = LoggerFactory.getLogger(name);
        known = logger;
      }
      return logger;
    }

    private static String words(@Nullable ResourceBundle bundle, @Nullable String message) {
      return bundle != null && message != null && bundle.containsKey(message)
          ? bundle.getString(message)
          : String.valueOf(message);
    }

    private static org.slf4j.event.Level level(Level level) {
      return switch (level) {
        case ALL, TRACE -> org.slf4j.event.Level.TRACE;
        case DEBUG -> org.slf4j.event.Level.DEBUG;
        case INFO -> org.slf4j.event.Level.INFO;
        case WARNING -> org.slf4j.event.Level.WARN;
        case ERROR, OFF -> org.slf4j.event.Level.ERROR;
      };
    }
  }
}
