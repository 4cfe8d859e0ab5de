package io.lumeo.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.NodeMode;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.problem.Problem;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Masters that are restored from a backup, and backups of the data.
class RestoreTest {
  private static final ClusterAdminRequest.Restore REPORT =
      new ClusterAdminRequest.Restore(List.of());

  @SeededTest(seeds = 40, nightly = 2000)
  void newerDataOnDatanodesIsKeptAndReported(Random random) throws IOException {
    RestoreSimulation.run(random.nextLong());
  }

  @SeededTest(seeds = 3, nightly = 100)
  void nothingIsServedUntilEveryDatanodeAndDiskIsHeardOrLeftOut(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var backup = it.cluster.backUp("b", false);
    it.fill(2);
    it.cluster.kill("datanode-1");
    it.store("datanode-2").fail();
    it.cluster.restart("datanode-2");

    it.cluster.restore(backup);
    it.cluster.run(ClusterScenario.seconds(30));

    ClusterScenario.assertRefused(it::status, Code.BUSY, "being restored");
    assertThat(it.cluster.call(REPORT).waitReasons())
        .satisfiesExactly(
            first -> assertThat(first).startsWith("datanode datanode-1 has not reported"),
            second -> assertThat(second).startsWith("disk disk-1 of datanode datanode-2"));
    finishWithout(it, "datanode-1", "datanode-2");
    it.assertFilled(it.cluster.attach("gateway-2", ClusterScenario.VOLUME), 2);
    assertThat(it.cluster.call(REPORT).reportedDatanodes()).doesNotContain("datanode-1");
  }

  @SeededTest(seeds = 2, nightly = 100)
  void aDatanodeThatWasRemovedSinceTheBackupIsNotAwaited(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var backup = it.cluster.backUp("b", false);
    var gone = it.holder();
    remove(it, gone);
    it.fill(2);

    it.cluster.restore(backup, it.cluster.state().removedDatanodes());

    finishWithout(it);
    it.assertFilled(it.cluster.attach("gateway-2", ClusterScenario.VOLUME), 2);
    assertThat(it.cluster.state().node(gone)).isEmpty();
  }

