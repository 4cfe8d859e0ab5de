package io.lumeo.simulation;

import static io.lumeo.simulation.SimulatedCluster.filled;
import static io.lumeo.simulation.SimulatedCluster.thin;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.IoLimits;
import io.lumeo.block.StorageException;
import io.lumeo.block.aio.IoQueue;
import io.lumeo.block.aio.IoQueue.Direction;
import io.lumeo.block.aio.IoResult;
import io.lumeo.block.holder.TcpEndpoints;
import io.lumeo.cluster.gateway.GatewayNbdExports;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.nbd.NbdControlRequest;
import io.lumeo.nbd.NbdControlRequest.Operation;
import io.lumeo.nbd.NbdControlRequest.RequestedHolder;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportInfo;
import io.lumeo.nbd.NbdExportName;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.nbd.server.NbdServer;
import io.lumeo.nbd.writer.ClientProgram;
import io.lumeo.nbd.writer.HolderRegistry;
import io.lumeo.nbd.writer.NbdPeer;
import io.lumeo.simulation.SimulatedCluster.Shape;
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyTags;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The blocking side of a gateway, and the real NBD server on it. The clients have threads of their
/// own, while that of the test moves the cluster's clock.
class GatewayNbdExportsTest {
  private static final int BLOCK = 4096;
  private static final int EXTENT = 8 * BLOCK;

  private final SimulatedCluster cluster =
      new SimulatedCluster(
          new Random(1), new Shape(new ExtentGeometry(BLOCK, 8), 1, 3, 2, 1, 1 << 22));
  private final List<NbdServer> servers = new ArrayList<>();
  private final List<SocketAddress> addresses = new ArrayList<>();

  private interface Client {
    void run() throws Exception;
  }

  @BeforeEach
  void serve(@TempDir Path directory) throws IOException {
    cluster.create("data", 3, thin(3));
    for (var name : List.of("gateway-1", "gateway-2")) {
      var address = UnixDomainSocketAddress.of(directory.resolve(name));
      servers.add(
          NbdServer.builder(new GatewayNbdExports(cluster.gateway(name)))
              .writerGrace(Duration.ofMillis(100))
              .listen(address)
              .start());
      addresses.add(address);
    }
  }

  @AfterEach
  void stop() throws Exception {
    beside(() -> servers.forEach(NbdServer::close));
  }

  @Test
  void idleMountIsNotTakenForTheSourceOfAMigration() throws Exception {
    beside(() -> {
      attach(addresses.getFirst(), "1", true);
      try (var mount = NbdClient.connect(addresses.getFirst(), "data#1");
          var guest = NbdClient.connect(addresses.getLast(), "reconnect/data")) {
        assertThatThrownBy(() -> write(guest, 0, BLOCK, 2)).hasMessageContaining("is attached by");
        write(mount, 0, BLOCK, 1);
      }
    });
  }

  @Test
  void guestThatBootsAtAnotherGatewayDoesNotDisplaceAnIdleOne() throws Exception {
    beside(() -> {
      try (var first = NbdClient.connect(addresses.getFirst(), "reconnect/data");
          var second = NbdClient.connect(addresses.getLast(), "reconnect/data")) {
        write(first, 0, BLOCK, 1);
        first.flush();
        assertThat(read(second, 0, BLOCK)).isEqualTo(filled(BLOCK, 1));

        assertThatThrownBy(() -> write(second, 0, BLOCK, 2))
            .hasMessageContaining("being written through another gateway");
        write(first, 0, BLOCK, 3);
        assertThat(read(second, 0, BLOCK)).isEqualTo(filled(BLOCK, 3));
      }
    });
  }

  @Test
  void mastersThatWereRolledBackDoNotMakeAGrantLookRevoked() throws Exception {
    int entries = cluster.log.size();
    beside(() -> {
      try (var volume = cluster.gateway("gateway-1").attach("data")) {
        write(volume, 0, BLOCK, 1);
        volume.flush();
      }
    });
    cluster.run(Duration.ofSeconds(2));
    cluster.rollBackMasters(entries);
    cluster.run(Duration.ofSeconds(30));

    beside(() ->
        assertThatThrownBy(new GatewayNbdExports(cluster.gateway("gateway-2"))::grants)
            .hasMessageContaining("safe mode"));
  }

