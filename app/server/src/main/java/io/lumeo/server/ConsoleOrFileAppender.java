package io.lumeo.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import io.lumeo.cli.ResultPrinter;
import io.lumeo.common.text.UrlCredentialMasker;
import io.lumeo.server.cluster.ClusterNodeLog;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/// Logback's console appender, except that a [ServerLog] or a [ClusterNodeLog] takes everything.
/// `logback.xml` names it.
///
/// People read the console of `lumeo up` and of ordinary commands, so it gets plain text.
public final class ConsoleOrFileAppender extends ConsoleAppender<ILoggingEvent> {
  /// Called by Logback.
  public ConsoleOrFileAppender() {}

  @Override
  protected void writeOut(ILoggingEvent record) throws IOException {
    var ofNode = ClusterNodeLog.current();
    var ofServer = ServerLog.current();
    boolean isWarning = record.getLevel().isGreaterOrEqual(Level.WARN);
    if (ofNode.isPresent()) {
      ofNode.get().write(record);
    } else if (ofServer.isPresent()) {
      ofServer
          .get()
          .append(
              new String(getEncoder().encode(record), StandardCharsets.UTF_8),
              isWarning ? plain(record) : "",
              getOutputStream());
    } else if (!Boolean.getBoolean("lumeo.plainLog")) {
      super.writeOut(record);
    } else if (isWarning) {
      getOutputStream().write(plain(record).getBytes(StandardCharsets.UTF_8));
      getOutputStream().flush();
    }
  }

  private static String plain(ILoggingEvent record) {
    var thrown = record.getThrowableProxy();
    var text =
        String.valueOf(record.getFormattedMessage()).replaceFirst("^warning: ", "")
            + (thrown == null
                ? ""
                : ": " + Objects.requireNonNullElse(thrown.getMessage(), thrown.getClassName()));
    return "%s: %s%n"
        .formatted(
            JsonLogEncoder.level(record.getLevel()),
            ResultPrinter.oneLine(UrlCredentialMasker.mask(text)));
  }
}
