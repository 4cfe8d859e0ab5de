package io.lumeo.service.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Volumes of another user's pool. Needs root.
class NbdVolumeInspectorIT {
  private static final String INSPECTION = "01KJMMANG0HHNSNJRJNVNBSND1";
  private static final String ADDRESS = "nbd+unix:///lumeo-verify-x?socket=/run/lumeo/nbd.sock";
  private static final SnapshotInspectionRequest REQUEST =
      new SnapshotInspectionRequest("s", true, List.of("/etc/there"), Map.of(), List.of(), null);

  /// Needs root.
  @Test
  void warnsBeforeMountingAnotherUsersPool(@TempDir Path pool) throws Exception {
    var warnings = new ArrayList<String>();
    var inspector =
        new ForeignPoolWarningInspector(pool, VolumeFileSystemInspector.NONE, warnings::add);
    for (int owner : new int[] {0, 54321}) {
      Files.setAttribute(pool, "unix:uid", owner);
      assertThatThrownBy(
              () -> inspector.inspect(INSPECTION, ADDRESS, REQUEST, ProgressMonitor.none()))
          .hasMessageStartingWith("no host is available to inspect");
    }
    assertThat(warnings)
        .containsExactly(
            "mounting a volume of the pool in %s, which belongs to user 54321".formatted(pool));
  }
}
