package io.lumeo.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import io.lumeo.server.cluster.ClusterNodeLog;
import java.io.IOException;

/// Logback's console appender, except that while there is a [ServerLogFile] everything goes there
/// and only warnings and errors reach the console too. A [ClusterNodeLog] takes everything.
/// `logback.xml` names it.
public final class ConsoleOrFileAppender extends ConsoleAppender<ILoggingEvent> {
  /// Called by Logback.
  public ConsoleOrFileAppender() {}

  @Override
  protected void writeOut(ILoggingEvent record) throws IOException {
    var ofNode = ClusterNodeLog.current();
    if (ofNode.isPresent()) {
      ofNode.get().write(record);
    } else if (!toFile(record) || record.getLevel().isGreaterOrEqual(Level.WARN)) {
      super.writeOut(record);
    }
  }

  private boolean toFile(ILoggingEvent record) {
    var file = ServerLogFile.current();
    try {
      if (file.isPresent()) {
        file.get().write(getEncoder().encode(record));
      }
      return file.isPresent();
    } catch (IOException _) {
      return false; // as on a full disk: the console gets the line instead
    }
  }
}
