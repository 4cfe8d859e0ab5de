package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.EXTENT;
import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static io.lumeo.cluster.metadata.ModelCluster.create;
import static io.lumeo.cluster.metadata.ModelCluster.image;
import static io.lumeo.cluster.metadata.ModelCluster.options;
import static io.lumeo.cluster.metadata.ModelCluster.snapshot;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.Slot;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.status.Enrolled;
import io.lumeo.cluster.protocol.status.RestoreReport;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Tests the reconciliation of a backup with replica reports, and the backup commands.
class SettlementTest {
  private final ModelCluster old = ModelCluster.of(TINY, 3, 100);
  private final ModelCluster restored = new ModelCluster(TINY);
  private final Map<Long, ReplicaLabel> labels = new HashMap<>();

  @Test
  void aVolumeGoesOnWithItsNewestExtentsAndTheRestIsKept() throws IOException {
    old.change(create("v", EXTENT, options(3, false)));
    long parent = write("v", 0);
    var backup = image(old.state);
    old.change(snapshot("v", "s"));
    long child = write("v", 0);
    old.change(new VolumeChange.Grow("#v", 2 * EXTENT));
    long grown = write("v", 1);

    var report = restore(backup, "d1", "d2", "d3");

    assertEquals(List.of(child, grown), pids("v"));
    assertEquals(Extent.Phase.RECOVERING, restored.extent(child).phase());
    assertEquals(List.of(new RestoreReport.Changed("v", 2, 0)), report.volumes());
    var found = report.found().getFirst();
    assertEquals(RestoreReport.Kind.EARLIER_CONTENT, found.kind());
    assertTrue(restored.state.isWanted(parent, "d1"));
    assertTrue(restored.state.lastDecision() > old.state.lastDecision());
    restored.apply(new Command.DiscardFound(found.id()));
    assertFalse(restored.state.isWanted(parent, "d1"));
  }

  @Test
  void aNewVolumeIsKeptOnItsOnlyDatanodeUntilItIsAdopted() throws IOException {
    var backup = image(old.state);
    old.change(create("v", 2 * EXTENT, options(1, false)));
    long pid = write("v", 1);
    var id = restore(backup, "d1", "d2", "d3").found().getFirst().id();

    restored.refuse(Code.REFUSED, new Command.RemoveNode(old.extent(pid).current().getFirst()));
    restored.refuse(Code.NOT_FOUND, new Command.AdoptFound("x", "#w", "w", null, Instant.EPOCH));
    var adoption = new Command.AdoptFound(id, "#w", "w", null, Instant.EPOCH);
    restored.apply(adoption);
    restored.apply(adoption);

    assertEquals(pid, pids("w").getLast());
    assertEquals(0, restored.state.foundExtents());
  }

  @Test
  void anExtentThatNobodyHasReportedIsNeverReadFromAReplicaThatTurnsUp() throws IOException {
    old.change(create("v", EXTENT, options(1, false)));
    long pid = write("v", 0);
    var holder = old.extent(pid).current().getFirst();

    var report = restore(image(old.state));

    assertEquals(List.of(new RestoreReport.Changed("v", 0, 1)), report.volumes());
    assertTrue(restored.extent(pid).generation() > old.state.lastDecision());
    assertEquals(List.of(holder), restored.state.nodes().stream().map(Node::id).toList());
    assertFalse(restored.state.isAdmitted(holder));
    restored.apply(new Command.Admit(holder));
    assertTrue(restored.state.isAdmitted(holder));
  }

  @Test
  void revocationsSinceTheBackupHoldUnlessTheAuthorityIsNew() throws IOException {
    var before = new Peer(Peer.Role.GATEWAY, "before");
    var since = new Enrolled(new Peer(Peer.Role.GATEWAY, "since"), 1);
    old.apply(new Command.Revoke(before));
    var census = new Census();

    census.setRevoked(List.of(since));
    assertEquals(List.of(new Enrolled(before, 1), since), settled(census).enrolled());
    census.setRevoked(null);
    assertEquals(List.of(), settled(census).enrolled());
  }

