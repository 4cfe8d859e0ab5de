package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.cloneOf;
import static io.lumeo.cluster.metadata.ModelCluster.create;
import static io.lumeo.cluster.metadata.ModelCluster.options;
import static io.lumeo.cluster.metadata.ModelCluster.snapshot;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.lumeo.cluster.protocol.ExtentGeometry;
import java.util.List;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// The worked example of docs/design/cluster-space.md, in both profiles.
class SpaceAccountingExampleTest {
  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;

  private final ModelCluster cluster = ModelCluster.of(ExtentGeometry.STANDARD, 2, 400);

  @Test
  void theReplayProfileGivesTheEightRowsAndAllExtents() {
    cluster.apply(new ClusterMetadataCommand.SetProfile(SpaceAccountingProfile.REPLAY));
    createAndWrite();
    assertRow("6442450944 3221225472 0 0/6442450944");
    assertExtents(12, false);

    cluster.change(snapshot("volume1", "snap1"));
    cluster.scan();
    assertRow("6442450944 3221225472 0 6442450944/0 6442450944/0");
    assertExtents(12, false);

    writeEight();
    assertRow("10737418240 5368709120 0 6442450944/0 6442450944/0");
    assertExtents(20, false);

    cluster.scan();
    var toThin = cluster.provisions();
    assertRow("6442450944 3221225472 0 2147483648/4294967296 2147483648/4194304");
    assertExtents(20, true);

    cluster.change(cloneOf("snap1", "volume2", true));
    assertRow("6442450944 3221225472 0 2147483648/4294967296 2147483648/4194304 -1/-1");
    assertExtents(20, true);

    cluster.scan();
    var toThick = cluster.provisions();
    assertRow("10737418240 5368709120 0 2147483648/4294967296 6442450944/0 6442450944/0");
    assertExtents(20, false);

    toThin.run();
    cluster.report();
    assertRow("10741612544 5370806272 2097152 2147483648/4294967296 6442450944/0 6442450944/0");
    assertExtents(20, false);

    toThick.run();
    cluster.report();
    assertRow("10737418240 5368709120 0 2147483648/4294967296 6442450944/0 6442450944/0");
    assertExtents(20, false);
  }

  @Test
  void strictProfileChargesOnRequestAndFreesOnAcknowledgment() {
    runUntilThinConversion();
    assertSpace(10 * GIB, 0);
    cluster.report();
    assertSpace(10 * GIB, 0);

    cluster.provisions().run();
    cluster.report();
    assertSpace(6 * GIB + 4 * MIB, 0);

    cluster.change(cloneOf("snap1", "volume2", true));
    assertSpace(6 * GIB + 4 * MIB, 4 * GIB - 4 * MIB);

    cluster.scan();
    assertSpace(10 * GIB, 0);
    cluster.converge();
    assertSpace(10 * GIB, 0);
  }

  @Test
  void strictProfileIgnoresDelayedCommand() {
    runUntilThinConversion();
    var toThin = cluster.provisions();
    cluster.change(cloneOf("snap1", "volume2", true));
    cluster.scan();
    var toThick = cluster.provisions();

    for (var arrival : List.of(toThin, toThick, toThin)) {
      arrival.run();
      cluster.report();
      assertSpace(10 * GIB, 0);
    }
    assertEquals(List.of(), cluster.state.extentsToProvision("d1", 0, 100));
  }

  private void createAndWrite() {
    cluster.change(create("volume1", 3 * GIB, options(2, true)));
    writeEight();
    cluster.scan();
  }

  private void runUntilThinConversion() {
    createAndWrite();
    cluster.change(snapshot("volume1", "snap1"));
    writeEight();
    cluster.scan();
  }

  private void writeEight() {
    IntStream.range(0, 8).forEach(slot -> cluster.write("volume1", slot, 0));
    cluster.report();
  }

  private void assertSpace(long allocatedBytes, long promisedBytes) {
    assertEquals(allocatedBytes, cluster.allocatedBytes());
    assertEquals(promisedBytes, cluster.state.space().promisedBytes());
  }

  private void assertRow(String expected) {
    var node = cluster.state.space("d1").orElseThrow();
    assertEquals(node, cluster.state.space("d2").orElseThrow());
    var row = new StringJoiner(" ");
    row.add(cluster.allocatedBytes() + " " + node.allocatedBytes() + " " + node.thinUsedBytes());
    for (var name : List.of("volume1", "snap1", "volume2")) {
      cluster
          .state
          .volumeInfo(name)
          .ifPresent(info -> row.add(info.sharedBytes() + "/" + info.uniqueBytes()));
    }
    assertEquals(expected, row.toString());
  }

  private void assertExtents(int count, boolean firstEightThin) {
    var found = new TreeMap<Long, List<Object>>();
    for (var volume : cluster.state.volumes(null, 10)) {
      for (var each : cluster.state.extentInfos(volume.uuid(), 0, 100)) {
        found.put(
            each.slot().pid(),
            List.of(each.origin(), each.thin(), each.written(), each.costBytes()));
      }
    }
    var expected = new TreeMap<Long, List<Object>>();
    for (long pid = 1; pid <= count; pid++) {
      boolean thin = firstEightThin && pid <= 8;
      expected.put(
          pid,
          List.of(
              pid > 12 ? pid - 12 : 0, thin, pid <= 8 || pid > 12, thin ? 524_288L : 536_870_912L));
    }
    assertEquals(expected, found);
  }
}
