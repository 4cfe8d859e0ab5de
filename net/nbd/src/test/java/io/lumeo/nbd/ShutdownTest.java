package io.lumeo.nbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.MemoryDevice;
import io.lumeo.block.StorageException;
import io.lumeo.nbd.RawNbdClient.SimpleReply;
import io.lumeo.nbd.protocol.NbdCommand;
import io.lumeo.nbd.protocol.NbdError;
import io.lumeo.nbd.server.NbdServer;
import io.lumeo.nbd.server.NbdServerFixture;
import io.lumeo.testing.CrashingDisk;
import io.lumeo.testing.DiskFault;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShutdownTest {
  private final GatedDevice device = new GatedDevice(new MemoryDevice(NbdServerFixture.SIZE));

  @Test
  void inFlightRequestsCompleteAndNewOnesAreRejected() throws Exception {
    var server = NbdServerFixture.of(device);
    try (var client = server.simple()) {
      client.write(0, 1, 0, new byte[] {1, 2, 3});
      client.request(NbdCommand.FLUSH, 0, 2, 0, 0);
      device.awaitWaiting(2);
      var closing = Thread.ofVirtual().start(server::close);
      assertThat(firstReadError(client)).isEqualTo(NbdError.ESHUTDOWN.code());
      device.release(2);
      Set<SimpleReply> finished = new HashSet<>();
      finished.add(client.simpleReply());
      finished.add(client.simpleReply());
      assertThat(finished).containsExactlyInAnyOrder(new SimpleReply(0, 1), new SimpleReply(0, 2));
      client.assertDisconnected();
      closing.join();
    }
    assertThat(server.exports.openCount()).isZero();
  }

  @Test
  void restartLeavesNewRequestsForTheClientToResend() throws Exception {
    var server = NbdServerFixture.of(device);
    try (var client = server.simple();
        var idle = server.simple()) {
      client.request(NbdCommand.FLUSH, 0, 1, 0, 0);
      device.awaitWaiting(1);
      var closing = Thread.ofVirtual().start(server.server::closeForRestart);
      idle.assertDisconnected();
      // More than the sockets hold, so the server has seen it before the flush ends.
      client.write(0, 2, 8192, new byte[16 << 20]);
      device.release(1);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 1));
      client.assertDisconnected();
      closing.join();
    }
  }

  @Test
  void restartLeavesAWriteWithoutSpaceForTheClientToResend() throws IOException {
    var full = new CrashingDisk(NbdServerFixture.SIZE);
    var refused = new Semaphore(0);
    full.inject((operation, _, _) -> {
      if (operation == DiskFault.Operation.WRITE) {
        refused.release();
        throw new StorageException.OutOfSpace("the wait was ended");
      }
    });
    var server = NbdServerFixture.of(full);
    try (var client = server.simple()) {
      server.server.prepareForRestart();
      client.write(0, 1, 0, new byte[512]);
      refused.acquireUninterruptibly();
      client.request(NbdCommand.FLUSH, 0, 2, 0, 0);
      assertThat(client.simpleReply()).isEqualTo(new SimpleReply(0, 2));
      server.server.closeForRestart();
      client.assertDisconnected();
    }
  }

  /// Sends reads until the server starts rejecting them.
  private static int firstReadError(RawNbdClient client) throws IOException {
    while (true) {
      client.request(NbdCommand.READ, 0, 3, 8192, 1);
      int error = client.simpleReply().error();
      if (error != 0) {
        return error;
      }
      client.receive(1);
    }
  }

  @Test
  void idleConnectionIsClosedImmediately() throws IOException {
    var server = NbdServerFixture.of(device);
    try (var client = server.simple();
        var negotiating = RawNbdClient.negotiating(server.address())) {
      server.close();
      client.assertDisconnected();
      negotiating.assertDisconnected();
    }
    assertThat(server.server.statistics().connections()).isZero();
  }

  @Test
  void closedServerAcceptsNoConnections() throws IOException {
    var server = NbdServerFixture.of(device);
    server.close();
    // Refused, or disconnected if it was already in the closing socket's backlog.
    assertThatThrownBy(server::simple).isInstanceOf(IOException.class);
  }

  @Test
  void closingTwiceIsAllowed() throws IOException {
    var server = NbdServerFixture.of(device);
    server.close();
    server.close();
  }

  @Test
  void connectionsAreClosedAfterTheTimeout() throws Exception {
    var limits = NbdLimits.DEFAULT.withShutdown(Duration.ofMillis(50));
    var server = NbdServerFixture.of(device, limits);
    try (var client = server.simple()) {
      client.request(NbdCommand.FLUSH, 0, 2, 0, 0);
      device.awaitWaiting(1);
      server.close();
      client.assertDisconnected();
    } finally {
      device.release(1);
    }
  }

  @Test
  void anInterruptEndsTheWaitForConnections() throws Exception {
    var server = NbdServerFixture.of(device);
    try (var client = server.simple()) {
      client.request(NbdCommand.FLUSH, 0, 2, 0, 0);
      device.awaitWaiting(1);
      Thread.currentThread().interrupt();
      server.close();
      assertThat(Thread.interrupted()).isTrue();
      client.assertDisconnected();
    } finally {
      device.release(1);
    }
  }

  @Test
  void aSocketLeftBehindIsReplacedAndOneInUseIsNot(@TempDir Path directory) throws IOException {
    var path = directory.resolve("nbd.sock");
    var address = UnixDomainSocketAddress.of(path);
    var exports = TestExports.of("disk", device);
    try (var dead =
        java.nio.channels.ServerSocketChannel.open(java.net.StandardProtocolFamily.UNIX)) {
      dead.bind(address);
    }
    assertThat(path).exists();
    try (var first = NbdServer.builder(exports).listen(address).start()) {
      assertThat(first.addresses()).hasSize(1);
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
          .isEqualTo("rw-------");
      var second = NbdServer.builder(exports).listen(address);
      assertThatThrownBy(second::start).isInstanceOf(StorageException.Busy.class);
      try (var client = RawNbdClient.simple(address, "disk")) {
        client.request(NbdCommand.READ, 0, 1, 8192, 1);
        assertThat(client.simpleReply().error()).isZero();
      }
    }
    assertThat(path).doesNotExist();
  }

  @Test
  void aFileInTheWayIsNotReplaced(@TempDir Path directory) throws IOException {
    var path = Files.createFile(directory.resolve("precious"));
    var builder =
        NbdServer.builder(TestExports.of("disk", device)).listen(UnixDomainSocketAddress.of(path));
    assertThatThrownBy(builder::start)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("Cannot listen on");
    assertThat(path).exists();
  }
}