  @Test
  void theAccessKeysOfABackupAreSuspendedOnceAndItsBucketsAreNot() throws IOException {
    Map.of("s3/key/A", "a", "s3/key/B", "suspended b", "s3/bucket/c", "c")
        .forEach((key, value) ->
            old.apply(
                new Command.ChangeFiles(
                    0, new FileChange.SetProperty(key, null, value), Instant.EPOCH)));

    assertEquals(List.of("A", "B"), restore(image(old.state), "d1").suspendedKeys());

    assertEquals(
        Map.of("s3/key/A", "suspended a", "s3/key/B", "suspended b", "s3/bucket/c", "c"),
        restored.state.files().properties(new FileRequest.ListProperties("s3/", "", 9)).values());
  }

  @Test
  void onlyABlankStateIsReplacedAndOnlyByAWholeOne() {
    var whole = Base64.getEncoder().encodeToString(image(old.state));

    old.refuse(Code.STALE, new Command.LoadState(0, whole, true));
    restored.refuse(Code.STALE, new Command.LoadState(1, whole, true));
    restored.refuse(Code.DAMAGED, new Command.LoadState(0, whole.substring(0, 40), true));
  }

  @Test
  void aFrozenExtentIsNeitherWrittenNorDeletedUntilTheThaw() {
    old.change(create("v", EXTENT, options(3, false)));
    long epoch = old.attach("v");
    var open = old.open("v", epoch, 0);
    old.refuse(Code.BUSY, new Command.Freeze("b"));
    old.apply(
        new Command.CloseExtents("#v", epoch, List.of(open.pid()), List.of(open.generation())));

    old.apply(new Command.Freeze("b"));

    old.refuse(Code.REFUSED, new Command.Freeze("other"));
    assertNotEquals(open.pid(), old.open("v", epoch, 0).pid());
    old.scan();
    old.apply(new Command.Thaw("other"));
    assertTrue(old.state.isWanted(open.pid(), "d1"));
    old.apply(new Command.Thaw("b"));
    assertFalse(old.state.isWanted(open.pid(), "d1"));
  }

  /// Opens and closes a slot's extent, and returns its pid.
  private long write(String name, int slot) {
    long epoch = old.attach(name);
    var extent = old.open(name, epoch, slot);
    labels.put(extent.pid(), old.state.label(extent.pid()));
    old.apply(
        new Command.CloseExtents(
            "#" + name, epoch, List.of(extent.pid()), List.of(extent.generation())));
    old.apply(new Command.EndLease("#" + name, epoch));
    return extent.pid();
  }

  private RestoreReport restore(byte[] backup, String... heard) throws IOException {
    var census = new Census();
    for (var node : heard) {
      var reports =
          old.state.writtenExtents().stream()
              .filter(extent -> extent.current().contains(node))
              .map(this::report)
              .toList();
      census.add(
          old.state.node(node).orElseThrow().status(), new DatanodeRequest.Highest(0, 0), reports);
    }
    var text =
        Base64.getEncoder()
            .encodeToString(Settlement.settle(TINY, backup, census, 0, Instant.EPOCH));
    restored.apply(new Command.LoadState(0, text.substring(0, 40), false));
    assertTrue(restored.state.isLoading());
    restored.apply(new Command.LoadState(1, text.substring(40), true));
    return restored.state.restoreReport(List.of()).orElseThrow();
  }

  private ClusterState settled(Census census) throws IOException {
    var state = new ClusterState(TINY);
    state.load(
        new ByteArrayInputStream(
            Settlement.settle(TINY, image(old.state), census, 0, Instant.EPOCH)));
    return state;
  }

  private ReplicaReport report(Extent extent) {
    long generation = extent.generation();
    return new ReplicaReport(
        extent.pid(),
        ReplicaState.COMPLETE,
        generation,
        generation,
        true,
        0,
        1,
        0,
        1,
        labels.get(extent.pid()));
  }

  private List<Long> pids(String name) {
    return restored.state.slots("#" + name, 0, 10).stream().map(Slot::pid).toList();
  }
}
