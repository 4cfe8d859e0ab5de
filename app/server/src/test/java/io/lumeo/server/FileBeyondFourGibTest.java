package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.testing.Nightly;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/// Tests a file whose offsets exceed 32 bits, with one replica on a real datanode. Needs over 4 GiB
/// of disk space; `-DboundaryMib=16` runs a scaled-down version.
@Nightly
class FileBeyondFourGibTest {
  private static final long BOUNDARY = Long.getLong("boundaryMib", 4096) << 20;
  private static final long SIZE_BYTES = BOUNDARY + (9 << 20) + 5;
  private static final int RANGE_BYTES = (2 << 20) + 3;

  @TempDir(factory = TempDirFactory.Standard.class)
  Path directory;

  @Test
  @Timeout(value = 1, unit = TimeUnit.DAYS) // each wait has its own timeout
  void rangesAcrossTwoAndFourGibAndAtEndMatchUpload() throws Exception {
    try (var cluster = ClusterFixture.start(directory, 1, 1);
        var admin = ClusterAdminClient.open(cluster.nodes().credentials());
        var files = ClusterFileStore.open(admin)) {
      cluster.lumeo("client rule large/ --replicas 1");

      files.put("large/file", new Generated(0, SIZE_BYTES));

      var file = files.head("large/file").orElseThrow();
      assertThat(file.sizeBytes()).isEqualTo(SIZE_BYTES);
      assertThat(files.totals().liveBytes()).isEqualTo(SIZE_BYTES);
      long half = RANGE_BYTES / 2;
      long[] starts = {
        0, BOUNDARY / 2 - half, BOUNDARY - half, BOUNDARY + 1, SIZE_BYTES - RANGE_BYTES
      };
      for (long start : starts) {
        try (var range = files.read(file, start, RANGE_BYTES)) {
          assertThat(range.readAllBytes())
              .as("from %d", start)
              .isEqualTo(new Generated(start, start + RANGE_BYTES).readAllBytes());
        }
      }
    }
  }

  /// Generates bytes that depend on all bits of their offset, so that a wraparound at 2 or 4 GiB is
  /// detected.
  private static final class Generated extends InputStream {
    private final long end;
    private long position;

    Generated(long start, long end) {
      this.position = start;
      this.end = end;
    }

    @Override
    public int read() {
      return position == end ? -1 : Byte.toUnsignedInt(next());
    }

    @Override
    public int read(byte[] target, int offset, int length) {
      int count = (int) Math.min(length, end - position);
      for (int i = 0; i < count; i++) {
        target[offset + i] = next();
      }
      return count == 0 && length > 0 ? -1 : count;
    }

    private byte next() {
      return (byte) ((position++ * 0x9e3779b97f4a7c15L) >>> 56);
    }
  }
}
