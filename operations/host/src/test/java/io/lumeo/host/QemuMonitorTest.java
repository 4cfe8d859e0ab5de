package io.lumeo.host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.Json;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QemuMonitorTest {
  private static final String DONE = "{\"return\":{}}\n";
  private static final String EVENT =
      "{\"event\":\"JOB_STATUS_CHANGE\",\"data\":{\"id\":\"create\",\"status\":\"%s\"}}\n";
  private static final String RUNNING = EVENT.formatted("running");
  private static final String CONCLUDED = EVENT.formatted("concluded");

  @TempDir private Path directory;
  private final List<Object> commands = new CopyOnWriteArrayList<>();

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void jobIsQueriedOnceAfterItsEvent(boolean isEventFirst) throws IOException {
    create(isEventFirst ? CONCLUDED + DONE : DONE + RUNNING + CONCLUDED, "{}", TestTimeouts.HANG);

    assertThat(commands)
        .containsExactly("qmp_capabilities", "blockdev-create", "query-jobs", "job-dismiss");
  }

  @Test
  void failedJobIsReported() {
    assertThatThrownBy(() -> create(DONE + CONCLUDED, "{\"error\":\"full\"}", TestTimeouts.HANG))
        .hasMessageContaining("full");
  }

  @Test
  void jobThatNeverEndsTimesOutWithoutQueries() {
    assertThatThrownBy(() -> create(DONE + RUNNING, "{}", Duration.ZERO))
        .isInstanceOf(StorageException.Unavailable.class);
    assertThat(commands).doesNotContain("query-jobs");
  }

  private void create(String afterCreate, String job, Duration timeout) throws IOException {
    var socket = directory.resolve("qmp.sock");
    var replies =
        Map.of("blockdev-create", afterCreate, "query-jobs", "{\"return\":[%s]}\n".formatted(job));
    try (var listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      listener.bind(UnixDomainSocketAddress.of(socket));
      Thread.ofPlatform().daemon().start(new FutureTask<>(() -> serve(listener, replies)));
      try (var monitor = QemuMonitor.connect(socket)) {
        monitor.create(Map.of(), timeout);
      }
    }
  }

  /// Each read has one command, because the client waits for the reply.
  private boolean serve(ServerSocketChannel listener, Map<String, String> replies)
      throws IOException {
    try (var client = listener.accept()) {
      for (var buffer = ByteBuffer.allocate(4096); client.read(buffer.clear()) > 0; ) {
        var command =
            String.valueOf(
                Json.at(
                    Json.read(UTF_8.decode(buffer.flip()).toString().getBytes(UTF_8)), "execute"));
        commands.add(command);
        client.write(UTF_8.encode(replies.getOrDefault(command, DONE)));
      }
    }
    return true;
  }
}
