package io.lumeo.server.cluster;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.supervisor.SupervisedComponent;
import io.lumeo.server.JsonLogEncoder;
import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The log of a cluster's node: lines of text that begin with the local time, on standard error
/// and, if the node has a `log_dir`, in a file there. Thread-safe.
public final class ClusterNodeLog implements Closeable {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSS").withZone(ZoneId.systemDefault());

  /// Characters that could forge a log line or control a terminal.
  private static final Pattern UNSAFE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

  private static final AtomicReference<Optional<ClusterNodeLog>> CURRENT =
      new AtomicReference<>(Optional.empty());

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private final @Nullable Path file;
  private final AsyncLogWriter consoleWriter =
      writer(bytes -> System.err.write(bytes, 0, bytes.length));
  private final AsyncLogWriter fileWriter = writer(this::append);

  /// A stream and not a channel, which one interrupted thread would close for all.
  private volatile OutputStream out = OutputStream.nullOutputStream();

  private boolean isOpen; // guarded by this

  private ClusterNodeLog(NodeConfiguration node) {
    var directory = node.logDirectory();
    file = directory == null ? null : directory.resolve(node.id() + ".log");
  }

  /// Opens the file, and takes the log of this process until it is closed.
  static ClusterNodeLog begin(NodeConfiguration node) throws IOException {
    var log = new ClusterNodeLog(node);
    log.open();
    CURRENT.set(Optional.of(log));
    return log;
  }

  /// Like [#begin], but the file is a component, for which the caller does not wait.
  static ClusterNodeLog beginSupervised(NodeConfiguration node, ComponentSupervisor supervisor) {
    var log = new ClusterNodeLog(node);
    CURRENT.set(Optional.of(log));
    supervisor.supervise(
        "log file",
        () -> {
          SupervisedComponent.using("the file system of " + log.file);
          log.requireOpen();
        });
    return log;
  }

  public static Optional<ClusterNodeLog> current() {
    return CURRENT.get();
  }

  public void write(ILoggingEvent event) {
    var logger = event.getLoggerName();
    var text =
        new StringBuilder(
            line(
                event.getInstant(),
                JsonLogEncoder.level(event.getLevel()),
                logger.substring(logger.lastIndexOf('.') + 1)
                    + ": "
                    + event.getFormattedMessage()));
    var thrown = event.getThrowableProxy();
    if (thrown != null) {
      ThrowableProxyUtil.asString(thrown)
          .lines()
          .forEach(line -> text.append("    ").append(safe(line.strip())).append('\n'));
    }
    consoleWriter.write(text.toString());
    if (file != null) {
      fileWriter.write(text.toString());
    }
  }

  /// Adds a line to the file that standard error gets in another way.
  void toFile(String level, String message) {
    fileWriter.write(line(Instant.now(), level, message));
  }

  /// Switches to a new file if the old one was renamed. Lines go to the old file until the new one
  /// is open.
  void reopen() {
    try {
      open();
    } catch (IOException e) {
      System.err.print(line(Instant.now(), "error", "cannot reopen the log: " + e.getMessage()));
    }
  }

  /// Writes the queued lines before the process ends, and accepts no more.
  void drain() {
    consoleWriter.close();
    fileWriter.close();
  }

  /// Takes no lock, which a stalled write would hold.
  @Override
  public void close() throws IOException {
    CURRENT.set(Optional.empty());
    drain();
    out.close();
  }

  private static AsyncLogWriter writer(Consumer<byte[]> destination) {
    return new AsyncLogWriter(
        text -> destination.accept(text.getBytes(StandardCharsets.UTF_8)),
        count ->
            line(
                Instant.now(),
                "warning",
                "ClusterNodeLog: dropped %d records because the log was too slow; check its disk"
                    .formatted(count)),
        CLOSE_TIMEOUT);
  }

  /// Also waits for a stalled write, so that the supervisor reports it.
  private synchronized void requireOpen() throws IOException {
    if (!isOpen) {
      open();
    }
  }

  private synchronized void open() throws IOException {
    if (file != null) {
      Files.createDirectories(file.resolveSibling(""));
      var before = out;
      out = new FileOutputStream(file.toFile(), true);
      isOpen = true;
      before.close();
    }
  }

  private synchronized void append(byte[] lines) {
    try {
      requireOpen();
      out.write(lines);
    } catch (IOException _) {
      return; // as on a full disk: standard error has the lines too
    }
  }

  private static String line(Instant time, String level, String message) {
    return TIME.format(time) + " " + level + " " + safe(message) + "\n";
  }

  private static String safe(String text) {
    return UNSAFE.matcher(text).replaceAll(" ");
  }
}