  @Test
  void remoteAttachmentHoldsAtEveryGatewayUntilItIsTakenOver() throws Exception {
    beside(() -> {
      attach(addresses.getFirst(), "1", true);
      try (var guest = NbdClient.connect(addresses.getLast(), "reconnect/data")) {
        assertThatThrownBy(() -> write(guest, 0, BLOCK, 9))
            .hasMessageContaining("attached by local@host1");
      }
      try (var first = NbdClient.connect(addresses.getFirst(), "reconnect/data#1")) {
        write(first, 0, BLOCK, 1);
        assertThatThrownBy(() -> attach(addresses.getLast(), "2", true))
            .hasMessageContaining("attached by local@host1");

        assertThatThrownBy(() -> control(addresses.getLast(), Operation.ATTACH, "clone", "1", true))
            .hasMessageContaining("being written through another gateway");
        write(first, 0, BLOCK, 1);

        // The server's threads need real time, in which a simulated deadline may pass.
        Awaitility.await()
            .atMost(TestTimeouts.HANG)
            .ignoreExceptions()
            .untilAsserted(() -> control(addresses.getLast(), Operation.TAKE_OVER, "2", "2", true));
        assertThatThrownBy(() -> write(first, 0, BLOCK, 9)).isInstanceOf(IOException.class);
      }
      try (var second = NbdClient.connect(addresses.getLast(), "reconnect/data#2");
          var returned = NbdClient.connect(addresses.getFirst(), "reconnect/data#1")) {
        assertThatThrownBy(() -> write(returned, 0, BLOCK, 9)).hasMessageContaining("taken over");
        assertThat(read(second, 0, BLOCK)).isEqualTo(filled(BLOCK, 1));
        write(second, 0, BLOCK, 2);
      }
    });
  }

  @Test
  void writeAfterAForcedDetachFailsBeforeItsGatewayHasHeardOfIt() throws Exception {
    var exports = new GatewayNbdExports(cluster.gateway("gateway-1"));
    var peer =
        new NbdPeer(
            "client",
            "host",
            NbdPeer.Trust.REMOTE,
            ClientProgram.UNKNOWN,
            null,
            new TcpEndpoints("192.0.2.1", 10809, 40000),
            () -> {});
    var name = NbdExportName.parse("reconnect/data");
    var guest = new AtomicReference<BlockDevice>();
    try (var registry = new HolderRegistry(exports.holderStore(), Duration.ZERO)) {
      beside(() -> {
        guest.set(registry.connect(exports.openReconnecting("data"), name, peer));
        write(guest.get(), 0, BLOCK, 1);
        guest.get().flush();
      });
      cluster.partition(List.of("gateway-1"), cluster.names(PeerIdentity.Role.MASTER));
      var held = cluster.state().holders("data");
      cluster.submit(
          new ClusterVolumeChange.SetHolders("data", held, held.detach(_ -> true), true));

      var late = new FutureTask<>(() -> write(guest.get(), 0, BLOCK, 2));
      var writer = Thread.ofPlatform().daemon().start(late);
      Awaitility.await()
          .atMost(TestTimeouts.HANG)
          .until(() -> writer.getState() == Thread.State.WAITING);
      cluster.network.heal();

      beside(() -> {
        assertThatThrownBy(late::get).hasCauseInstanceOf(StorageException.Denied.class);
        try (var export = exports.open("data")) {
          assertThat(read(export.device(), 0, BLOCK)).isEqualTo(filled(BLOCK, 1));
        }
      });
    }
  }

