package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static io.lumeo.cluster.metadata.ModelCluster.image;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.status.VolumeSpaceBreakdown;
import io.lumeo.testing.SeededTest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

class ClusterStateFuzzTest {
  private static final int ALL = Integer.MAX_VALUE;

  private final ClusterState state = new ClusterState(TINY);

  /// A second state receives the encoded commands and is reloaded periodically; only the first runs
  /// previews.
  @SeededTest(seeds = 20, nightly = 1000)
  void invariantsHoldAndReloadedStateBehavesIdentically(Random random) throws IOException {
    var commands = new RandomCommandGenerator(random, state);
    var twin = new ClusterState(TINY);
    for (int step = 0; step < 600; step++) {
      var command = commands.next();
      var before = image(state);
      if (random.nextInt(20) == 0) {
        twin.load(new ByteArrayInputStream(before));
        verifyQueries();
      }
      var outcome = state.apply(command);

      assertEquals(
          outcome,
          twin.apply(
              ClusterMetadataCommandCodec.decode(ClusterMetadataCommandCodec.encode(command))));
      assertArrayEquals(
          outcome instanceof ClusterMetadataCommandResult.Rejected ? before : image(twin),
          image(state),
          command::toString);
      assertEquals(List.of(), state.invariantViolations(), command::toString);
      if (command instanceof ClusterMetadataCommand.ScanSpace) {
        state
            .volumes(null, ALL)
            .forEach(each -> assertTrue(each.sharedBytes() >= 0 && each.uniqueBytes() >= 0));
      }
    }
  }

  /// The indexes must match a full scan of the extents.
  private void verifyQueries() throws ClusterException {
    var extents = new TreeMap<Long, ExtentMetadata>();
    for (var volume : state.volumes(null, ALL)) {
      state
          .slots(volume.uuid(), 0, ALL)
          .forEach(slot -> extents.put(slot.pid(), state.extent(slot.pid()).orElseThrow()));
      long costBytes =
          state.extentInfos(volume.uuid(), 0, ALL).stream()
              .mapToLong(ClusterAdminRequest.ExtentInfo::costBytes)
              .sum();
      assertEquals(
          costBytes,
          state.explain(volume.name()).parts().stream()
              .mapToLong(VolumeSpaceBreakdown.ExtentGroup::costBytes)
              .sum());
    }
    var written = extents.values().stream().filter(ExtentMetadata::written).toList();
    assertEquals(
        written.stream().filter(each -> up(each).size() < each.replicas()).count(),
        state.degradedExtents());
    assertEquals(
        written.stream().filter(each -> up(each).isEmpty()).count(), state.unavailableExtents());
    assertEquals(
        written.stream().filter(each -> each.phase() == ExtentMetadata.Phase.OPEN).toList(),
        state.openExtents(0, ALL));
    assertEquals(
        written.stream().filter(this::needsRepair).collect(Collectors.toSet()),
        Set.copyOf(state.extentsToRepair(ALL)));
    for (var node : state.datanodes()) {
      var id = node.status().node();
      assertEquals(
          written.stream()
              .noneMatch(each -> each.current().contains(id) && List.of(id).containsAll(up(each))),
          node.safeToStop());
    }
    for (var extent : written) {
      if (state.placeReplica(extent.pid(), Set.of()) instanceof PlacementResult.Found found) {
        assertFalse(extent.located().contains(found.node()));
      }
      state
          .surplusReplica(extent.pid())
          .ifPresent(id -> assertNotEquals(List.of(id), extent.current()));
    }
    state
        .nextMove()
        .ifPresent(
            move -> assertTrue(state.shouldKeepReplica(move.pids().getFirst(), move.from())));
  }

  private List<String> up(ExtentMetadata extent) {
    return extent.current().stream().filter(id -> state.node(id).orElseThrow().up()).toList();
  }

  private boolean needsRepair(ExtentMetadata extent) {
    return extent.located().size() != extent.replicas()
        || !extent.current().equals(extent.located())
        || extent.located().stream()
            .map(id -> state.node(id).orElseThrow())
            .anyMatch(node ->
                node.mode() == NodeMode.DECOMMISSIONING
                    || (!node.up() && node.mode() != NodeMode.MAINTENANCE));
  }
}
