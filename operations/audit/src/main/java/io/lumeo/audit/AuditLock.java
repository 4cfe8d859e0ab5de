package io.lumeo.audit;

import io.lumeo.common.RetryWindow;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;

/// The inter-process lock for appending to the audit log: a lock file next to it, which the kernel
/// releases when its process ends.
///
/// It is held briefly, so a long wait fails and names the holder: nothing may be done that cannot
/// be recorded.
final class AuditLock implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final long PROCESS = ProcessHandle.current().pid();
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(2);

  /// The kernel's lock is per process: it does not exclude threads, and is lost when any of them
  /// closes the file.
  private static final Map<Path, ReentrantLock> LOCAL_LOCKS = new ConcurrentHashMap<>();

  private final ReentrantLock queue;
  private final FileChannel channel;

  private AuditLock(ReentrantLock queue, FileChannel channel) {
    this.queue = queue;
    this.channel = channel;
  }

  /// Waits for the lock.
  ///
  /// @param logFile the current log file
  static AuditLock acquire(Path logFile) throws IOException {
    var file = logFile.toAbsolutePath().resolveSibling(logFile.getFileName() + ".lock");
    var queue = LOCAL_LOCKS.computeIfAbsent(file, _ -> new ReentrantLock(true));
    queue.lock();
    try {
      return new AuditLock(queue, locked(file));
    } catch (IOException | RuntimeException e) {
      queue.unlock();
      throw e;
    }
  }

  private static FileChannel locked(Path file) throws IOException {
    Files.createDirectories(file.resolveSibling(""));
    var channel =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            LinkOption.NOFOLLOW_LINKS);
    try {
      await(channel, file);
      writeHolder(channel);
      return channel;
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /// Writes the holder if it changed; mostly it is the same process.
  private static void writeHolder(FileChannel channel) throws IOException {
    var name = ByteBuffer.wrap("%-20d".formatted(PROCESS).getBytes(StandardCharsets.US_ASCII));
    var last = ByteBuffer.allocate(name.capacity());
    channel.read(last, 0);
    if (!last.flip().equals(name)) {
      channel.write(name, 0);
    }
  }

  private static void await(FileChannel channel, Path file) throws IOException {
    var waiting = new RetryWindow(TIMEOUT, RETRY_INTERVAL);
    while (channel.tryLock() == null) {
      if (!waiting.awaitNextAttempt()) {
        if (Thread.currentThread().isInterrupted()) {
          throw new InterruptedIOException("interrupted while waiting for the audit log lock");
        }
        throw new IOException(
            "process %s has held the audit log lock for %d seconds; check or stop that process"
                .formatted(
                    Files.readString(file, StandardCharsets.US_ASCII).strip(),
                    TIMEOUT.toSeconds()));
      }
    }
  }

  @Override
  public void close() throws IOException {
    try {
      channel.close();
    } finally {
      queue.unlock();
    }
  }
}
