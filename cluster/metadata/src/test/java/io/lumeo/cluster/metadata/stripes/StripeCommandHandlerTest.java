package io.lumeo.cluster.metadata.stripes;

import static io.lumeo.cluster.metadata.ModelCluster.EXTENT;
import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static io.lumeo.cluster.metadata.ModelCluster.create;
import static io.lumeo.cluster.metadata.ModelCluster.options;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ExtentMetadata;
import io.lumeo.cluster.metadata.ModelCluster;
import io.lumeo.cluster.metadata.PlacementResult;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.status.ErasureCodingStatus;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StripeCommandHandlerTest {
  @Test
  void fragmentsGetAMachineEachAndAreSpreadOverZonesThoughOthersAreEmptier() {
    var cluster = new ModelCluster(TINY);
    List.of("a1", "a2", "b1", "c1", "d1")
        .forEach(id -> cluster.addNode(id, id.substring(0, 1), "east", 1000));
    seal(cluster, "v");
    assertThat(cluster.assertRejected(Code.REFUSED, begin("v", 3, 2)))
        .contains("3+2 needs 5 machines", "the cluster has 4");
    cluster.addNode("e1", "e", "west", 10);
    cluster.addNode("f1", "f", "west", 10);

    var fragments = code(cluster, "v", 2, 2);

    assertThat(fragments.stream().map(pid -> holder(cluster, pid).substring(0, 1)))
        .doesNotHaveDuplicates()
        .contains("e", "f");
  }

  @Test
  void neitherRepairNorSpreadingBringsTwoFragmentsToOneMachine() {
    var cluster = ModelCluster.of(TINY, 3, 10);
    seal(cluster, "v");
    var fragments = code(cluster, "v", 2, 1);
    long first = fragments.getFirst();
    var otherMachine = holder(cluster, fragments.getLast()).replace('d', 'h');
    cluster.addNode("twin", otherMachine, "another zone", 1000);

    assertThat(cluster.state.placeReplica(first, Set.of()))
        .isInstanceOf(PlacementResult.None.class);
    cluster.assertRejected(Code.STALE, new ClusterMetadataCommand.AddReplica(first, "twin"));
    assertThat(cluster.state.findSpreadMove(first)).isEmpty();
    assertThat(cluster.state.findPlacementViolations(0, 100).pids())
        .containsExactly(fragments.getLast());
    assertThat(cluster.state.findSpreadMove(fragments.getLast()).orElseThrow().to())
        .isEqualTo("twin");
  }

  @Test
  void replicasAreFreedOnlyForVerifiedFragments() {
    var cluster = ModelCluster.of(TINY, 4, 10);
    long original = seal(cluster, "v");
    cluster.apply(begin("v", 2, 1));
    cluster.assertRejected(Code.STALE, begin("v", 2, 1));
    cluster.assertRejected(Code.STALE, finish(cluster, "v"));
    assertThat(cluster.state.degradedExtents()).isZero();
    var fragments = buildFragments(cluster);
    var verified = finish(cluster, "v");

    var node = holder(cluster, fragments.getFirst());
    long version = cluster.extent(fragments.getFirst()).version();
    cluster.apply(
        new ClusterMetadataCommand.DropReplica(fragments.getFirst(), version, node, true));
    buildFragments(cluster);
    cluster.assertRejected(Code.STALE, verified);
    cluster.apply(new ClusterMetadataCommand.AbortErasureCoding("#v"));
    cluster.scan();

    assertThat(cluster.state.extentCount()).isOne();
    assertThat(cluster.extent("v", 0).pid()).isEqualTo(original);
    assertThat(code(cluster, "v", 2, 1)).doesNotContainAnyElementsOf(fragments);
    assertThat(cluster.state.extent(original)).isEmpty();
    cluster.assertRejected(Code.STALE, begin("v", 2, 1));
    cluster.assertRejected(Code.NOT_FOUND, new ClusterMetadataCommand.AbortErasureCoding("#v"));
  }

  @Test
  void leastRedundantStripeIsRepairedFirstAndKeepsRequiredFragments() {
    var cluster = ModelCluster.of(TINY, 4, 10);
    seal(cluster, "wide");
    seal(cluster, "narrow");
    var wide = code(cluster, "wide", 2, 2);
    var narrow = code(cluster, "narrow", 3, 1);

    cluster.apply(new ClusterMetadataCommand.SetLiveness("d1", false));

    var queue = cluster.state.extentsToRepair(10).stream().map(ExtentMetadata::pid).toList();
    assertThat(queue).hasSize(2);
    assertThat(narrow).contains(queue.getFirst());
    assertThat(wide).contains(queue.getLast());
    assertThat(cluster.state.unavailableExtents()).isZero();
    cluster.assertRejected(Code.REFUSED, new ClusterMetadataCommand.RemoveNode("d2"));
    cluster.apply(new ClusterMetadataCommand.RemoveNode("d1"));
    cluster.apply(new ClusterMetadataCommand.SetLiveness("d2", false));
    assertThat(cluster.state.degradedExtents()).isEqualTo(4);
    assertThat(cluster.state.unavailableExtents()).isEqualTo(2);
  }

  @Test
  void usableSpaceExcludesReserveAndParity() {
    var cluster = ModelCluster.of(TINY, 9, 100);
    seal(cluster, "v");
    code(cluster, "v", 6, 3);

    assertThat(cluster.state.stripes().status(List.of()).codes())
        .extracting(ErasureCodingStatus.SchemeUsage::usableBytes)
        .containsExactly(480 * EXTENT);
  }

  @Test
  void rejectsInvalidErasureCodingRequests() {
    var cluster = ModelCluster.of(TINY, 3, 10);
    seal(cluster, "v");
    cluster.assertRejected(Code.INVALID, begin("v", 1, 1));
    cluster.assertRejected(Code.INVALID, begin("v", 2, 0));
    cluster.assertRejected(Code.INVALID, begin("v", Integer.MAX_VALUE, 1));
    cluster.change(create("writable", 7 * EXTENT, options(3, true)));
    cluster.assertRejected(Code.STALE, begin("writable", 2, 1));
    cluster.node(holder(cluster, cluster.extent("v", 0).pid())).capacityBytes = 9 * EXTENT;
    cluster.report();
    cluster.assertRejected(Code.NO_SPACE, begin("v", 2, 1));
  }

  /// Creates a single-extent snapshot and returns its pid.
  private static long seal(ModelCluster cluster, String name) {
    cluster.change(create(name, EXTENT, options(1, false)));
    cluster.write(name, 0, 0, 1, 2, 3);
    cluster.change(
        new ClusterVolumeChange.Update("#" + name, null, List.of(), List.of(), null, true));
    cluster.converge();
    return cluster.extent(name, 0).pid();
  }

  private static ClusterMetadataCommand begin(String name, int data, int parity) {
    return new ClusterMetadataCommand.BeginErasureCoding(
        "#" + name, TINY.extentBlocks(), data, parity);
  }

  private static ClusterMetadataCommand finish(ModelCluster cluster, String name) {
    long version = cluster.state.stripes().unfinished().getFirst().version();
    return new ClusterMetadataCommand.FinishErasureCoding("#" + name, version);
  }

  /// Builds the fragments of the unfinished stripe and returns their pids.
  private static List<Long> buildFragments(ModelCluster cluster) {
    var fragments = cluster.state.stripes().unfinished().getFirst().stripe().fragments();
    for (var fragment : fragments) {
      var extent = cluster.extent(fragment.pid());
      var node = extent.located().getFirst();
      cluster.node(node).prepare(extent);
      cluster.node(node).write(extent.pid(), 0, 1);
      cluster.node(node).write(extent.pid(), 1, 1);
      cluster.apply(
          new ClusterMetadataCommand.MarkReplicaCurrent(extent.pid(), extent.version(), node));
    }
    return fragments.stream().map(ExtentMapEntry::pid).toList();
  }

  private static List<Long> code(ModelCluster cluster, String name, int data, int parity) {
    cluster.apply(begin(name, data, parity));
    var fragments = buildFragments(cluster);
    cluster.apply(finish(cluster, name));
    cluster.converge();
    return fragments;
  }

  private static String holder(ModelCluster cluster, long pid) {
    return cluster.extent(pid).current().getFirst();
  }
}
