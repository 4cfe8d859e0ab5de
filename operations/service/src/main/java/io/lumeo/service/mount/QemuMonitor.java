package io.lumeo.service.mount;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.Json;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Map;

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
        throw new StorageException.Failed("QEMU rejected %s: %s".formatted(command, reason));
      }
    }
    throw new EOFException("QEMU exited during " + command);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
