package io.lumeo.block.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.channels.SocketChannel;
import org.junit.jupiter.api.Test;

class ForeignSocketsTest {
  @Test
  void changesTheSocketsOfAProcess() throws IOException {
    try (var socket = SocketChannel.open()) {
      ForeignSockets.setKeepalive(ProcessHandle.current().pid(), 77);

      // This module does not read jdk.net, which has the constants.
      var idle =
          socket.supportedOptions().stream()
              .filter(it -> it.name().equals("TCP_KEEPIDLE"))
              .findFirst()
              .orElseThrow();
      assertThat((Object) socket.getOption(idle)).isEqualTo(77);
    }
  }

  @Test
  void missingProcessIsReported() {
    assertThatThrownBy(() -> ForeignSockets.setKeepalive(Integer.MAX_VALUE, 1))
        .hasMessageContaining("cannot access the sockets");
  }
}
