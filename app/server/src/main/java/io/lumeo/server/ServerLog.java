package io.lumeo.server;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.supervisor.SupervisedComponent;
import io.lumeo.server.cluster.AsyncLogWriter;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The log of `lumeo up`: standard error, and optionally a file in the pool's directory, which
/// replaces the one before when it is full. Each is written on a thread of its own, because the
/// threads that serve volumes log too.
///
/// Lines wait in memory until [#open], because a server that fails to start must leave its
/// directory as it was. Thread-safe.
public final class ServerLog implements Closeable {
  static final String NAME = "lumeo.log";
  static final int MAX_BYTES = 4 << 20;

  private static final AtomicReference<Optional<ServerLog>> CURRENT =
      new AtomicReference<>(Optional.empty());

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private final AsyncLogWriter fileWriter = writer(this::writeToFile);
  private final AsyncLogWriter consoleWriter = writer(this::writeToConsole);
  private volatile PrintStream console = System.err;
  private volatile @Nullable Path directory;
  private volatile OutputStream out = new ByteArrayOutputStream();
  private long sizeBytes;
  private @Nullable IOException failure;

  private ServerLog(@Nullable Path directory) {
    this.directory = directory;
  }

  /// Captures the log of this process until it is closed.
  ///
  /// @param directory of the file, or null to log everything on standard error
  public static ServerLog begin(@Nullable Path directory) {
    var log = new ServerLog(directory);
    CURRENT.set(Optional.of(log));
    return log;
  }

  /// Returns a writer that never blocks its callers.
  static AsyncLogWriter writer(Consumer<String> destination) {
    return new AsyncLogWriter(
        destination,
        "warning: dropped %d records because the log was too slow%n"::formatted,
        CLOSE_TIMEOUT);
  }

  /// Logs a record.
  ///
  /// @param plain what the console shows if there is a file; may be empty
  void append(String json, String plain, OutputStream standardError) {
    console = new PrintStream(standardError, true, StandardCharsets.UTF_8);
    if (directory == null) {
      consoleWriter.write(json);
      return;
    }
    fileWriter.write(json);
    if (!plain.isEmpty()) {
      consoleWriter.write(plain);
    }
  }

  /// The action of the supervised log: opens the file whenever necessary, and hangs if the log
  /// does.
  void check() throws IOException, InterruptedException {
    SupervisedComponent.using("the log file");
    checkFile();
    SupervisedComponent.using("the program that reads the server's standard error");
    consoleWriter.awaitBacklog();
  }

  private synchronized void checkFile() throws IOException {
    var current = directory;
    try {
      if (current != null
          && (failure != null
              || out instanceof ByteArrayOutputStream
              || Files.notExists(current.resolve(NAME)))) {
        open();
        if (failure != null) {
          write(
              "{\"time\":\"%s\",\"level\":\"warning\",\"message\":\"records are missing here; see standard error\"}\n"
                  .formatted(Instant.now())
                  .getBytes(StandardCharsets.UTF_8));
        }
      }
      failure = null;
    } catch (IOException e) {
      failure = e;
      throw new IOException(
          "logging to standard error, because the log file cannot be written: "
              + ComponentSupervisor.reasonOf(e),
          e);
    }
  }

  private synchronized void writeToFile(String line) {
    try {
      if (failure == null) {
        write(line.getBytes(StandardCharsets.UTF_8));
        return;
      }
    } catch (IOException e) {
      failure = e;
    }
    consoleWriter.write(line);
  }

  private void writeToConsole(String line) {
    console.print(line);
  }

  static Optional<ServerLog> current() {
    return CURRENT.get();
  }

  /// Opens the file and writes the buffered lines.
  ///
  /// @throws IOException if the file cannot be written or belongs to another user
  public synchronized void open() throws IOException {
    var waiting = out;
    open(false);
    if (waiting instanceof ByteArrayOutputStream lines) {
      write(lines.toByteArray());
    }
  }

  synchronized void write(byte[] lines) throws IOException {
    if (sizeBytes + lines.length > MAX_BYTES) {
      open(true);
    }
    out.write(lines);
    sizeBytes += lines.length;
  }

  /// Continues in another directory.
  synchronized void moveTo(Path target) throws IOException {
    if (directory != null) {
      directory = target;
      open(false);
    }
  }

  /// A stream and not a channel, which one interrupted thread would close for all.
  private void open(boolean rotate) throws IOException {
    var directory = Objects.requireNonNull(this.directory);
    try (var trusted = TrustedDirectory.open(directory)) {
      trusted.requireOwnedByCaller();
      if (rotate && trusted.exists(NAME)) {
        trusted.rename(NAME, NAME + ".1");
      }
      if (!trusted.exists(NAME)) {
        trusted.create(NAME, TrustedDirectory.PRIVATE).close();
      }
      trusted.requireOwnedByCaller(NAME);
      sizeBytes = trusted.check(NAME).size();
    }
    var before = out;
    out = new FileOutputStream(directory.resolve(NAME).toFile(), true);
    before.close();
  }

  /// Closes the file, and sends the log to standard error again.
  @Override
  public void close() throws IOException {
    CURRENT.updateAndGet(current -> current.filter(log -> !log.equals(this)));
    fileWriter.close();
    consoleWriter.close();
    out.close();
  }
}
