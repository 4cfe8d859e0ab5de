package io.lumeo.compatibility;

import io.lumeo.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// File systems on a volume in three replicas, while nodes stop and start.
@Tag("gateway")
@Tag("node")
class FileSystemsOnAClusterIT extends FileSystemsOnOurExportIT {
  @Override
  ServedVolumes serveIn(Path folder) throws IOException {
    return Outages.inCluster(folder);
  }

  @Test
  void filesOfExt4AreWholeAndSoIsTheirSnapshot() throws IOException {
    super.filesOverwrittenInPlaceAreTheSnapshotsAloneAfterwards(Kind.EXT4);
  }

  @Nightly
  @ParameterizedTest
  @EnumSource
  @Override
  void filesSurviveUnmountingAndTheSnapshotKeepsWhatItHad(Kind kind) throws IOException {
    super.filesSurviveUnmountingAndTheSnapshotKeepsWhatItHad(kind);
  }

  @Nightly
  @ParameterizedTest
  @EnumSource
  @Override
  void filesOverwrittenInPlaceAreTheSnapshotsAloneAfterwards(Kind kind) throws IOException {
    super.filesOverwrittenInPlaceAreTheSnapshotsAloneAfterwards(kind);
  }
}
