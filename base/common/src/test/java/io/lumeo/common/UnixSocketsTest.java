package io.lumeo.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnixSocketsTest {
  @Test
  void aSocketFileWithoutAServerIsNotListening(@TempDir Path directory) throws IOException {
    var socket = directory.resolve("s");
    assertThat(UnixSockets.isListening(socket)).isFalse();

    try (var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(socket));
      assertThat(UnixSockets.isListening(socket)).isTrue();
    }

    assertThat(socket).exists();
    assertThat(UnixSockets.isListening(socket)).isFalse();
  }
}
