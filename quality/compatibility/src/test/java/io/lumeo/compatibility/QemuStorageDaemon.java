package io.lumeo.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.testing.ExternalTool;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// `qemu-storage-daemon`, which runs the block jobs of a virtual machine without one, driven by
/// QMP. Arguments are the members of a JSON object; QMP takes single quotes.
public final class QemuStorageDaemon implements AutoCloseable {
  private final ExternalTool.Background process;
  private final SocketChannel monitor;
  private final BufferedReader messages;
  private final Queue<JsonNode> events = new ArrayDeque<>();

  public QemuStorageDaemon(Path directory) throws IOException {
    var socket = directory.resolve("qmp.sock");
    var ready = directory.resolve("qmp.pid"); // written once it listens
    process =
        ExternalTool.named("qemu-storage-daemon")
            .start(
                "--chardev=socket,id=qmp,server=on,wait=off,path=" + socket,
                "--monitor=chardev=qmp",
                "--pidfile=" + ready)
            .await(() -> Files.exists(ready));
    monitor = SocketChannel.open(UnixDomainSocketAddress.of(socket));
    messages = new BufferedReader(Channels.newReader(monitor, UTF_8));
    assertThat(receive().has("QMP")).as("its greeting").isTrue();
    execute("qmp_capabilities", "");
  }

  /// Opens an image as the node of that name.
  public void open(String node, String options) throws IOException {
    execute("blockdev-add", "'node-name': '%s', %s".formatted(node, options));
  }

  public void release(String node) throws IOException {
    execute("blockdev-del", "'node-name': '%s'".formatted(node));
  }

  /// Runs a block job to completion and asserts that it succeeds.
  public void runJob(String command, String arguments) throws IOException {
    execute(command, "'job-id': 'job', " + arguments);
    while (true) {
      var event = events.isEmpty() ? receive() : events.remove();
      var data = event.path("data");
      assertThat(data.has("error")).as("%s: %s", command, event).isFalse();
      switch (data.path("status").asString("")) {
        case "ready" -> execute("job-complete", "'id': 'job'");
        case "null" -> {
          return;
        }
        default -> {} // still in progress
      }
    }
  }

  @Override
  public void close() throws IOException {
    try (process) {
      monitor.close();
    }
  }

  private void execute(String command, String arguments) throws IOException {
    monitor.write(
        UTF_8.encode("{'execute': '%s', 'arguments': {%s}}".formatted(command, arguments)));
    var message = receive();
    while (message.has("event")) {
      events.add(message);
      message = receive();
    }
    assertThat(message.has("return")).as("%s: %s", command, message).isTrue();
  }

  private JsonNode receive() throws IOException {
    var line = messages.readLine();
    assertThat(line).as(() -> "it has ended: " + process.output()).isNotNull();
    return JsonMapper.shared().readTree(line);
  }
}
