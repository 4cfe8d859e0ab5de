package io.lumeo.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class PlainHttpConnectionTest {
  private final byte[] data = new byte[(1 << 20) + 1];

  PlainHttpConnectionTest() {
    new Random(1).nextBytes(data);
  }

  @Test
  void aBodyThatHasArrivedIsReadInLargePieces() {
    var sizes = new ArrayList<Integer>();
    var socket =
        new ByteArrayInputStream(data) {
          @Override
          public synchronized int read(byte[] target, int offset, int length) {
            sizes.add(length);
            return super.read(target, offset, length);
          }
        };
    var reader = BulkConnectionContext.reader(socket);
    assertThat(reader.readBuffer(data.length).readBytes()).isEqualTo(data);
    assertThat(sizes).startsWith(8 << 10, 128 << 10).hasSize(9);
  }

  @Test
  void connectionsWithAndWithoutAThreadOfTheirOwnTransferBodies() throws IOException {
    var threads = new CopyOnWriteArrayList<Thread>();
    var sockets = new ArrayList<Socket>();
    try (var server = new HttpServer(HttpServer.Profile.FILES, HttpLimits.DEFAULT, Set.of())) {
      var address =
          server.listen(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
              null,
              request -> {
                threads.add(Thread.currentThread());
                var body = request.body().readAllBytes();
                return ApiResponse.streaming("", body.length, out -> out.write(body));
              });
      for (int count = 0; count <= HttpHandlerThreads.MAX_DEDICATED; count++) {
        sockets.add(new Socket(address.getAddress(), address.getPort()));
        echo(sockets.getLast(), 1);
      }
      assertThat(threads).doesNotHaveDuplicates().noneMatch(Thread::isVirtual);
      echo(sockets.getLast(), data.length);
      echo(sockets.getFirst(), data.length);
      echo(sockets.getFirst(), 8 << 10);
      assertThat(threads.getLast()).isSameAs(threads.getFirst());
    } finally {
      for (var socket : sockets) {
        socket.close();
      }
    }
  }

  private void echo(Socket socket, int lengthBytes) throws IOException {
    var head = "PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n".formatted(lengthBytes);
    socket.getOutputStream().write(head.getBytes(US_ASCII));
    socket.getOutputStream().write(data, 0, lengthBytes);
    assertThat(readHead(socket.getInputStream())).startsWith("HTTP/1.1 200");
    assertThat(socket.getInputStream().readNBytes(lengthBytes))
        .isEqualTo(Arrays.copyOf(data, lengthBytes));
  }

  private static String readHead(InputStream in) throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      assertThat(next).isNotNegative();
      head.append((char) next);
    }
    return head.toString();
  }
}
