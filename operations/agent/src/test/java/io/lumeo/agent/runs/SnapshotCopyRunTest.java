package io.lumeo.agent.runs;

import static io.lumeo.agent.AgentFixture.GIB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.backup.VerifiedTransfer;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.ChangeAuthor;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.copies.SnapshotCopyResult;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.InMemoryStorageSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Manual transfer of a snapshot to another host.
class SnapshotCopyRunTest {
  private static final long MIB = 1L << 20;

  @TempDir Path directory;

  private AgentFixture fixture;
  private InMemoryStorageSystem alpha;
  private InMemoryStorageSystem backup;
  private String home;

  @BeforeEach
  void twoHosts() throws IOException {
    fixture = new AgentFixture(directory);
    alpha =
        new InMemoryStorageSystem("alpha", fixture.time)
            .group("vg0", 100 * GIB)
            .thinPool("vg0", "thin", 50 * GIB, GIB);
    backup =
        new InMemoryStorageSystem("backup", fixture.time)
            .group("vg1", 100 * GIB)
            .thinPool("vg1", "copies", 20 * MIB, GIB);
    home = alpha.thinVolume("thin", "home", GIB);
    alpha.overwrite(home, new VolumeRange(0, 8 * MIB));
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  private Volume snapshot(String name) throws StorageException {
    var taken = new Change.CreateSnapshot(home, name, null, false, true, new TreeSet<>());
    alpha.apply(alpha.plan(taken), ProgressMonitor.none());
    return alpha.contents().volume("vg0/" + name).orElseThrow();
  }

  private SnapshotCopyRun run() {
    return new SnapshotCopyRun(
        fixture.changes(), fixture.recorder(), ChangeAuthor.manual("uid:0", "anna", "local"));
  }

  private SnapshotCopyRun.Job job(Volume snapshot) throws StorageException {
    return job(AgentFixture.host(alpha), snapshot, AgentFixture.host(backup));
  }

  private static SnapshotCopyRun.Job job(ManagedHost from, Volume snapshot, ManagedHost to)
      throws StorageException {
    var there = SnapshotCopyTarget.on(to, Optional.empty());
    return SnapshotCopyRun.Job.of(
        from,
        from.system().inventory(),
        snapshot,
        there,
        there.freeName(from.name(), snapshot.name()),
        new TreeSet<>(),
        "copy-to-backup");
  }

  private SnapshotCopyResult copy(Volume snapshot) throws IOException {
    return run().copy(job(snapshot), verified(), ProgressMonitor.none());
  }

  @Test
  void transferIsIncrementalAndAudited() throws IOException {
    var monday = snapshot("monday");
    var first = copy(monday);
    assertThat(first.transferredBytes()).isEqualTo(8 * MIB);
    assertThat(alpha.hasSameContent(monday.uuid(), backup, first.volume())).isTrue();
    assertThat(backup.contents().volume("vg1/alpha.monday"))
        .get()
        .matches(Volume::isSnapshot)
        .matches(copy -> home.equals(copy.origin()));

    fixture.time.pass(Duration.ofDays(1));
    alpha.overwrite(home, new VolumeRange(MIB, MIB));
    var tuesday = snapshot("tuesday");
    var job = job(tuesday);
    assertThat(SnapshotCopyRun.summarize(run().dryRun(job)).text())
        .isEqualTo("transfer 1 MiB, incremental from monday");
    var second = copy(tuesday);
    assertThat(SnapshotCopyRun.summarize(job, second))
        .isEqualTo(
            "on backup as vg1/home@alpha.tuesday: 1 MiB transferred, incremental from monday");
    assertThat(alpha.hasSameContent(tuesday.uuid(), backup, second.volume())).isTrue();
    assertThat(alpha.hasSameContent(monday.uuid(), backup, first.volume())).isTrue();
    assertThat(
            alpha.contents().volumes().stream()
                .filter(SnapshotCopyRunTest::isHeld)
                .map(Volume::name))
        .as("only the last is held")
        .containsExactly("tuesday");

    assertThat(fixture.results("snapshot.copy"))
        .containsExactly(AuditResult.DONE, AuditResult.DRY_RUN, AuditResult.DONE);
    assertThat(fixture.results("copy.begin")).containsExactly(AuditResult.DONE, AuditResult.DONE);
    assertThat(fixture.records("volume.mark").getFirst().entry().reason())
        .startsWith("requested by anna: ");
    assertThat(fixture.recorder().open("alpha")).isEmpty();
    assertThat(fixture.recorder().open("backup")).isEmpty();
  }

  private static boolean isHeld(Volume volume) {
    return volume.tags().contains("lumeo.hold=copy-to-backup");
  }

  @Test
  void existingSnapshotIsNotCopiedAgain() throws IOException {
    var monday = snapshot("monday");
    var first = copy(monday);
    var applied = backup.applied().size();
    var job = job(monday);
    assertThat(SnapshotCopyRun.summarize(run().dryRun(job)).text())
        .contains("the copy already exists");
    var again = run().copy(job, verified(), ProgressMonitor.none());
    assertThat(again.volume()).isEqualTo(first.volume());
    assertThat(SnapshotCopyRun.summarize(job, again))
        .isEqualTo("unchanged: already on backup as vg1/home@alpha.monday");
    assertThat(backup.applied()).hasSize(applied);
  }

  @Test
  void copyBackToSourceCountsAsPresentWhileOriginalExists() throws IOException {
    var monday = snapshot("monday");
    copy(monday);
    var copy = backup.contents().volume("vg1/alpha.monday").orElseThrow();
    var home = job(AgentFixture.host(backup), copy, AgentFixture.host(alpha));
    assertThat(run().copy(home, verified(), ProgressMonitor.none()).volume())
        .isEqualTo(monday.uuid());
    assertThat(copy.tags()).contains("lumeo.from=alpha:vg0/home");
  }

  @Test
  void interruptedCopyResumes() throws IOException {
    var monday = snapshot("monday");
    var stopped =
        new ProgressMonitor() {
          private boolean isHalf;

          @Override
          public void report(String what, long done, long total) {
            isHalf = done >= total / 2;
          }

          @Override
          public boolean isCancelled() {
            return isHalf;
          }
        };
    assertThatThrownBy(() -> run().copy(job(monday), verified(), stopped))
        .isInstanceOf(StorageException.Cancelled.class)
        .hasMessageContaining("the next attempt resumes");
    assertThat(fixture.results("snapshot.copy")).containsExactly(AuditResult.FAILED);
    var copied = copy(monday);
    assertThat(copied.name()).isEqualTo("alpha.monday");
    assertThat(alpha.hasSameContent(monday.uuid(), backup, copied.volume())).isTrue();
    assertThat(backup.contents().volumes()).hasSize(1);
  }

  @Test
  void dryRunAlsoRejectsInvalidCopy() throws IOException {
    alpha.overwrite(home, new VolumeRange(0, 21 * MIB));
    var large = job(snapshot("large"));
    assertThatThrownBy(() -> run().dryRun(large)).hasMessageContaining("1 MiB more is needed");
    assertThatThrownBy(() -> run().copy(large, verified(), ProgressMonitor.none()))
        .isInstanceOf(StorageException.OutOfSpace.class);
    var monday = snapshot("monday");
    assertThatThrownBy(() -> job(AgentFixture.host(alpha), monday, AgentFixture.host(alpha)))
        .hasMessageContaining("choose another pool");
    var host = AgentFixture.host(backup);
    var helped =
        new ManagedHost(host.settings(), host.system(), host.commands(), true, host.blockDevices());
    var throughHelper = job(AgentFixture.host(alpha), monday, helped);
    assertThatThrownBy(() -> run().dryRun(throughHelper))
        .hasMessageContaining("cannot read the volumes of backup")
        .hasMessageContaining("run the command as root, or connect by ssh");
    assertThatThrownBy(() -> run().copy(throughHelper, verified(), ProgressMonitor.none()))
        .isInstanceOf(StorageException.Refused.class);
    assertThat(fixture.results("snapshot.copy"))
        .containsExactly(AuditResult.REFUSED, AuditResult.REFUSED);
  }

  @Test
  void copyGoesToRequestedPool() throws StorageException {
    backup.thinPool("vg1", "slow", GIB, GIB);
    var host = AgentFixture.host(backup);
    assertThatThrownBy(() -> SnapshotCopyTarget.on(host, Optional.empty()))
        .hasMessageContaining("specify one of: vg1/copies, vg1/slow");
    assertThatThrownBy(() -> SnapshotCopyTarget.on(host, Optional.of("vg1/quick")))
        .hasMessageContaining("no thin pool vg1/quick to hold copies; it has vg1/copies, vg1/slow");
    var slow = SnapshotCopyTarget.on(host, Optional.of("vg1/slow"));
    assertThat(slow.pool().name()).isEqualTo("slow");
    assertThat(SnapshotCopyTarget.on(host, Optional.of("slow")).pool()).isEqualTo(slow.pool());
    assertThat(slow.freeName("a b", "home@monday")).isEqualTo("a_b.home_monday");
    backup.thinVolume("slow", "a.x", GIB);
    assertThat(SnapshotCopyTarget.on(host, Optional.of("vg1/slow")).freeName("a", "x"))
        .isEqualTo("a.x.2");
    assertThat(slow.freeName("a".repeat(200), "home-20260301T120000Z"))
        .hasSizeLessThan(127)
        .endsWith("a.home-20260301T120000Z");
  }

  private VerifiedTransfer verified() {
    return new VerifiedTransfer(
        new BackupCatalog(directory, _ -> {}), List.of(), fixture.state().secrets(), fixture.time);
  }
}
