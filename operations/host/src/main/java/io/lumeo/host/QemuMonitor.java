package io.lumeo.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.Json;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// A client of the QEMU Machine Protocol (QMP). Not thread-safe.
final class QemuMonitor implements Closeable {
  private final SocketChannel channel;
  private final BufferedReader replies;

  private QemuMonitor(SocketChannel channel) {
    this.channel = channel;
    this.replies = new BufferedReader(Channels.newReader(channel, UTF_8));
  }

  static QemuMonitor connect(Path socket) throws IOException {
    var monitor = new QemuMonitor(SocketChannel.open(UnixDomainSocketAddress.of(socket)));
    try {
      monitor.execute("qmp_capabilities", Map.of());
      return monitor;
    } catch (IOException e) {
      monitor.close();
      throw e;
    }
  }

  /// Connects and disconnects.
  ///
  /// @throws IOException if QEMU does not complete the handshake in time
  static void probe(Path socket, Duration timeout) throws IOException {
    var task =
        new FutureTask<>(() -> {
          connect(socket).close();
          return true;
        });
    Thread.ofPlatform().daemon().start(task);
    try {
      task.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new StorageException.Unavailable(
          "QEMU does not answer on %s; try again".formatted(socket), e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for QEMU");
    } finally {
      task.cancel(true); // closes the socket
    }
  }

  /// Runs a command and returns its result, skipping the greeting and events.
  Object execute(String command, Map<String, ?> arguments) throws IOException {
    channel.write(ByteBuffer.wrap(Json.write(Map.of("execute", command, "arguments", arguments))));
    for (String line; (line = replies.readLine()) != null; ) {
      var reply = Json.readOutput("QEMU", line);
      var result = Json.at(reply, "return");
      if (result != null) {
        return result;
      }
      if (Json.at(reply, "error", "desc") instanceof String reason) {
        throw new StorageException.Unavailable("QEMU rejected %s: %s".formatted(command, reason));
      }
    }
    throw new EOFException("QEMU exited during " + command);
  }

  /// The size of a block node.
  long sizeBytes(String node) throws IOException {
    for (var found : (List<?>) execute("query-named-block-nodes", Map.of("flat", true))) {
      if (node.equals(Json.at(found, "node-name"))
          && Json.at(found, "image", "virtual-size") instanceof Number size) {
        return size.longValue();
      }
    }
    throw new StorageException.Unavailable("QEMU has no block node " + node);
  }

  /// Formats an image with `blockdev-create`, and waits for that job.
  void create(Map<String, ?> options) throws IOException {
    execute("blockdev-create", Map.of("job-id", "create", "options", options));
    Object job;
    do {
      job = ((List<?>) execute("query-jobs", Map.of())).getFirst();
    } while (!"concluded".equals(Json.at(job, "status")));
    execute("job-dismiss", Map.of("id", "create"));
    if (Json.at(job, "error") instanceof String reason) {
      throw new StorageException.Unavailable("QEMU cannot create an image: " + reason);
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
