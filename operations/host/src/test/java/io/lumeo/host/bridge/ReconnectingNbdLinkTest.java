package io.lumeo.host.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.aio.NativeBuffer;
import io.lumeo.block.linux.Epoll;
import io.lumeo.block.linux.Errno;
import io.lumeo.nbd.client.LocalNbdExport.NegotiatedSocket;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdRequestLayout;
import io.lumeo.nbd.protocol.NbdSimpleReplyLayout;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReconnectingNbdLinkTest {
  /// More than a socket holds.
  private static final int WRITE_BYTES = FuseDiskMessage.MAX_IO_BYTES;

  private static final int MESSAGE_BYTES = NbdRequestLayout.BYTES + WRITE_BYTES;

  @Test
  void theBufferOfAWriteThatIsRefusedHalfwayCanBeReused(@TempDir Path directory)
      throws IOException {
    var address = UnixDomainSocketAddress.of(directory.resolve("socket"));
    var epoll = Epoll.open();
    try (var listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address);
        var link =
            new ReconnectingNbdLink(
                new BridgeTarget(directory.resolve("target")),
                new NegotiatedSocket(SocketChannel.open(address), 1 << 30, 0),
                epoll);
        var server = listener.accept()) {
      var buffer = new NativeBuffer(FuseDiskMessage.WRITE_DATA + WRITE_BYTES);
      write(link, 1, buffer);
      var refusal = new byte[NbdSimpleReplyLayout.BYTES];
      NbdSimpleReplyLayout.write(MemorySegment.ofArray(refusal), 0, Errno.ENOSPC, 1);
      server.write(ByteBuffer.wrap(refusal));
      var errors = new ArrayList<Integer>();
      link.receive((_, errno, _) -> errors.add(errno));
      assertThat(errors).containsExactly(Errno.ENOSPC);

      write(link, 2, buffer);

      var received = ByteBuffer.allocate(2 * MESSAGE_BYTES);
      while (received.hasRemaining()) {
        server.read(received);
        link.send();
      }
      for (int cookie = 1; cookie <= 2; cookie++) {
        int end = cookie * MESSAGE_BYTES;
        var expected = new byte[WRITE_BYTES];
        Arrays.fill(expected, (byte) cookie);
        assertThat(received.slice(end - WRITE_BYTES, WRITE_BYTES))
            .isEqualTo(ByteBuffer.wrap(expected));
      }
    } finally {
      epoll.close();
    }
  }

  private static void write(ReconnectingNbdLink link, int cookie, NativeBuffer buffer)
      throws IOException {
    buffer.segment().fill((byte) cookie);
    link.add(cookie, NbdCommand.WRITE, 0, 0, WRITE_BYTES, buffer);
    link.send();
  }
}
