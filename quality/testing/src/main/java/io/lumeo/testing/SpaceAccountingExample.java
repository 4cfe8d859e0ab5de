package io.lumeo.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/// Runs the space accounting example at full size on any two-datanode cluster: a thick 3 GiB volume
/// with two replicas, a snapshot and a thick clone.
public final class SpaceAccountingExample {
  /// For the masters: scans happen only when the example asks for one.
  public static final ClusterTimeouts TIMINGS =
      new ClusterTimeouts(
          ClusterTimeouts.STANDARD.heartbeat(),
          ClusterTimeouts.STANDARD.suspect(),
          ClusterTimeouts.STANDARD.down(),
          ClusterTimeouts.STANDARD.lease(),
          ClusterTimeouts.STANDARD.replica(),
          Duration.ofDays(1));

  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;

  /// A cluster that withholds provisioning commands from its datanodes until the test delivers
  /// them.
  public interface Cluster {
    <R extends Record> R call(ClusterAdminRequest<R> request) throws IOException;

    /// Fills a block at each offset with `value`, and flushes.
    void write(String volume, List<Long> offsets, int value) throws IOException;

    /// Returns the last command withheld from each datanode.
    Map<String, DatanodeRequest.SetProvisioning> withheld();

    void deliver(String datanode, DatanodeRequest.SetProvisioning command) throws IOException;

    /// Lets reports arrive, after which `check` must pass.
    void eventually(Check check) throws IOException;
  }

  /// An assertion about a cluster.
  @FunctionalInterface
  public interface Check {
    void run() throws IOException;
  }

  private final Cluster cluster;

  public SpaceAccountingExample(Cluster cluster) {
    this.cluster = cluster;
  }

  /// Runs the example in the replay profile, and checks the eight rows and the tables of all
  /// extents.
  public void inTheReplayProfile() throws IOException {
    cluster.call(new ClusterAdminRequest.SetSpaceProfile(true));
    create();
    writeEightExtents(1);
    scan();
    expectRow("6442450944 3221225472 0 0/6442450944 - -");
    assertEquals(firstTable("thick", 536870912), extents("volume1"));

    snapshot();
    scan();
    expectRow("6442450944 3221225472 0 6442450944/0 6442450944/0 -");

    writeEightExtents(2);
    expectRow("10737418240 5368709120 0 6442450944/0 6442450944/0 -");
    assertEquals(firstTable("thick", 536870912), extents("snap1"));
    assertEquals(secondTable(), extents("volume1"));

    scan();
    var toThin = withheld(true);
    expectRow("6442450944 3221225472 0 2147483648/4294967296 2147483648/4194304 -");
    assertEquals(firstTable("thin", 524288), extents("snap1"));

    cloneThick();
    expectRow("6442450944 3221225472 0 2147483648/4294967296 2147483648/4194304 -1/-1");
    assertEquals(firstTable("thin", 524288), extents("volume2"));

    scan();
    expectRow("10737418240 5368709120 0 2147483648/4294967296 6442450944/0 6442450944/0");
    assertEquals(firstTable("thick", 536870912), extents("volume2"));

    deliver(toThin);
    expectRow("10741612544 5370806272 2097152 2147483648/4294967296 6442450944/0 6442450944/0");

    deliver(withheld(false));
    expectRow("10737418240 5368709120 0 2147483648/4294967296 6442450944/0 6442450944/0");
    assertEquals(secondTable(), extents("volume1"));
  }

  /// Runs the example in the strict profile. Space is freed only after acknowledgment, and a clone
  /// is charged immediately.
  public void inTheStrictProfile() throws IOException {
    create();
    writeEightExtents(1);
    snapshot();
    writeEightExtents(2);
    scan();
    expectAllocated(10 * GIB);

    var toThin = withheld(true);
    deliver(toThin);
    expectAllocated(6 * GIB + 4 * MIB);

    cloneThick();
    expectAllocated(6 * GIB + 4 * MIB);
    assertEquals(4 * GIB - 4 * MIB, space().promisedBytes());

    scan();
    expectAllocated(10 * GIB);
    deliver(toThin);
    expectAllocated(10 * GIB);
    deliver(withheld(false));
    cluster.eventually(() -> assertEquals(0, space().thinUsedBytes()));
    expectAllocated(10 * GIB);
    assertEquals(0, space().promisedBytes());
  }

  private void create() throws IOException {
    var thick = new ClusterVolumeChange.Options(2, 1, true, null, false);
    submit(
        "create",
        new ClusterVolumeChange.Create("volume1", "volume1", 3 * GIB, thick, new TreeSet<>()));
  }

  private void snapshot() throws IOException {
    var snapshot =
        new ClusterVolumeChange.SnapshotSpec("volume1", "snap1", "snap1", new TreeSet<>());
    submit("snapshot", new ClusterVolumeChange.Snapshot(List.of(snapshot)));
  }

  private void cloneThick() throws IOException {
    submit(
        "clone",
        new ClusterVolumeChange.Clone("snap1", "volume2", "volume2", true, new TreeSet<>()));
  }

  private void submit(String id, ClusterVolumeChange change) throws IOException {
    cluster.call(new ClusterAdminRequest.Submit(id, change));
  }

  private void writeEightExtents(int value) throws IOException {
    cluster.write(
        "volume1", LongStream.range(0, 8).mapToObj(slot -> slot * 256 * MIB).toList(), value);
  }

  private void scan() throws IOException {
    cluster.call(new ClusterAdminRequest.ScanSpace());
  }

  /// The commands of both datanodes that make the eight extents thin, or thick.
  private Map<String, DatanodeRequest.SetProvisioning> withheld(boolean thin) throws IOException {
    var commands = new TreeMap<String, DatanodeRequest.SetProvisioning>();
    cluster.eventually(() -> {
      commands.putAll(cluster.withheld());
      assertEquals(
          List.of(8, 8),
          commands.values().stream()
              .filter(it -> it.thin() == thin)
              .map(it -> it.pids().size())
              .toList());
    });
    return commands;
  }

  private void deliver(Map<String, DatanodeRequest.SetProvisioning> commands) throws IOException {
    for (var command : commands.entrySet()) {
      cluster.deliver(command.getKey(), command.getValue());
    }
  }

  private void expectRow(String row) throws IOException {
    cluster.eventually(() -> assertEquals(row, row()));
  }

  private void expectAllocated(long bytes) throws IOException {
    cluster.eventually(() -> assertEquals(bytes, space().allocatedBytes()));
  }

  private ClusterStatus.SpaceUsage space() throws IOException {
    return cluster.call(new ClusterAdminRequest.GetStatus(false)).space();
  }

  /// The cluster, each node, its reported thin use, and shared/unique of the three volumes.
  private String row() throws IOException {
    var status = cluster.call(new ClusterAdminRequest.GetStatus(false));
    var node = status.datanodes().getFirst().space();
    assertEquals(node, status.datanodes().getLast().space());
    var row = new StringBuilder();
    row.append(
        "%d %d %d"
            .formatted(
                status.space().allocatedBytes(), node.allocatedBytes(), node.thinUsedBytes()));
    for (var name : List.of("volume1", "snap1", "volume2")) {
      var found = cluster.call(new ClusterAdminRequest.GetVolumes(List.of(name))).volumes();
      row.append(
          found.isEmpty()
              ? " -"
              : " " + found.getFirst().sharedBytes() + "/" + found.getFirst().uniqueBytes());
    }
    return row.toString();
  }

  private List<String> extents(String volume) throws IOException {
    return cluster.call(new ClusterAdminRequest.ListExtents(volume, 0, 100)).extents().stream()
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