  @SeededTest(seeds = 2, nightly = 100)
  void aDatanodeThatWasOnlyRevokedOrHadJoinedAgainIsAwaited(Random random) throws IOException {
    var it = new ClusterScenario(random);
    remove(it, "datanode-1");
    var removed = new ArrayList<>(it.cluster.state().removedDatanodes());
    it.cluster.start("datanode-1");
    it.cluster.runUntil("it has joined again", () -> it.isUp("datanode-1"));
    var backup = it.cluster.backUp("b", false);
    for (var node : List.of("datanode-1", "datanode-2")) {
      it.cluster.kill(node);
      revoke(it, node);
    }
    removed.addAll(it.cluster.state().removedDatanodes());

    it.cluster.restore(backup, removed);
    it.cluster.run(ClusterScenario.seconds(30));

    assertThat(it.cluster.call(REPORT).waitReasons())
        .satisfiesExactly(
            first -> assertThat(first).contains("--without datanode-1"),
            second -> assertThat(second).contains("--without datanode-2"));
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aDatanodeThatHasMissedTheRestoreIsKeptOutWithItsData(Random random) throws IOException {
    var it = new ClusterScenario(random, SimulatedCluster.Shape.SMALL, 1, SimulatedCluster.thin(1));
    var backup = it.cluster.backUp("b", false);
    var late = it.holder();
    long pid = it.extent(0).pid();
    it.cluster.kill(late);
    it.cluster.restore(backup);
    finishWithout(it, late);

    it.cluster.start(late);
    it.cluster.run(ClusterScenario.seconds(30));

    var report = it.cluster.call(REPORT);
    assertThat(report.volumes())
        .containsExactly(new MasterRestoreReport.ChangedVolume(ClusterScenario.VOLUME, 0, 1));
    assertThat(report.staleDatanodes()).containsExactly(late);
    assertThat(it.status().problems())
        .map(Problem::message)
        .anyMatch(line -> line.contains("has missed the restore"));
    assertThat(it.isUp(late)).isFalse();
    assertThat(it.store(late).holds(pid)).isTrue();

    it.cluster.restore(backup);
    finishWithout(it);
    it.assertFilled(it.cluster.attach("gateway-2", ClusterScenario.VOLUME), 1);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aStaleDatanodeJoinsAfterADiscardAndANewOneImmediately(Random random) throws IOException {
    var it = new ClusterScenario(random);
    var backup = it.cluster.backUp("b", false);
    var late = it.holder();
    it.cluster.kill(late);
    it.cluster.restore(backup);
    finishWithout(it, late);
    it.cluster.start(late);
    it.cluster.start("datanode-5");
    it.cluster.runUntil("the new one is up", () -> it.isUp("datanode-5"));
    it.cluster.run(ClusterScenario.seconds(2));

    it.cluster.call(new ClusterAdminRequest.Discard(late));

    assertThat(it.store(late).usedBytes()).isZero();
    it.cluster.runUntil("the latecomer is up", () -> it.isUp(late));
    assertThat(it.cluster.call(REPORT).staleDatanodes()).isEmpty();
  }

  @SeededTest(seeds = 3, nightly = 100)
  void writesAfterARollbackAreNotMixedIntoTheVolume(Random random) throws IOException {
    var it = new ClusterScenario(random);
    it.cluster.snapshot(ClusterScenario.VOLUME, "ones");
    it.fill(2);
    it.detach();
    it.cluster.snapshot(ClusterScenario.VOLUME, "twos");
    var backup = it.cluster.backUp("b", false);
    it.cluster.submit(new ClusterVolumeChange.Rollback(ClusterScenario.VOLUME, "ones"));
    it.cluster.await(
        it.cluster
            .attach("gateway-1", ClusterScenario.VOLUME)
            .write(0, MemorySegment.ofArray(new byte[] {3}), true));

    it.cluster.restore(backup);
    finishWithout(it);

    it.assertFilled(it.cluster.attach("gateway-2", ClusterScenario.VOLUME), 2);
    var found = it.cluster.call(REPORT).orphans().getFirst();
    assertThat(found.kind()).isEqualTo(MasterRestoreReport.OrphanCause.ROLLED_BACK);
    assertThat(found.volume()).isEqualTo(ClusterScenario.VOLUME);
    it.cluster.call(new ClusterAdminRequest.Adopt(found.id(), "later", "later", "ones"));
    var later = it.cluster.attach("gateway-2", "later");
    assertThat(it.cluster.read(later, 0, 2)).containsExactly(3, 1);
    assertThat(it.cluster.read(later, it.extentBytes, 1)).containsExactly(1);
  }

  @SeededTest(seeds = 3, nightly = 100)
  void aDataBackupKeepsItsExtentsAsTheyWereUntilItsTakerFallsSilent(Random random)
      throws IOException {
    var it = new ClusterScenario(random);
    var _ = it.cluster.backUp("b", true);
    var frozen = it.extent(0);
    var store = it.store(it.holder());

    it.fill(2);
    it.cluster.restart(it.cluster.leader());
    it.cluster.run(ClusterScenario.seconds(60));

    assertThat(it.extent(0).pid()).isNotEqualTo(frozen.pid());
    assertThat(store.durableByte(frozen.pid(), 0)).hasValue(1);
    ClusterScenario.assertRefused(
        () -> it.cluster.backUp("other", true), Code.REFUSED, "another data backup");
    it.cluster.runUntil("it is garbage", () -> !store.holds(frozen.pid()));
    ClusterScenario.assertRefused(
        () -> it.cluster.call(new ClusterAdminRequest.HoldBackup("b", true)),
        Code.STALE,
        "aborted");
  }

  @SeededTest(seeds = 6, nightly = 200)
  void filesThatWereCodedSinceAreReadFromTheirFragments(Random random) throws IOException {
    var it = new ErasureCodingFixture(random, 6, 3, 2);
    long id = it.upload(FileSpan.maxBytes(ErasureCodingFixture.GEOMETRY));
    if (random.nextBoolean()) {
      it.seal();
      it.cluster.run(Duration.ofMillis(random.nextInt(1500)));
    }
    var backup = it.cluster.backUp("b", false);
    it.seal();
    it.awaitStable();
    var destroyed = it.holder(id, random.nextInt(5));
    it.destroy(destroyed);

    it.cluster.restore(backup);
    it.cluster.call(new ClusterAdminRequest.Restore(List.of(destroyed)));
    it.cluster.runUntil("the masters are restored", () -> it.cluster.state().isRestored());

    assertThat(it.cluster.call(REPORT).missingFiles()).isEmpty();
    it.assertReadable();
    it.awaitStable();
  }

  @SeededTest(seeds = 1, nightly = 20)
  void aFileWhoseBytesAreGoneIsNamed(Random random) throws IOException {
    var it =
        new ErasureCodingFixture(
            random, 3, new RedundancyPolicy.ErasureCoding(2, 1, Duration.ofDays(1), 0));
    long id = it.uploadSealed();
    var backup = it.cluster.backUp("b", false);
    it.change(new ClusterFileChange.Purge(id));
    it.cluster.runUntil("its segment is freed", () -> it.storedBytes() == 0);

    it.cluster.restore(backup);
    it.cluster.runUntil("the masters are restored", () -> it.cluster.state().isRestored());

    assertThat(it.cluster.call(REPORT).missingFiles())
        .singleElement()
        .asString()
        .startsWith("file-");
    ClusterScenario.assertRefused(
        () -> it.read(id), Code.FAILED, "deleted or moved after the backup");
  }

  @SeededTest(seeds = 2, nightly = 20)
  void aSegmentWithNewerFilesIsReportedAndNotWrittenAgain(Random random) throws IOException {
    var it =
        new ErasureCodingFixture(
            random, 3, new RedundancyPolicy.ErasureCoding(2, 1, Duration.ofDays(1), 0));
    long kept = it.upload(8);
    long segment = it.segment(kept).id();
    if (random.nextBoolean()) {
      it.release();
    }
    var backup = it.cluster.backUp("b", false);
    long lost = it.upload(8);
    assertThat(it.segment(lost).id()).isEqualTo(segment);
    it.uploaded.remove(lost);

    it.cluster.restore(backup);
    it.cluster.runUntil("the masters are restored", () -> it.cluster.state().isRestored());
    it.cluster.runUntil(
        "it is sealed", () -> it.cluster.state().files().unsealedSegments().isEmpty());

    assertThat(it.cluster.call(REPORT).volumes())
        .containsExactly(new MasterRestoreReport.ChangedVolume(FileSegment.volume(segment), 1, 0));
    assertThat(it.segment(it.upload(8)).id()).isNotEqualTo(segment);
    it.assertReadable();
  }

  @SeededTest(seeds = 3, nightly = 30)
  void aSegmentThatGotFilesSinceIsNotCodedOrDeletedUntilItIsDiscarded(Random random)
      throws IOException {
    var it = new ErasureCodingFixture(random, 3, 2, 1);
    long kept = it.upload(8);
    var volume = FileSegment.volume(it.segment(kept).id());
    var backup = it.cluster.backUp("b", false);
    it.upload(FileSpan.maxBytes(ErasureCodingFixture.GEOMETRY) - 1);
    if (random.nextBoolean()) {
      it.seal();
      it.awaitStable();
    }
    long storedBytes = it.storedBytes();

    for (int restores = 0; restores < 2; restores++) {
      it.cluster.restore(backup);
      it.cluster.runUntil("the masters are restored", () -> it.cluster.state().isRestored());
      it.cluster.run(ClusterScenario.seconds(30));
      backup = it.cluster.backUp("c" + restores, false);
    }
    it.change(new ClusterFileChange.Purge(kept));
    it.cluster.run(ClusterScenario.seconds(30));

    assertThat(it.storedBytes()).isEqualTo(storedBytes);
    assertThat(it.cluster.call(REPORT).heldSegments()).containsExactly(volume);
    assertThat(it.status().problems())
        .map(Problem::message)
        .anyMatch(line -> line.contains("recover-files"));
    it.cluster.call(new ClusterAdminRequest.Discard(volume));
    it.cluster.runUntil("it is freed", () -> it.storedBytes() == 0);
  }

  private static void remove(ClusterScenario it, String datanode) throws ClusterException {
    it.cluster.call(new ClusterAdminRequest.SetMode(datanode, NodeMode.DECOMMISSIONING));
    it.cluster.runUntil(
        "it is empty", () -> it.cluster.state().extentsOn(datanode, 0, 1).isEmpty());
    it.cluster.kill(datanode);
    it.cluster.call(new ClusterAdminRequest.RemoveNode(datanode));
    revoke(it, datanode);
  }

  private static void revoke(ClusterScenario it, String datanode) throws ClusterException {
    it.cluster.call(
        new ClusterAdminRequest.Revoke(new PeerIdentity(PeerIdentity.Role.DATANODE, datanode)));
  }

  private static void finishWithout(ClusterScenario it, String... datanodes)
      throws ClusterException {
    it.cluster.call(new ClusterAdminRequest.Restore(List.of(datanodes)));
    it.cluster.runUntil("the masters are restored", () -> it.cluster.state().isRestored());
  }
}
