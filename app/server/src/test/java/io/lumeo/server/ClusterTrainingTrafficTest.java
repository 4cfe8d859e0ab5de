package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThatNoException;

import io.lumeo.testing.Slow;
import io.lumeo.testing.TmpfsTempDirFactory;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// [AotTrainingRun] tolerates a failure of its traffic, which would show only as a slower start.
class ClusterTrainingTrafficTest {
  @TempDir(factory = TmpfsTempDirFactory.class)
  Path directory;

  @Slow
  @Test
  void readsBackWhatItWritesOverNbdAndS3() throws IOException {
    try (var cluster = ClusterTrainingTraffic.startCluster(directory.resolve("cluster"))) {
      assertThatNoException().isThrownBy(new ClusterTrainingTraffic(cluster, 16 << 10)::run);
    }
  }
}