  @Test
  void readOnlyMountsExcludeAWriterWithoutAnEntryAtAnyGateway() throws Exception {
    var patiently = Awaitility.await().atMost(TestTimeouts.HANG).ignoreExceptions();
    beside(() -> {
      try (var program = NbdClient.connect(addresses.getFirst(), "data")) {
        write(program, 0, BLOCK, 1);
        program.flush();
        for (var gateway : addresses) {
          assertThatThrownBy(() -> attach(gateway, "1", false))
              .hasMessageMatching(".*(being written|gateway-1).*");
        }
      }
      patiently.untilAsserted(() -> attach(addresses.getFirst(), "1", false));
      try (var first = NbdClient.connect(addresses.getFirst(), "reconnect/data#1")) {
        attach(addresses.getLast(), "2", false);
        try (var second = NbdClient.connect(addresses.getLast(), "reconnect/data#2");
            var program = NbdClient.connect(addresses.getLast(), "data")) {
          assertThatThrownBy(() -> write(program, 0, BLOCK, 2)).hasMessageContaining("read-only");
          assertThat(read(first, 0, BLOCK)).isEqualTo(filled(BLOCK, 1));
          assertThat(read(second, 0, BLOCK)).isEqualTo(filled(BLOCK, 1));
        }
      }
    });
  }

  @Test
  void readerYieldsTheLeaseOnceNoWriterIsConnected() throws Exception {
    var patiently = Awaitility.await().atMost(TestTimeouts.HANG).ignoreExceptions();
    beside(() -> {
      try (var reader = NbdClient.connect(addresses.getFirst(), "shared/reconnect/data")) {
        try (var guest = NbdClient.connect(addresses.getFirst(), "reconnect/data")) {
          write(guest, 0, BLOCK, 1);
          guest.flush();
          assertThatThrownBy(() -> attach(addresses.getLast(), "2", true))
              .hasMessageContaining("(guest)");
        }
        try (var successor =
            patiently.until(
                () -> NbdClient.connect(addresses.getLast(), "reconnect/data"), _ -> true)) {
          write(successor, 0, BLOCK, 2);
          assertThat(read(reader, 0, BLOCK)).isEqualTo(filled(BLOCK, 2));
        }
        patiently.untilAsserted(() -> {
          assertThat(read(reader, 0, BLOCK)).isEqualTo(filled(BLOCK, 2)); // takes a free lease
          attach(addresses.getLast(), "2", true);
        });
      }
    });
  }

  @Test
  void connectionsShareOneVolumeAndWriteItAtOnce() throws Exception {
    beside(() -> {
      try (var one = NbdClient.connect(addresses.getFirst(), "data");
          var other = NbdClient.connect(addresses.getFirst(), "data");
          var writers = Executors.newVirtualThreadPerTaskExecutor()) {
        var writes = new ArrayList<Future<?>>();
        for (int block = 0; block < 24; block++) {
          int value = block;
          writes.add(writers.submit(() -> write(one, (long) value * BLOCK, BLOCK, value)));
        }
        for (var write : writes) {
          write.get();
        }
        other.flush();

        for (int block = 0; block < 24; block++) {
          assertThat(read(other, (long) block * BLOCK, BLOCK)).isEqualTo(filled(BLOCK, block));
        }
      }
    });
  }

  @Test
  void ioLimitsReachTheHolderAndAStandby() throws Exception {
    var limits = new IoLimits(100, 1 << 20);
    var open = new ArrayList<NbdExport>();
    beside(() -> open.add(new GatewayNbdExports(cluster.gateway("gateway-1")).open("data")));
    assertThat(open.getFirst().ioLimits()).isEqualTo(IoLimits.NONE);

    cluster.submit(
        new ClusterVolumeChange.Update(
            "data",
            null,
            List.copyOf(
                PropertyTags.encode(
                    List.of(),
                    PropertyValues.of(PropertyTable.MAX_IOPS, limits.maxIops())
                        .with(PropertyTable.MAX_BANDWIDTH, limits.maxBytesPerSecond()))),
            List.of(),
            null,
            null));
    cluster.runUntil("the next renewal", () -> open.getFirst().ioLimits().equals(limits));
    beside(() -> {
      try (var _ = open.getFirst();
          var standby =
              new GatewayNbdExports(cluster.gateway("gateway-2")).openReconnecting("data")) {
        assertThat(standby.ioLimits()).isEqualTo(limits);
      }
    });
  }

