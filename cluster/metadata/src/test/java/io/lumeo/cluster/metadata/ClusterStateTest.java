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

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.VolumeLease;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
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
    var limited = new ClusterState(TINY, new MetadataLimits(5, 9, 0));
    Function<ClusterVolumeChange, ClusterMetadataCommandResult> make =
        change -> limited.apply(cluster.command(change));
    assertInstanceOf(
        ClusterMetadataCommandResult.Applied.class,
        make.apply(create("a", 4 * EXTENT, options(1, false))));
    assertInstanceOf(
        ClusterMetadataCommandResult.Applied.class,
        make.apply(ModelCluster.snapshot("a", "first")));

    for (var change :
        List.of(
            create("b", 2 * EXTENT, options(1, false)),
            new ClusterVolumeChange.Grow("#a", 6 * EXTENT),
            ModelCluster.snapshot("a", "second"),
            ModelCluster.cloneOf("a", "clone", null))) {
      assertEquals(
          Code.REFUSED,
          assertInstanceOf(ClusterMetadataCommandResult.Rejected.class, make.apply(change)).code());
    }

    assertInstanceOf(
        ClusterMetadataCommandResult.Applied.class,
        make.apply(create("b", EXTENT, options(1, false))));
    assertEquals(List.of(), limited.invariantViolations());
  }

  @Test
  void volumePagesSkipTheSegmentsOfFiles() {
    var segment = new ClusterFileChange.CreateSegment(DirectoryStorageRule.DEFAULT.redundancy());
    cluster.apply(new ClusterMetadataCommand.ChangeFiles(0, segment, Instant.EPOCH));
    cluster.change(snapshot("v", "s"));

    assertEquals(List.of(cluster.info("s")), cluster.state.volumes(null, 1));
    assertEquals(List.of(cluster.info("v")), cluster.state.volumes("#s", 10));
    assertEquals(List.of(), cluster.state.volumes("#v", 10));
  }

  @Test
  void downNodesFollowLivenessAndRemoval() {
    cluster.apply(new ClusterMetadataCommand.SetLiveness("d1", false));
    cluster.apply(new ClusterMetadataCommand.SetLiveness("d2", false));
    assertEquals(List.of("d1", "d2"), cluster.state.downNodes());

    cluster.apply(new ClusterMetadataCommand.SetLiveness("d1", true));
    cluster.apply(new ClusterMetadataCommand.RemoveNode("d2"));
    assertEquals(List.of(), cluster.state.downNodes());
  }

  @Test
  void cachedRevocationDigestFollowsRevocations() {
    assertEquals(EnrolledPeer.digest(List.of()), cluster.state.revocationDigest());
    cluster.apply(new ClusterMetadataCommand.RevokePeer(PeerIdentity.FIRST_ADMIN));
    assertEquals(
        EnrolledPeer.digest(List.of(new EnrolledPeer(PeerIdentity.FIRST_ADMIN, 1))),
        cluster.state.revocationDigest());
  }

  @Test
  void newLeaseRequiresRecoveryAndFencesPreviousHolder() {
    long epoch = cluster.attach("v");
    var extent = cluster.open("v", epoch, 0);
    var begun = cluster.apply(new ClusterMetadataCommand.BeginOpen("#v", epoch, 0));
    var successor = new ClusterMetadataCommand.GrantLease("#v", "g2", "g2:1", 1, 1);
    cluster.assertRejected(Code.BUSY, successor);

    cluster.apply(new ClusterMetadataCommand.EndLease("#v", epoch));
    cluster.assertRejected(Code.BUSY, successor);
    cluster.assertRejected(
        Code.LEASE_LOST,
        new ClusterMetadataCommand.CommitOpen(
            "#v", epoch, 0, 1, begun.commandIndex(), extent.current()));

    long overtaken =
        cluster.apply(new ClusterMetadataCommand.BeginRecovery(List.of(1L, 2L))).commandIndex();
    var recovery = cluster.apply(new ClusterMetadataCommand.BeginRecovery(List.of(1L, 2L)));
    assertEquals(List.of(1L), recovery.pids());
    var outcome = List.of(new ClusterMetadataCommand.RecoveredExtent(1, List.of("d2")));
    assertEquals(
        List.of(),
        cluster.apply(new ClusterMetadataCommand.CommitRecovery(overtaken, outcome)).pids());
    cluster.apply(new ClusterMetadataCommand.CommitRecovery(recovery.commandIndex(), outcome));

    assertEquals(List.of("d2"), cluster.extent(1).current());
    long next = cluster.apply(successor).commandIndex();
    assertEquals(
        List.of(new LeaseHolder(new VolumeLease("#v", next), "g2", "g2:1", 1, 1)), state.leases());
  }

  @Test
  void evictedReplicaBecomesCurrentOnlyAfterUpToDateResync() {
    cluster.write("v", 0, 0);
    cluster.apply(new ClusterMetadataCommand.SetLiveness("d1", false));
    cluster.write("v", 0, 0);
    var synced =
        new ClusterMetadataCommand.MarkReplicaCurrent(1, cluster.extent(1).version(), "d1");

    long epoch = cluster.attach("v");
    long generation =
        cluster.apply(new ClusterMetadataCommand.BeginOpen("#v", epoch, 0)).commandIndex();
    cluster.assertRejected(
        Code.STALE,
        new ClusterMetadataCommand.CommitOpen("#v", epoch, 0, 1, generation, List.of("d1", "d2")));
    cluster.assertRejected(Code.STALE, synced);
    cluster.assertRejected(
        Code.BUSY,
        new ClusterMetadataCommand.MarkReplicaCurrent(1, cluster.extent(1).version(), "d1"));

    cluster.apply(new ClusterMetadataCommand.EndLease("#v", epoch));
    cluster.copy(1, "d1");
    assertEquals(3, cluster.extent(1).current().size());
  }

  @Test
  void theLastCurrentReplicaIsNeverDropped() {
    cluster.write("v", 0, 0);
    cluster.apply(new ClusterMetadataCommand.RemoveNode("d1"));
    cluster.apply(
        new ClusterMetadataCommand.DropReplica(1, cluster.extent(1).version(), "d2", true));

    cluster.assertRejected(
        Code.REFUSED,
        new ClusterMetadataCommand.DropReplica(1, cluster.extent(1).version(), "d3", true));
    cluster.assertRejected(Code.REFUSED, new ClusterMetadataCommand.RemoveNode("d3"));
    cluster.change(new ClusterVolumeChange.Delete("#v"));
    cluster.apply(new ClusterMetadataCommand.RemoveNode("d3"));
  }

  @Test
  void pendingChildIsRetainedAndTakesItsSlotOnCommit() {
    cluster.write("v", 0, 0);
    cluster.change(snapshot("v", "s"));
    long epoch = cluster.attach("v");
    long child = cluster.apply(new ClusterMetadataCommand.BeginOpen("#v", epoch, 0)).pid();
    cluster.scan();

    assertTrue(state.shouldKeepReplica(child, "d1"));
    assertEquals(1, cluster.extent("v", 0).pid());
    assertEquals(Optional.of(cluster.extent(1)), state.parent(child));
    cluster.assertRejected(Code.BUSY, snapshot("v", "t"));
    assertEquals(child, cluster.apply(new ClusterMetadataCommand.BeginOpen("#v", epoch, 0)).pid());

    cluster.apply(new ClusterMetadataCommand.AbortOpen(child, cluster.extent(child).version()));
    assertFalse(state.shouldKeepReplica(child, "d1"));
    assertEquals(child + 1, cluster.open("v", epoch, 0).pid());
    assertEquals(1, cluster.extent("s", 0).pid());
  }

  @Test
  void batchIsAtomicAndIdempotent() {
    cluster.assertRejected(
        Code.ALREADY_EXISTS,
        new ClusterVolumeChange.Batch(
            List.of(
                cloneOf("v", "c", true),
                new ClusterVolumeChange.Delete("#v"),
                snapshot("c", "c"))));

    var command = cluster.command(snapshot("v", "s"));
    var first = cluster.apply(command);
    var before = image(state);
    assertEquals(first, cluster.apply(command));
    assertArrayEquals(before, image(state));
    assertEquals(2, state.volumeChangeCount());
  }

  @Test
  void originsFollowSnapshotsNotVolumes() {
    cluster.change(snapshot("v", "s"));
    cluster.change(cloneOf("s", "ofSnapshot", null));
    cluster.change(cloneOf("v", "ofVolume", null));
    cluster.change(new ClusterVolumeChange.Rollback("#v", "#s"));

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
            new ClusterVolumeChange.Batch(List.of(snapshot("v", "t"), cloneOf("s", "u", null)))));
  }

  @Test
  void aVolumeInUseKeepsItsContentButMayBeRenamedAndTagged() {
    cluster.change(snapshot("v", "s"));
    cluster.attach("v");
    cluster.assertRejected(Code.BUSY, new ClusterVolumeChange.Delete("#v"));
    cluster.assertRejected(Code.BUSY, new ClusterVolumeChange.Rollback("#v", "#s"));
    cluster.assertRejected(Code.BUSY, trash("v", true));

    cluster.change(
        new ClusterVolumeChange.Update("#v", "w", List.of("hold"), List.of(), null, null));
    assertEquals(Optional.empty(), state.volume("v"));
    assertEquals(Set.of("hold"), state.volume("w").orElseThrow().tags());
    cluster.assertRejected(Code.STALE, new ClusterVolumeChange.RequireTags("#v", new TreeSet<>()));
  }

  @Test
  void aTokenAdmitsOneNodeOfItsRoleBeforeItExpires() {
    var now = Instant.EPOCH;
    var node = new PeerIdentity(PeerIdentity.Role.DATANODE, "d9");
    var token =
        new ClusterMetadataCommand.AddToken(
            "secret", PeerIdentity.Role.DATANODE, now.plusSeconds(60));
    cluster.apply(token);
    cluster.assertRejected(
        Code.DENIED, new ClusterMetadataCommand.RedeemToken("guess", node, "key", now));
    cluster.assertRejected(
        Code.DENIED,
        new ClusterMetadataCommand.RedeemToken("secret", node, "key", now.plusSeconds(60)));
    cluster.assertRejected(
        Code.DENIED,
        new ClusterMetadataCommand.RedeemToken(
            "secret", new PeerIdentity(PeerIdentity.Role.MASTER, "d9"), "key", now));

    cluster.apply(new ClusterMetadataCommand.RedeemToken("secret", node, "key", now));
    cluster.apply(new ClusterMetadataCommand.RedeemToken("secret", node, "key", now));
    cluster.apply(token);
    cluster.assertRejected(
        Code.DENIED, new ClusterMetadataCommand.RedeemToken("secret", node, "other", now));
  }

  @Test
  void revocationInvalidatesTokensAndIsPersisted() throws IOException {
    var now = Instant.EPOCH;
    var node = new PeerIdentity(PeerIdentity.Role.DATANODE, "d9");
    for (var secret : List.of("spent", "next", "spare")) {
      cluster.apply(
          new ClusterMetadataCommand.AddToken(
              secret, PeerIdentity.Role.DATANODE, now.plusSeconds(60)));
    }
    var first = new ClusterMetadataCommand.RedeemToken("spent", node, "key", now);
    cluster.apply(first);

    cluster.apply(new ClusterMetadataCommand.RevokePeer(node));
    cluster.assertRejected(Code.DENIED, first);
    var again = new ClusterMetadataCommand.RedeemToken("next", node, "key", now);
    cluster.apply(again);
    assertEquals(1, state.checkToken(again));

    cluster.apply(new ClusterMetadataCommand.RevokePeer(PeerIdentity.FIRST_ADMIN));
    cluster.assertRejected(
        Code.DENIED, new ClusterMetadataCommand.RedeemToken("spare", node, "key", now));
    var loaded = new ClusterState(state.geometry());
    loaded.load(new ByteArrayInputStream(image(state)));
    assertEquals(
        List.of(new EnrolledPeer(node, 1), new EnrolledPeer(PeerIdentity.FIRST_ADMIN, 1)),
        loaded.enrolledPeers());
  }

  @Test
  void detectsCorruptOrTruncatedSnapshot() {
    cluster.write("v", 0, 0);
    var image = image(state);
    for (int at = 0; at < image.length; at++) {
      var flipped = image.clone();
      flipped[at] ^= (byte) (1 << (at % 8));
      assertEquals(Code.DAMAGED, refusalToLoad(state, flipped));
      assertEquals(Code.DAMAGED, refusalToLoad(state, Arrays.copyOf(image, at)));
    }
    assertArrayEquals(image, image(state));
    assertEquals(Code.INVALID, refusalToLoad(new ClusterState(ExtentGeometry.STANDARD), image));
  }

  private static Code refusalToLoad(ClusterState state, byte[] image) {
    return assertThrows(ClusterException.class, () -> state.load(new ByteArrayInputStream(image)))
        .code();
  }
}
