package io.lumeo.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.common.BoundedCall;
import io.lumeo.common.ProgramRequirement;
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
import org.jspecify.annotations.Nullable;

/// A client of the QEMU Machine Protocol (QMP). Not thread-safe.
final class QemuMonitor implements Closeable {
  private final SocketChannel channel;
  private final BufferedReader replies;

  /// The event may precede the reply to the command that has started the job.
  private volatile boolean isJobConcluded;

  private interface Exchange {
    void run() throws IOException;
  }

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

  /// @param version a text that contains QEMU's version
  static void requireSupported(String version) throws StorageException.Unsupported {
    var objection = ProgramRequirement.QEMU.objection(version);
    if (objection.isPresent()) {
      throw new StorageException.Unsupported(objection.get());
    }
  }

  /// Connects and disconnects.
  ///
  /// @throws StorageException.Unavailable if QEMU does not complete the handshake in time
  static void probe(Path socket, Duration timeout) throws IOException {
    within(
        timeout,
        "QEMU does not answer on %s; try again".formatted(socket),
        () -> connect(socket).close());
  }

  /// Runs a command and returns its result, skipping the greeting and events.
  Object execute(String command, Map<String, ?> arguments) throws IOException {
    channel.write(ByteBuffer.wrap(Json.write(Map.of("execute", command, "arguments", arguments))));
    while (true) {
      var reply = readMessage(command);
      var result = Json.at(reply, "return");
      if (result != null) {
        return result;
      }
      if (Json.at(reply, "error", "desc") instanceof String reason) {
        throw new StorageException.Unavailable("QEMU rejected %s: %s".formatted(command, reason));
      }
    }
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

  /// Formats an image with `blockdev-create`, and waits for the event that ends that job.
  ///
  /// @throws StorageException.Unavailable if it fails, or after the timeout, which closes the
  ///   monitor
  void create(Map<String, ?> options, Duration timeout) throws IOException {
    isJobConcluded = false;
    execute("blockdev-create", Map.of("job-id", "create", "options", options));
    if (!isJobConcluded) {
      within(
          timeout,
          "QEMU has not finished creating an image; check its storage",
          () -> {
            while (!isJobConcluded) {
              var _ = readMessage("blockdev-create");
            }
          });
    }
    var job = ((List<?>) execute("query-jobs", Map.of())).getFirst();
    execute("job-dismiss", Map.of("id", "create"));
    if (Json.at(job, "error") instanceof String reason) {
      throw new StorageException.Unavailable("QEMU cannot create an image: " + reason);
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  private @Nullable Object readMessage(String command) throws IOException {
    var line = replies.readLine();
    if (line == null) {
      throw new EOFException("QEMU exited during " + command);
    }
    var message = Json.readOutput("QEMU", line);
    if (Json.at(message, "QMP", "version", "qemu") instanceof Map<?, ?> version) {
      requireSupported(
          "%s.%s.%s".formatted(version.get("major"), version.get("minor"), version.get("micro")));
    }
    if ("JOB_STATUS_CHANGE".equals(Json.at(message, "event"))
        && "concluded".equals(Json.at(message, "data", "status"))) {
      isJobConcluded = true;
    }
    return message;
  }

  /// A Unix socket has no timeouts, but interrupting its reader closes it.
  private static void within(Duration timeout, String failure, Exchange exchange)
      throws IOException {
    var call =
        BoundedCall.start(
            "qemu monitor",
            () -> {
              exchange.run();
              return true;
            });
    switch (call.awaitOrCancel(timeout)) {
      case BoundedCall.Returned<?> _ -> {}
      case BoundedCall.Threw<?>(var cause) ->
          throw new StorageException.Unavailable(failure, cause);
      case BoundedCall.Overdue<?> _ -> throw new StorageException.Unavailable(failure);
      case BoundedCall.Interrupted<?> _ ->
          throw new InterruptedIOException("interrupted while waiting for QEMU");
    }
  }
}
