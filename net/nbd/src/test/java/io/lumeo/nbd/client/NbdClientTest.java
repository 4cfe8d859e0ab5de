package io.lumeo.nbd.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentState;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.ReadOnlyDevice;
import io.lumeo.block.StorageException;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.nbd.ForwardingDevice;
import io.lumeo.nbd.GatedDevice;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdLimits;
import io.lumeo.nbd.TestExports;
import io.lumeo.nbd.protocol.NbdRequestLayout;
import io.lumeo.nbd.server.NbdServer;
import io.lumeo.nbd.server.NbdServerFixture;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NbdClientTest {
  private static final int SIZE = NbdServerFixture.SIZE;

  private NbdServerFixture server;
  private NbdClient client;

  @BeforeEach
  void start() throws IOException {
    server = NbdServerFixture.ofMemory();
    client = NbdClient.connect(server.address(), "disk");
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    server.close();
    assertThat(server.exports.openCount()).as("exports left open").isZero();
  }

  @Test
  void aClientIsADeviceLikeTheOneServed() throws IOException {
    assertThat(client.sizeBytes()).isEqualTo(SIZE);
    assertThat(client.isReadOnly()).isFalse();
    assertThat(client.preferredBlockBytes()).isEqualTo(4096);
    byte[] bytes = random(70_000);
    client.write(123, MemorySegment.ofArray(bytes));
    client.flush();
    assertThat(read(client, 123, 70_000)).isEqualTo(bytes);
    assertThat(read(server.device, 123, 70_000)).isEqualTo(bytes);
  }

  @Test
  void discardsAndZeroesReachTheDevice() throws IOException {
    client.writeThrough(0, MemorySegment.ofArray(random(32_768)));
    client.discard(0, 16_384);
    client.writeZeroes(16_384, 8192, WriteZeroesMode.KEEP_ALLOCATED);
    client.writeZeroes(24_576, 8192, WriteZeroesMode.MAY_PUNCH);
    assertThat(read(server.device, 0, 32_768)).containsOnly(0);
  }

  @Test
  void extentsAreThoseOfTheDevice() throws IOException {
    client.write(65_536, MemorySegment.ofArray(random(4096)));
    var seen = new ArrayList<String>();
    client.extents(
        4096,
        131_072,
        (offset, bytes, state) -> {
          seen.add(offset + "+" + bytes + " " + state);
          return true;
        });
    assertThat(seen).containsExactly("4096+61440 HOLE", "65536+4096 DATA", "69632+65536 HOLE");
  }

  @Test
  void aVisitorMayStop() throws IOException {
    client.write(65_536, MemorySegment.ofArray(random(4096)));
    var seen = new ArrayList<ExtentState>();
    client.extents(
        0,
        SIZE,
        (_, _, state) -> {
          seen.add(state);
          return false;
        });
    assertThat(seen).containsExactly(ExtentState.HOLE);
  }

  @Test
  void rangesLongerThanAPayloadGoInPieces() throws IOException {
    var limits = NbdLimits.DEFAULT.withPayloadBytes(1 << 20);
    try (var small = NbdServerFixture.of(new MemoryDevice(SIZE), limits);
        var narrow = NbdClient.connect(small.address(), "disk")) {
      byte[] bytes = random(3_000_000);
      narrow.write(17, MemorySegment.ofArray(bytes));
      assertThat(read(narrow, 17, bytes.length)).isEqualTo(bytes);
      narrow.writeThrough(18, MemorySegment.ofArray(bytes));
      assertThat(read(narrow, 18, bytes.length)).isEqualTo(bytes);
    }
  }

  @Test
  void readsIntoAThreadConfinedSegment() throws IOException {
    byte[] bytes = random(5000);
    client.write(0, MemorySegment.ofArray(bytes));
    try (var arena = Arena.ofConfined()) {
      var target = arena.allocate(5000);
      client.read(0, target);
      assertThat(target.toArray(java.lang.foreign.ValueLayout.JAVA_BYTE)).isEqualTo(bytes);
      client.write(5000, target);
      assertThat(read(client, 5000, 5000)).isEqualTo(bytes);
    }
  }

  @Test
  void rangesOutsideTheDeviceAreRefused() {
    assertThatThrownBy(() -> read(client, SIZE - 1, 2))
        .isInstanceOf(StorageException.OutOfRange.class);
    assertThatThrownBy(() -> client.write(-1, MemorySegment.ofArray(new byte[1])))
        .isInstanceOf(StorageException.OutOfRange.class);
    assertThatThrownBy(() -> client.discard(0, SIZE + 1L))
        .isInstanceOf(StorageException.OutOfRange.class);
  }

  @Test
  void aReadOnlyExportIsAReadOnlyDevice() throws IOException {
    server.exports.with("frozen", new ReadOnlyDevice(new MemoryDevice(8192), "is frozen"));
    try (var frozen = NbdClient.connect(server.address(), "frozen")) {
      assertThat(frozen.isReadOnly()).isTrue();
      assertThat(read(frozen, 0, 8192)).containsOnly(0);
      assertThatThrownBy(() -> frozen.write(0, MemorySegment.ofArray(new byte[1])))
          .isInstanceOf(StorageException.ReadOnly.class);
    }
  }

  @Test
  void listReturnsNamesAndDescriptions() throws IOException {
    server.exports.with("another", new MemoryDevice(1));
    assertThat(NbdClient.list(server.address()))
        .containsExactly(
            new NbdExportInfo("another", "about another"), new NbdExportInfo("disk", "about disk"));
  }

  @Test
  void aNameThatIsNotExportedIsNotFound() {
    assertThatThrownBy(() -> NbdClient.connect(server.address(), "nothing"))
        .isInstanceOf(StorageException.NotFound.class)
        .hasMessageContaining("There is no export \"nothing\"");
  }

  @Test
  void aHostThatDoesNotExistIsNotFound() {
    var nowhere = InetSocketAddress.createUnresolved("nowhere.invalid", NbdServer.DEFAULT_PORT);
    assertThatThrownBy(() -> NbdClient.connect(nowhere, "disk"))
        .isInstanceOf(StorageException.NotFound.class)
        .hasMessageContaining("nowhere.invalid");
  }

  @Test
  void failuresOfTheDeviceKeepTheirKindAndMessage() throws IOException {
    failsAs(new StorageException.OutOfSpace("the pool is full"), StorageException.OutOfSpace.class);
    failsAs(new StorageException.ReadOnly("the pool is frozen"), StorageException.ReadOnly.class);
    failsAs(new StorageException.Unsupported("not here"), StorageException.Unsupported.class);
    failsAs(new StorageException.InvalidArgument("not so"), StorageException.InvalidArgument.class);
    failsAs(new StorageException.Unavailable("the pool has failed"), IOException.class);
    failsAs(new StorageException.Damaged("a block is damaged"), IOException.class);
    failsAs(new StorageException.Busy("in use"), IOException.class);
    failsAs(new StorageException.OutOfRange(1, 2, 0), StorageException.OutOfSpace.class);
    failsAs(new IOException("the disk is broken"), IOException.class);
  }

  private void failsAs(IOException failure, Class<? extends IOException> type) throws IOException {
    server.exports.with(
        "failing",
        new ForwardingDevice(new MemoryDevice(8192)) {
          @Override
          public void write(long offset, MemorySegment source) throws IOException {
            throw failure;
          }
        });
    try (var failing = NbdClient.connect(server.address(), "failing")) {
      assertThatThrownBy(() -> failing.write(0, MemorySegment.ofArray(new byte[1])))
          .isInstanceOf(type)
          .hasMessageContaining(failure.getMessage());
      assertThat(read(failing, 0, 1)).as("the connection lives on").containsOnly(0);
    }
  }

  @Test
  void aLostConnectionFailsEveryCall() throws Exception {
    server.close();
    assertThatThrownBy(() -> read(client, 0, 1))
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContaining("reconnect");
    assertThatThrownBy(client::flush).isInstanceOf(StorageException.Unavailable.class);
  }

  @Test
  void aClosedClientFailsEveryCall() throws Exception {
    client.close();
    client.close();
    assertThatThrownBy(() -> read(client, 0, 1))
        .isInstanceOf(StorageException.Unavailable.class)
        .hasMessageContaining("is closed");
  }

  /// A sender that the server does not read from holds the send lock.
  @Test
  void closeSucceedsWhileTheServerDoesNotRead() throws Exception {
    var gated = new GatedDevice(new MemoryDevice(64 << 20));
    var limits = NbdLimits.DEFAULT.withInFlight(1, 32 << 20, 64 << 20);
    try (var slow = NbdServerFixture.of(gated, limits);
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var stuck = NbdClient.connect(slow.address(), "disk");
      threads.execute(() -> writeTo(stuck, 0, 1));
      gated.awaitWaiting(1);
      var sender = Thread.ofPlatform().daemon().start(() -> writeTo(stuck, 1 << 20, 32 << 20));
      while (Arrays.stream(sender.getStackTrace())
          .noneMatch(frame -> frame.getMethodName().equals("writeFully"))) {
        Thread.onSpinWait();
      }
      var closing =
          threads.submit(() -> {
            stuck.close();
            return null;
          });
      try {
        closing.get(TestTimeouts.HANG.toSeconds(), TimeUnit.SECONDS);
      } finally {
        gated.release(100);
      }
    }
  }

  /// Unread requests may fill the socket to the last byte, and leave no sender with the lock.
  @Test
  void closeSendsNothingAfterAnUnansweredRequest(@TempDir Path directory) throws Exception {
    var address = UnixDomainSocketAddress.of(directory.resolve("silent"));
    var negotiated = new NbdNegotiatedParameters(SIZE, 0, 4096, 4096, false, false, "", "");
    try (var listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address);
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var stuck = NbdClient.start(NbdClient.open(address), address, "disk", negotiated);
      try (var received = Channels.newInputStream(listener.accept())) {
        var write = threads.submit(() -> writeTo(stuck, 0, 1));
        assertThat(received.readNBytes(NbdRequestLayout.BYTES + 1)).isNotEmpty();

        stuck.close();

        assertThat(received).isEmpty();
        assertThat(write).succeedsWithin(TestTimeouts.HANG);
      }
    }
  }

  /// Ignores the outcome.
  private static void writeTo(NbdClient to, long offset, int length) {
    assertThatThrownBy(() -> to.write(offset, MemorySegment.ofArray(new byte[length])))
        .isInstanceOf(StorageException.Unavailable.class);
  }

  @Test
  void interruptedThreadStillGetsItsReply() throws IOException {
    Thread.currentThread().interrupt();
    boolean interrupted;
    try {
      assertThat(read(client, 0, 100)).containsOnly(0);
    } finally {
      interrupted = Thread.interrupted();
    }
    assertThat(interrupted).as("still interrupted").isTrue();
  }

  @Test
  void manyThreadsShareAConnection() throws Exception {
    int pieceBytes = 32_768;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> all = new ArrayList<>();
      for (int i = 0; i < SIZE / pieceBytes; i++) {
        int piece = i;
        all.add(threads.submit(() -> writeAndReadBack(piece, pieceBytes)));
      }
      for (var one : all) {
        finish(one);
      }
    }
  }

  private Void writeAndReadBack(int piece, int pieceBytes) throws IOException {
    byte[] bytes = random(pieceBytes - piece);
    long offset = (long) piece * pieceBytes;
    client.write(offset, MemorySegment.ofArray(bytes));
    assertThat(read(client, offset, bytes.length)).isEqualTo(bytes);
    return null;
  }

  private static void finish(Future<?> one) throws InterruptedException, ExecutionException {
    one.get();
  }

  @Test
  void aUnixSocketServesAsWell(@TempDir Path directory) throws IOException {
    var address = UnixDomainSocketAddress.of(directory.resolve("nbd.sock"));
    var exports = TestExports.of("", new MemoryDevice(4096));
    try (var local = NbdServer.builder(exports).listen(address).start();
        var near = NbdClient.connect(local.addresses().getFirst(), "")) {
      assertThat(read(near, 0, 4096)).containsOnly(0);
    }
    assertThat(directory).isEmptyDirectory();
  }

  private static byte[] read(BlockDevice device, long offset, int length) throws IOException {
    byte[] bytes = new byte[length];
    device.read(offset, MemorySegment.ofArray(bytes));
    return bytes;
  }

  private static byte[] random(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }
}
