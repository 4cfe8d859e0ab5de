package io.lumeo.simulation;

import static io.lumeo.simulation.HolderStorage.BLOCK;
import static io.lumeo.simulation.HolderStorage.VOLUME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.WriteZeroesMode;
import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.block.holder.TcpEndpoints;
import io.lumeo.cluster.protocol.PeerIdentity.Role;
import io.lumeo.nbd.NbdControlRequest.RequestedHolder;
import io.lumeo.nbd.NbdExportName;
import io.lumeo.nbd.writer.ClientProgram;
import io.lumeo.nbd.writer.HolderConnection;
import io.lumeo.nbd.writer.HolderRegistry;
import io.lumeo.nbd.writer.NbdPeer;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Clients that outlive crashes of a simulated cluster. They never flush, reconnect through any
/// gateway, and must read every change that has completed. A killed datanode loses what it has not
/// flushed, so a crash is also a power failure.
class SurvivingClientsTest {
  private static final int STEPS = 60;
  private static final int VOLUME_BYTES = 8 * BLOCK;

  private record ClientType(String export, NbdPeer.Trust trust, ClientProgram program) {}

  private final byte[] expected = new byte[VOLUME_BYTES];
  private HolderStorage.OnCluster storage;
  private SimulatedCluster cluster;
  private Random random;
  private ClientType type;
  private HolderConnection connection;

  @SeededTest(seeds = 4)
  void guest(Random seeded) throws Exception {
    run(new ClientType("reconnect/v", NbdPeer.Trust.OWNER, ClientProgram.LOCAL_CONSUMER), seeded);
  }

  @SeededTest(seeds = 4)
  void guestWithThePlainName(Random seeded) throws Exception {
    run(new ClientType("v", NbdPeer.Trust.OWNER, ClientProgram.LOCAL_CONSUMER), seeded);
  }

  @SeededTest(seeds = 4)
  void remoteMount(Random seeded) throws Exception {
    run(new ClientType("reconnect/v#id", NbdPeer.Trust.REMOTE, ClientProgram.UNKNOWN), seeded);
  }

  /// Shows that the crashes do lose unflushed writes.
  @Test
  void clientThatIsTakenForACopyToolLosesWrites() {
    var misjudged = new ClientType("v", NbdPeer.Trust.OWNER, ClientProgram.COPY_TOOL);

    assertThatThrownBy(
            () -> {
              for (int seed = 0; seed < 10; seed++) {
                run(misjudged, new Random(seed));
              }
            })
        .hasMessageContaining("completed changes");
  }

  @Test
  void readWaitsForTheDatanodesHoweverLongTheyAreDown() throws Exception {
    start(new ClientType("v", NbdPeer.Trust.OWNER, ClientProgram.LOCAL_CONSUMER), new Random(1));
    storage.call(this::write);
    var datanodes = cluster.names(Role.DATANODE);
    datanodes.forEach(cluster::kill);
    cluster
        .loop(cluster.leader())
        .schedule(Duration.ofMinutes(3), () -> datanodes.forEach(cluster::start));

    assertThat(storage.call(this::readAll, Duration.ofMillis(200))).isEqualTo(expected);
  }

  private void run(ClientType tested, Random seeded) throws Exception {
    start(tested, seeded);
    for (int step = 0; step < STEPS; step++) {
      switch (random.nextInt(10)) {
        case 0 -> crash();
        case 1 -> storage.call(this::trim);
        case 2 -> storage.call(this::zero);
        default -> storage.call(this::write);
      }
    }
    crash();
  }

  private void start(ClientType tested, Random seeded) throws Exception {
    type = tested;
    random = seeded;
    storage = new HolderStorage.OnCluster(seeded);
    cluster = storage.cluster();
    Arrays.fill(expected, (byte) 0);
    connection = storage.call(this::connect);
  }

  /// Kills all gateways, and either every other node or a random part of them.
  private void crash() throws Exception {
    boolean isTotal = random.nextBoolean();
    var victims =
        cluster.names().stream()
            .filter(
                it -> isTotal || SimulatedCluster.role(it) == Role.GATEWAY || random.nextBoolean())
            .toList();
    victims.forEach(cluster::kill);
    victims.forEach(cluster::start);
    cluster.run(Duration.ofSeconds(10));
    connection = storage.call(this::connect);
    assertThat(storage.call(this::readAll))
        .as("completed changes after a crash of %s", victims)
        .isEqualTo(expected);
  }

  private HolderConnection connect() throws IOException {
    var exports = storage.exports(random.nextInt(storage.servers()));
    var registry = new HolderRegistry(Objects.requireNonNull(exports.holderStore()), Duration.ZERO);
    var name = NbdExportName.parse(type.export);
    var peer =
        new NbdPeer(
            "client",
            "host",
            type.trust,
            type.program,
            HolderLifetime.ofProcess(ProcessHandle.current().pid()),
            new TcpEndpoints("192.0.2.1", 10809, 40000),
            () -> {});
    var export = name.reconnects() ? exports.openReconnecting(VOLUME) : exports.open(VOLUME);
    if (!name.holder().isEmpty() && export.holders().find(name.holder()).isEmpty()) {
      registry.attach(
          export, new RequestedHolder(name.holder(), true, "host", "machine", null), peer, false);
    }
    return registry.connect(export, name, peer);
  }

  private Void write() throws IOException {
    int offset = random.nextInt(VOLUME_BYTES);
    var data = new byte[1 + random.nextInt(VOLUME_BYTES - offset)];
    random.nextBytes(data);
    connection.write(offset, MemorySegment.ofArray(data));
    System.arraycopy(data, 0, expected, offset, data.length);
    return null;
  }

  private Void zero() throws IOException {
    int offset = random.nextInt(VOLUME_BYTES);
    int length = 1 + random.nextInt(VOLUME_BYTES - offset);
    connection.writeZeroes(offset, length, WriteZeroesMode.MAY_PUNCH);
    Arrays.fill(expected, offset, offset + length, (byte) 0);
    return null;
  }

  private Void trim() throws IOException {
    int offset = random.nextInt(VOLUME_BYTES / BLOCK) * BLOCK;
    connection.discard(offset, BLOCK);
    Arrays.fill(expected, offset, offset + BLOCK, (byte) 0);
    return null;
  }

  private byte[] readAll() throws IOException {
    var found = new byte[VOLUME_BYTES];
    connection.read(0, MemorySegment.ofArray(found));
    return found;
  }
}