  @Test
  void snapshotsAreNotListedButReadAtEveryGateway() throws Exception {
    var volume = cluster.attach("gateway-1", "data");
    cluster.write(volume, 0, BLOCK, 1);
    cluster.snapshot("data", "monday");
    cluster.write(volume, 0, BLOCK, 2);

    beside(() -> {
      assertThat(NbdClient.list(addresses.getLast()))
          .containsExactly(new NbdExportInfo("data", "volume"));
      try (var snapshot = NbdClient.connect(addresses.getLast(), "monday")) {
        assertThat(snapshot.isReadOnly()).isTrue();
        assertThat(read(snapshot, 0, BLOCK)).isEqualTo(filled(BLOCK, 1));
      }
    });
  }

  @Test
  void onlyAReconnectingClientMayOpenAVolumeThatIsInUseElsewhere() throws Exception {
    beside(() -> {
      try (var _ = NbdClient.connect(addresses.getFirst(), "data")) {
        assertThatThrownBy(() -> NbdClient.connect(addresses.getLast(), "data"))
            .hasMessageContaining("gateway-1");
      }
    });
  }

  @Test
  void aStandbyReadsThroughTheHolderAndWritesOnceItHasLeft() throws Exception {
    beside(() -> {
      var source = NbdClient.connect(addresses.getFirst(), "reconnect/data");
      try (var destination = NbdClient.connect(addresses.getLast(), "reconnect/data")) {
        try (source) {
          var _ = write(source, 0, 3 * EXTENT, 1);
          assertThat(read(destination, BLOCK + 1, 2 * EXTENT)).isEqualTo(filled(2 * EXTENT, 1));
        }
        // Simulated deadlines may pass while the server's threads are not scheduled.
        Awaitility.await()
            .atMost(TestTimeouts.HANG)
            .until(() -> servers.getFirst().statistics().connections() == 0);

        var _ = write(destination, 0, BLOCK, 2);

        assertThat(read(destination, 0, BLOCK)).isEqualTo(filled(BLOCK, 2));
      }
    });
  }

  @Test
  void submittedRequestsCompleteOnTheirQueueWithoutABlockingCall() throws Exception {
    var attached = new AtomicReference<BlockDevice>();
    beside(() -> attached.set(cluster.gateway("gateway-1").attach("data")));
    var written = MemorySegment.ofArray(filled(2 * BLOCK, 7));
    var found = MemorySegment.ofArray(filled(4 * BLOCK, 9));

    assertThat(submit(attached.get(), Direction.WRITE, EXTENT - BLOCK, written).isDone()).isTrue();
    written.fill((byte) 8); // the gateway has its own copy
    assertThat(submit(attached.get(), Direction.READ, EXTENT - 2 * BLOCK, found).isDone()).isTrue();

    var expected = new byte[4 * BLOCK];
    Arrays.fill(expected, BLOCK, 3 * BLOCK, (byte) 7);
    assertThat(found.toArray(ValueLayout.JAVA_BYTE)).isEqualTo(expected);
    assertThat(submit(attached.get(), Direction.READ, 3 * EXTENT, found).failure())
        .isInstanceOf(StorageException.OutOfRange.class);

    List.of("datanode-1", "datanode-2", "datanode-3").forEach(cluster::kill);
    var outage = new CompletableFuture<IoResult>();
    attached.get().submit(Direction.READ, EXTENT, found, new InlineQueue(), outage::complete);
    cluster.run(Duration.ofMinutes(3));
    assertThatThrownBy(outage.resultNow()::needsRepeat).hasMessageContaining("no replica");
  }

  /// Runs on the thread that moves the cluster's clock, where a blocking call would never return.
  private IoResult submit(BlockDevice device, Direction direction, long offset, MemorySegment data)
      throws IOException {
    var result = new CompletableFuture<IoResult>();
    device.submit(direction, offset, data, new InlineQueue(), result::complete);
    return cluster.await(result);
  }

  private static final class InlineQueue implements IoQueue {
    @Override
    public void execute(Runnable task) {
      task.run();
    }

    @Override
    public void submit(
        Direction direction, int descriptor, long offset, MemorySegment pages, LongConsumer done) {
      throw new AssertionError("a gateway has no disk");
    }
  }

