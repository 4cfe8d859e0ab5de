package io.lumeo.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.testing.rig.SmallTmpfs;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Adds the case that needs root.
class AuditLogIT extends AuditLogTest {

  @Test
  void onAFullDiskOnlyDeletingAndExtendingAreRecorded() throws IOException {
    try (var disk = SmallTmpfs.mount(directory, 16);
        var journal = journal(false, NO_ROTATION)) {
      change(journal, "volume.create");
      for (var verb :
          List.of(
              "volume.delete", "pool.change", "grow.pool-data", "volume.extend", "trash.purge")) {
        disk.fill();
        assertThatThrownBy(() -> change(journal, "volume.create"))
            .hasMessageContaining("the disk that holds %s is full", directory.resolve("log"));
        journal.log().begin(AuditLogFixture.entry("begin." + verb));
        disk.fill();
        journal.log().end(List.of(AuditLogFixture.entry(verb)));
      }
      assertThat(journal.log().reserve().isHalfSpent()).isFalse();

      disk.free();
      change(journal, "volume.create");
      assertThat(directory.resolve("log/audit.reserve")).hasSize(8 << 20);
      assertThat(journal.verify()).isEqualTo(new AuditChainStatus.Intact(14, 0, 0));
    }
  }
}
