package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.EXTENT;
import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static io.lumeo.cluster.metadata.ModelCluster.cloneOf;
import static io.lumeo.cluster.metadata.ModelCluster.create;
import static io.lumeo.cluster.metadata.ModelCluster.image;
import static io.lumeo.cluster.metadata.ModelCluster.options;
import static io.lumeo.cluster.metadata.ModelCluster.snapshot;
import static io.lumeo.cluster.metadata.ModelCluster.trash;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.metadata.rules.Decisions;
import io.lumeo.cluster.metadata.tables.Invariants;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Lease;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.status.Enrolled;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class ClusterStateTest {
  private final ModelCluster cluster = ModelCluster.of(TINY, 3, 100);
  private final ClusterState state = cluster.state;

  ClusterStateTest() {
    cluster.change(create("v", 2 * EXTENT, options(3, false)));
  }

  @Test
  void volumesAndSnapshotsCannotOutgrowTheMemoryOfTheMasters() {
    var tables = new Tables(TINY, new Tables.Limits(5, 9));
    var decisions = new Decisions(tables);
    Function<VolumeChange, Outcome> make = change -> decisions.apply(cluster.command(change));
    assertInstanceOf(Outcome.Applied.class, make.apply(create("a", 4 * EXTENT, options(1, false))));
    assertInstanceOf(Outcome.Applied.class, make.apply(ModelCluster.snapshot("a", "first")));

    for (var change :
        List.of(
            create("b", 2 * EXTENT, options(1, false)),
            new VolumeChange.Grow("#a", 6 * EXTENT),
            ModelCluster.snapshot("a", "second"),
            ModelCluster.cloneOf("a", "clone", null))) {
      assertEquals(
          Code.REFUSED, assertInstanceOf(Outcome.Refused.class, make.apply(change)).code());
    }

    assertInstanceOf(Outcome.Applied.class, make.apply(create("b", EXTENT, options(1, false))));
    assertEquals(List.of(), new Invariants(tables).violations());
  }

  @Test
  void aSuccessorGetsTheLeaseOnlyAfterRecoveryAndThePredecessorChangesNothing() {
    long epoch = cluster.attach("v");
    var extent = cluster.open("v", epoch, 0);
    var begun = cluster.apply(new Command.BeginOpen("#v", epoch, 0));
    var successor = new Command.GrantLease("#v", "g2", "g2:1", 1, 1);
    cluster.refuse(Code.BUSY, successor);

    cluster.apply(new Command.EndLease("#v", epoch));
    cluster.refuse(Code.BUSY, successor);
    cluster.refuse(
        Code.LEASE_LOST,
        new Command.CommitOpen("#v", epoch, 0, 1, begun.decision(), extent.current()));

    long overtaken = cluster.apply(new Command.BeginRecovery(List.of(1L, 2L))).decision();
    var recovery = cluster.apply(new Command.BeginRecovery(List.of(1L, 2L)));
    assertEquals(List.of(1L), recovery.pids());
    var outcome = List.of(new Command.Recovered(1, List.of("d2")));
    assertEquals(List.of(), cluster.apply(new Command.CommitRecovery(overtaken, outcome)).pids());
    cluster.apply(new Command.CommitRecovery(recovery.decision(), outcome));

    assertEquals(List.of("d2"), cluster.extent(1).current());
    long next = cluster.apply(successor).decision();
    assertEquals(List.of(new Holder(new Lease("#v", next), "g2", "g2:1", 1, 1)), state.leases());
  }

  @Test
  void aStruckReplicaBecomesCurrentOnlyByASyncThatNothingOvertook() {
    cluster.write("v", 0, 0);
    cluster.apply(new Command.SetLiveness("d1", false));
    cluster.write("v", 0, 0);
    var synced = new Command.ReplicaSynced(1, cluster.extent(1).version(), "d1");

    long epoch = cluster.attach("v");
    long generation = cluster.apply(new Command.BeginOpen("#v", epoch, 0)).decision();
    cluster.refuse(
        Code.STALE, new Command.CommitOpen("#v", epoch, 0, 1, generation, List.of("d1", "d2")));
    cluster.refuse(Code.STALE, synced);
    cluster.refuse(Code.BUSY, new Command.ReplicaSynced(1, cluster.extent(1).version(), "d1"));

    cluster.apply(new Command.EndLease("#v", epoch));
    cluster.copy(1, "d1");
    assertEquals(3, cluster.extent(1).current().size());
  }

  @Test
  void theLastCurrentReplicaIsNeverDropped() {
    cluster.write("v", 0, 0);
    cluster.apply(new Command.RemoveNode("d1"));
    cluster.apply(new Command.DropReplica(1, cluster.extent(1).version(), "d2", true));

    cluster.refuse(
        Code.REFUSED, new Command.DropReplica(1, cluster.extent(1).version(), "d3", true));
    cluster.refuse(Code.REFUSED, new Command.RemoveNode("d3"));
    cluster.change(new VolumeChange.Delete("#v"));
    cluster.apply(new Command.RemoveNode("d3"));
  }

  @Test
  void aChildBeingMadeIsNoGarbageAndTakesItsSlotOnlyWhenCommitted() {
    cluster.write("v", 0, 0);
    cluster.change(snapshot("v", "s"));
    long epoch = cluster.attach("v");
    long child = cluster.apply(new Command.BeginOpen("#v", epoch, 0)).pid();
    cluster.scan();

    assertTrue(state.isWanted(child, "d1"));
    assertEquals(1, cluster.extent("v", 0).pid());
    assertEquals(Optional.of(cluster.extent(1)), state.parent(child));
    cluster.refuse(Code.BUSY, snapshot("v", "t"));
    assertEquals(child, cluster.apply(new Command.BeginOpen("#v", epoch, 0)).pid());

    cluster.apply(new Command.AbandonOpen(child, cluster.extent(child).version()));
    assertFalse(state.isWanted(child, "d1"));
    assertEquals(child + 1, cluster.open("v", epoch, 0).pid());
    assertEquals(1, cluster.extent("s", 0).pid());
  }

  @Test
  void aBatchIsAllOrNothingAndARepeatChangesNothing() {
    cluster.refuse(
        Code.ALREADY_EXISTS,
        new VolumeChange.Batch(
            List.of(cloneOf("v", "c", true), new VolumeChange.Delete("#v"), snapshot("c", "c"))));

    var command = cluster.command(snapshot("v", "s"));
    var first = cluster.apply(command);
    var before = image(state);
    assertEquals(first, cluster.apply(command));
    assertArrayEquals(before, image(state));
    assertEquals(2, state.volumeChanges());
  }

  @Test
  void originsFollowSnapshotsNotVolumes() {
    cluster.change(snapshot("v", "s"));
    cluster.change(cloneOf("s", "ofSnapshot", null));
    cluster.change(cloneOf("v", "ofVolume", null));
    cluster.change(new VolumeChange.Rollback("#v", "#s"));

    assertEquals("#v", cluster.info("s").origin());
    assertEquals("#s", cluster.info("ofSnapshot").origin());
    assertNull(cluster.info("ofVolume").origin());
    assertEquals("#s", cluster.info("v").origin());
    assertEquals(
        List.of("ofVolume", "s"),
        state.volumes("#ofSnapshot", 2).stream().map(VolumeInfo::name).toList());
    assertEquals(
        Set.of("#v"),
        state.volumesToDrain(
            new VolumeChange.Batch(List.of(snapshot("v", "t"), cloneOf("s", "u", null)))));
  }

  @Test
  void aVolumeInUseKeepsItsContentButMayBeRenamedAndTagged() {
    cluster.change(snapshot("v", "s"));
    cluster.attach("v");
    cluster.refuse(Code.BUSY, new VolumeChange.Delete("#v"));
    cluster.refuse(Code.BUSY, new VolumeChange.Rollback("#v", "#s"));
    cluster.refuse(Code.BUSY, trash("v", true));

    cluster.change(new VolumeChange.Update("#v", "w", List.of("hold"), List.of(), null, null));
    assertEquals(Optional.empty(), state.volume("v"));
    assertEquals(Set.of("hold"), state.volume("w").orElseThrow().tags());
    cluster.refuse(Code.STALE, new VolumeChange.RequireTags("#v", new TreeSet<>()));
  }

  @Test
  void aTokenAdmitsOneNodeOfItsRoleBeforeItExpires() {
    var now = Instant.EPOCH;
    var node = new Peer(Peer.Role.DATANODE, "d9");
    var token = new Command.AddToken("secret", Peer.Role.DATANODE, now.plusSeconds(60));
    cluster.apply(token);
    cluster.refuse(Code.DENIED, new Command.SpendToken("guess", node, "key", now));
    cluster.refuse(Code.DENIED, new Command.SpendToken("secret", node, "key", now.plusSeconds(60)));
    cluster.refuse(
        Code.DENIED,
        new Command.SpendToken("secret", new Peer(Peer.Role.MASTER, "d9"), "key", now));

    cluster.apply(new Command.SpendToken("secret", node, "key", now));
    cluster.apply(new Command.SpendToken("secret", node, "key", now));
    cluster.apply(token);
    cluster.refuse(Code.DENIED, new Command.SpendToken("secret", node, "other", now));
  }

  @Test
  void aRevocationVoidsTheTokensThatItsHolderMayHaveAndIsSaved() throws IOException {
    var now = Instant.EPOCH;
    var node = new Peer(Peer.Role.DATANODE, "d9");
    for (var secret : List.of("spent", "next", "spare")) {
      cluster.apply(new Command.AddToken(secret, Peer.Role.DATANODE, now.plusSeconds(60)));
    }
    var first = new Command.SpendToken("spent", node, "key", now);
    cluster.apply(first);

    cluster.apply(new Command.Revoke(node));
    cluster.refuse(Code.DENIED, first);
    var again = new Command.SpendToken("next", node, "key", now);
    cluster.apply(again);
    assertEquals(1, state.checkToken(again));

    cluster.apply(new Command.Revoke(Peer.FIRST_ADMIN));
    cluster.refuse(Code.DENIED, new Command.SpendToken("spare", node, "key", now));
    var loaded = new ClusterState(state.geometry());
    loaded.load(new ByteArrayInputStream(image(state)));
    assertEquals(
        List.of(new Enrolled(node, 1), new Enrolled(Peer.FIRST_ADMIN, 1)), loaded.enrolled());
  }

  @Test
  void anyFlippedBitOrCutOfASavedStateIsNoticed() {
    cluster.write("v", 0, 0);
    var image = image(state);
    for (int at = 0; at < image.length; at++) {
      var flipped = image.clone();
      flipped[at] ^= (byte) (1 << (at % 8));
      assertEquals(Code.DAMAGED, refusalToLoad(state, flipped));
      assertEquals(Code.DAMAGED, refusalToLoad(state, Arrays.copyOf(image, at)));
    }
    assertArrayEquals(image, image(state));
    assertEquals(Code.INVALID, refusalToLoad(new ClusterState(Geometry.STANDARD), image));
  }

  private static Code refusalToLoad(ClusterState state, byte[] image) {
    return assertThrows(ClusterException.class, () -> state.load(new ByteArrayInputStream(image)))
        .code();
  }
}
