package io.lumeo.simulation;

import static io.lumeo.simulation.Scenario.seconds;
import static io.lumeo.simulation.SimulatedCluster.thick;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.gateway.AttachedVolume;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterStatus;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.Timings;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.simulation.SimulatedCluster.Shape;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// The worked example of space, step by step, asked of running masters and datanodes at the real
/// sizes: two datanodes, a thick volume of 3 GiB in two replicas, a snapshot, and a thick clone.
class SpaceOfARunningClusterTest {
  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;
  private static final long EXTENT = 256 * MIB;
  private static final int BLOCK = 256 << 10;

  /// Scans happen only when the test asks for one.
  private final SimulatedCluster cluster =
      new SimulatedCluster(
          new Random(1),
          new Shape(Geometry.STANDARD, 3, 2, 1, 1, 100 * GIB),
          new Timings(
              Timings.STANDARD.heartbeat(),
              Timings.STANDARD.suspect(),
              Timings.STANDARD.down(),
              Timings.STANDARD.lease(),
              Timings.STANDARD.replica(),
              Duration.ofDays(1)));

  /// The last command to make extents thin or thick that was kept from each datanode.
  private final Map<String, DatanodeRequest.Provision> withheld = new TreeMap<>();

  @Test
  void theReplayProfileGivesTheEightRows() throws IOException {
    cluster.call(new AdminRequest.SetSpaceProfile(true));
    withholdProvisioning();
    cluster.create("volume1", 12, thick(2));
    var volume = cluster.attach("gateway-1", "volume1");
    writeEightExtents(volume, 1);
    scan();
    assertThat(row()).isEqualTo("6442450944 3221225472 0 0/6442450944 - -");
    assertThat(extents("volume1")).isEqualTo(firstTable("thick", 536870912));

    cluster.snapshot("volume1", "snap1");
    scan();
    assertThat(row()).isEqualTo("6442450944 3221225472 0 6442450944/0 6442450944/0 -");

    writeEightExtents(volume, 2);
    assertThat(row()).isEqualTo("10737418240 5368709120 0 6442450944/0 6442450944/0 -");
    assertThat(extents("snap1")).isEqualTo(firstTable("thick", 536870912));
    assertThat(extents("volume1")).isEqualTo(secondTable());

    scan();
    var toThin = Map.copyOf(withheld);
    assertThat(row())
        .isEqualTo("6442450944 3221225472 0 2147483648/4294967296 2147483648/4194304 -");
    assertThat(extents("snap1")).isEqualTo(firstTable("thin", 524288));

    cloneThick();
    assertThat(row())
        .isEqualTo("6442450944 3221225472 0 2147483648/4294967296 2147483648/4194304 -1/-1");
    assertThat(extents("volume2")).isEqualTo(firstTable("thin", 524288));

    scan();
    assertThat(row())
        .isEqualTo("10737418240 5368709120 0 2147483648/4294967296 6442450944/0 6442450944/0");
    assertThat(extents("volume2")).isEqualTo(firstTable("thick", 536870912));

    deliver(toThin);
    assertThat(row())
        .isEqualTo(
            "10741612544 5370806272 2097152 2147483648/4294967296 6442450944/0 6442450944/0");

    deliver(Map.copyOf(withheld));
    assertThat(row())
        .isEqualTo("10737418240 5368709120 0 2147483648/4294967296 6442450944/0 6442450944/0");
    assertThat(extents("volume1")).isEqualTo(secondTable());
  }

