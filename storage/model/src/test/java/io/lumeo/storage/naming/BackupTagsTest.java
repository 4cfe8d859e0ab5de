package io.lumeo.storage.naming;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.holder.LegacyHolderTags;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackupTagsTest {
  @Test
  void eachDestinationHasItsOwnLastBackup() {
    var later = Instant.EPOCH.plusSeconds(60);
    var tags =
        List.of(
            VolumeTags.lastBackup("usb", Instant.EPOCH),
            VolumeTags.lastBackup("usb2", later),
            VolumeTags.backupHistory("original"));

    assertThat(VolumeTags.lastBackupIn(tags, "usb")).contains(Instant.EPOCH);
    assertThat(VolumeTags.lastBackupIn(tags)).contains(later);
    assertThat(VolumeTags.backupHistoryIn(tags)).contains("original");
  }

  @Test
  void onlyUserTagsAndGrantsAreRecovered() {
    assertThat(List.of("web", "lumeo.grant-user=qemu", "lumeo.grant-group=kvm"))
        .allMatch(VolumeTags::isRestorable);
    assertThat(
            List.of(
                LegacyHolderTags.ATTACHED_TO + "node",
                VolumeTags.restoredFrom("1234"),
                VolumeTags.hold("me")))
        .noneMatch(VolumeTags::isRestorable);
  }

  @Test
  void aRenamedSnapshotNoLongerBelongsToItsTransfer() {
    assertThat(VolumeTags.takenFor("usb", "monday"))
        .isNotIn(VolumeTags.takenFor("usb", "keep"), VolumeTags.takenFor("nas", "monday"));
  }
}
