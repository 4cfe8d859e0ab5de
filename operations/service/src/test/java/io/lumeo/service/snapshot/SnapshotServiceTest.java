package io.lumeo.service.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.service.ServiceFixture;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import org.junit.jupiter.api.Test;

class SnapshotServiceTest extends ServiceFixture {

  @Test
  void aRollbackPlansASafetySnapshotAndKeepsAThinSnapshot() throws Exception {
    snapshot("monday");
    isDryRun = true;
    var report =
        new SnapshotService(context)
            .rollBack(new RollbackSpec(at("db@monday"), null, null, true, "safe"));
    var names = names("a");
    assertThat(report.results().getFirst().plan().change())
        .isEqualTo(
            new Change.RollBack(
                names.volume("db").uuid(), names.snapshot("db@monday").uuid(), true, "safe"));
  }

  @Test
  void anotherHoldersHoldIsReleasedOnlyByName() throws Exception {
    snapshot("monday");
    var snapshots = new SnapshotService(context);
    snapshots.hold(at("db@monday"), "anna");
    assertThatThrownBy(() -> snapshots.release(at("db@monday"), "bert", true))
        .isInstanceOf(StorageException.Refused.class);
    snapshots.release(at("db@monday"), "anna", false);
    assertThat(names("a").snapshot("db@monday").tags()).doesNotContain(VolumeTags.hold("anna"));
  }

  @Test
  void aSnapshotIsRestoredAsANewVolume() throws Exception {
    snapshot("monday");
    new SnapshotRestoreService(context).toNewVolume(at("db@monday"), "restored");
    assertThat(names("a").volume("restored").sizeBytes()).isEqualTo(64 * MIB);
  }
}