  @Test
  void theStrictProfileFreesOnlyWhatIsAcknowledgedAndChargesACloneAtOnce() throws IOException {
    withholdProvisioning();
    cluster.create("volume1", 12, thick(2));
    var volume = cluster.attach("gateway-1", "volume1");
    writeEightExtents(volume, 1);
    cluster.snapshot("volume1", "snap1");
    writeEightExtents(volume, 2);
    scan();
    assertThat(space().allocatedBytes()).isEqualTo(10 * GIB);

    var toThin = Map.copyOf(withheld);
    deliver(toThin);
    assertThat(space().allocatedBytes()).isEqualTo(6 * GIB + 4 * MIB);

    cloneThick();
    assertThat(space().allocatedBytes()).isEqualTo(6 * GIB + 4 * MIB);
    assertThat(space().promisedBytes()).isEqualTo(4 * GIB - 4 * MIB);

    scan();
    assertThat(space().allocatedBytes()).isEqualTo(10 * GIB);
    deliver(toThin);
    assertThat(space().allocatedBytes()).isEqualTo(10 * GIB);
    deliver(Map.copyOf(withheld));
    assertThat(space().allocatedBytes()).isEqualTo(10 * GIB);
    assertThat(space().promisedBytes()).isZero();
    assertThat(space().thinUsedBytes()).isZero();
  }

  private void withholdProvisioning() {
    cluster.intercept((from, to, request, service) -> {
      if (request instanceof DatanodeRequest.Provision provision) {
        withheld.put(to, provision);
        return new CompletableFuture<Done>();
      }
      return service.handle(from, request);
    });
  }

  private void deliver(Map<String, DatanodeRequest.Provision> commands) throws IOException {
    assertThat(commands).hasSize(2);
    for (var command : new TreeMap<>(commands).entrySet()) {
      cluster.await(
          cluster
              .datanode(command.getKey())
              .handle(new Peer(Peer.Role.MASTER, "late"), command.getValue()));
    }
    letReportsArrive();
  }

  private void writeEightExtents(AttachedVolume volume, int value) throws IOException {
    for (int slot = 0; slot < 8; slot++) {
      cluster.write(volume, slot * EXTENT, BLOCK, value);
    }
    cluster.await(volume.flush());
    letReportsArrive();
  }

  private void cloneThick() throws IOException {
    cluster.submit(new VolumeChange.Clone("snap1", "volume2", "volume2", true, new TreeSet<>()));
  }

  private void scan() throws IOException {
    cluster.call(new AdminRequest.Scan());
    letReportsArrive();
  }

  private void letReportsArrive() {
    cluster.run(seconds(7));
  }

  private ClusterStatus.Space space() throws IOException {
    return cluster.call(new AdminRequest.Status(false)).space();
  }

  /// The cluster, each node, its reported thin use, and shared/unique of the three volumes.
  private String row() throws IOException {
    var status = cluster.call(new AdminRequest.Status(false));
    var node = status.datanodes().getFirst().space();
    assertThat(status.datanodes().getLast().space()).isEqualTo(node);
    var row = new StringBuilder();
    row.append(
        "%d %d %d"
            .formatted(
                status.space().allocatedBytes(), node.allocatedBytes(), node.thinUsedBytes()));
    for (var name : List.of("volume1", "snap1", "volume2")) {
      var found = cluster.call(new AdminRequest.GetVolumes(List.of(name))).volumes();
      row.append(
          found.isEmpty()
              ? " -"
              : " " + found.getFirst().sharedBytes() + "/" + found.getFirst().uniqueBytes());
    }
    return row.toString();
  }

  private List<String> extents(String volume) throws IOException {
    return cluster.call(new AdminRequest.ListExtents(volume, 0, 100)).extents().stream()
        .map(it ->
            extent(
                it.slot().pid(),
                it.origin(),
                it.thin() ? "thin" : "thick",
                it.written(),
                it.costBytes()))
        .toList();
  }

  private static List<String> firstTable(String kind, long costBytes) {
    return table(slot -> extent(slot, 0, kind, true, costBytes));
  }

  private static List<String> secondTable() {
    return table(slot -> extent(slot + 12, slot, "thick", true, 536870912));
  }

  /// Eight extents that were written, and four that never were.
  private static List<String> table(LongFunction<String> written) {
    return LongStream.rangeClosed(1, 12)
        .mapToObj(
            slot -> slot <= 8 ? written.apply(slot) : extent(slot, 0, "thick", false, 536870912))
        .toList();
  }

  private static String extent(
      long pid, long origin, String kind, boolean written, long costBytes) {
    return "%d from %d, %s, %s, %d"
        .formatted(pid, origin, kind, written ? "written" : "never written", costBytes);
  }
}