  @Test
  void aRefusalSaysWhy() throws Exception {
    var _ = cluster.attach("gateway-1", "data");

    beside(() -> {
      assertThatThrownBy(() -> cluster.gateway("gateway-2").attach("data"))
          .isInstanceOf(StorageException.Busy.class)
          .hasMessageContaining("in use at gateway gateway-1");
      assertThatThrownBy(() -> NbdClient.connect(addresses.getLast(), "none"))
          .isInstanceOf(StorageException.NotFound.class)
          .hasMessageContaining("volume none does not exist");
    });
  }

  @Test
  void discardFreesFullBlocksAndKeepsPartialOnes() throws Exception {
    beside(() -> {
      try (var volume = cluster.gateway("gateway-1").attach("data")) {
        var _ = write(volume, EXTENT - 2 * BLOCK, 4 * BLOCK, 1);

        volume.discard(EXTENT - BLOCK - 1, 2 * BLOCK + 2);

        var reported = new ArrayList<String>();
        volume.extents(0, 3 * EXTENT, into(reported));
        assertThat(reported)
            .containsExactly(
                "0+6 HOLE",
                "6+1 SHARED",
                "7+1 HOLE",
                "8+1 HOLE",
                "9+1 SHARED",
                "10+6 HOLE",
                "16+8 HOLE");
        assertThat(read(volume, EXTENT - BLOCK - 1, 2)).containsExactly(1, 0);
      }
    });
  }

  @Test
  void reportsDifferencesBetweenTwoSnapshots() throws Exception {
    var volume = cluster.attach("gateway-1", "data");
    cluster.write(volume, 0, 2 * EXTENT, 1);
    cluster.snapshot("data", "monday");
    cluster.write(volume, BLOCK, 1, 2);
    cluster.await(volume.trim(3 * BLOCK, 2 * BLOCK));
    cluster.write(volume, 2 * EXTENT, BLOCK, 2);
    cluster.snapshot("data", "tuesday");

    beside(() -> {
      try (var monday = cluster.gateway("gateway-2").attach("monday");
          var tuesday = cluster.gateway("gateway-2").attach("tuesday")) {
        var reported = new ArrayList<String>();
        tuesday.changesSince(monday, 0, 3 * EXTENT, into(reported));

        assertThat(reported).containsExactly("1+1 DATA", "3+2 HOLE", "16+1 DATA");
        assertThatThrownBy(() -> write(monday, 0, 1, 3))
            .isInstanceOf(StorageException.ReadOnly.class);
      }
    });
  }

  private void beside(Client client) throws Exception {
    var task =
        new FutureTask<>(() -> {
          client.run();
          return Ack.OK;
        });
    Thread.ofPlatform().daemon().start(task);
    long deadline = System.nanoTime() + TestTimeouts.HANG.toNanos();
    while (!task.isDone() && System.nanoTime() - deadline < 0) {
      cluster.run(Duration.ofMillis(1));
    }
    task.get(0, TimeUnit.SECONDS);
  }

  private static ExtentVisitor into(List<String> reported) {
    return (offset, length, state) ->
        reported.add("%d+%d %s".formatted(offset / BLOCK, length / BLOCK, state));
  }

  private static Ack write(BlockDevice device, long offset, int lengthBytes, int value)
      throws IOException {
    device.write(offset, MemorySegment.ofArray(filled(lengthBytes, value)));
    return Ack.OK;
  }

  private static byte[] read(BlockDevice device, long offset, int lengthBytes) throws IOException {
    var bytes = new byte[lengthBytes];
    device.read(offset, MemorySegment.ofArray(bytes));
    return bytes;
  }

  private static void attach(SocketAddress gateway, String id, boolean writable)
      throws IOException {
    control(gateway, Operation.ATTACH, id, id, writable);
  }

  private static void control(
      SocketAddress gateway, Operation operation, String id, String machine, boolean writable)
      throws IOException {
    var holder = new RequestedHolder(id, writable, "host" + machine, machine, null);
    var _ =
        NbdClient.control(gateway, new NbdControlRequest(operation, "data", holder), null, null);
  }
}
