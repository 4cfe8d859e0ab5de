package io.lumeo.server;

import io.lumeo.block.TrustedDirectory;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/// The log file of `lumeo up`, in the pool's directory. When it is full it replaces the one before.
///
/// Lines wait in memory until [#open], because a server that fails to start must leave its
/// directory as it was. Thread-safe.
public final class ServerLogFile implements Closeable {
  static final String NAME = "lumeo.log";
  static final int MAX_BYTES = 4 << 20;

  private static final AtomicReference<Optional<ServerLogFile>> CURRENT =
      new AtomicReference<>(Optional.empty());

  private Path directory;
  private OutputStream out = new ByteArrayOutputStream();
  private long sizeBytes;

  private ServerLogFile(Path directory) {
    this.directory = directory;
  }

  /// Captures the log of this process until it is closed.
  public static ServerLogFile begin(Path directory) {
    var log = new ServerLogFile(directory);
    CURRENT.set(Optional.of(log));
    return log;
  }

  static Optional<ServerLogFile> current() {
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
    directory = target;
    open(false);
  }

  /// A stream and not a channel, which one interrupted thread would close for all.
  private void open(boolean rotate) throws IOException {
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
  public synchronized void close() throws IOException {
    CURRENT.updateAndGet(current -> current.filter(log -> !log.equals(this)));
    out.close();
  }
}
