package io.lumeo.copies.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.objects.RateLimiter;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.storage.ForwardingDataAccess;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.TestTimeouts;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Backs up synthetic volumes in a process with the agent's heap of 768 MiB.
///
/// Memory depends on the number of blobs, not on their size. Hashing 16 TiB takes hours, so one
/// test has that size but little data, and the other has as many distinct blobs, of 512 bytes.
class LargeBackupTest {
  private static final long SIZE_BYTES = 16L << 40;
  private static final int BLOBS = ImageLayout.of(SIZE_BYTES).slots();

  @TempDir Path directory;

  @Test
  @Nightly
  void aVolumeOf16TibWithSomeDataFitsInTheAgentsHeap() {
    backUpWithSmallHeap(SIZE_BYTES, ImageLayout.MAX_BLOB_BYTES, 1L << 40);
  }

  @Test
  @Nightly
  void soDoesOneWithAllItsBlobsInUse() {
    backUpWithSmallHeap(512L * BLOBS, 512, 64 << 10);
  }

  private void backUpWithSmallHeap(long sizeBytes, int blobBytes, long strideBytes) {
    var classPath =
        System.getProperty("java.class.path") + ":" + System.getProperty("jdk.module.path", "");
    var result =
        ExternalTool.of(
                List.of(
                    Path.of(System.getProperty("java.home"), "bin/java").toString(),
                    "-Xmx768m",
                    "-XX:+UseSerialGC",
                    "--enable-native-access=ALL-UNNAMED",
                    "-cp",
                    classPath))
            .within(TestTimeouts.LONG_JOB)
            .run(SyntheticBackup.class.getName(), directory, sizeBytes, blobBytes, strideBytes);
    assertThat(result.expectSuccess().stdout().lines())
        .endsWith(
            "read " + sizeBytes / strideBytes * (64 << 10),
            "read 0",
            "last block at " + (sizeBytes - strideBytes));
  }

  /// Takes a full and an incremental backup of a volume that has one block of data at each stride,
  /// and reads the last block back.
  static final class SyntheticBackup {
    private SyntheticBackup() {}

    static void main(String[] arguments) throws StorageException {
      var layout = new ImageLayout(Long.parseLong(arguments[1]), Integer.parseInt(arguments[2]));
      long stride = Long.parseLong(arguments[3]);
      var it = new BackupFixture(layout.sizeBytes());
      for (long at = 0; at < layout.sizeBytes(); at += stride) {
        it.write(at, 64 << 10);
      }
      var store = ObjectStores.open(arguments[0], _ -> Optional.empty(), RateLimiter.unlimited());
      it.repository =
          ResticRepository.create(store, "password", InstantSource.system(), BackupFixture.CHEAP);
      for (var name : List.of("monday", "tuesday")) {
        var snapshot = it.snapshot(name);
        var uploader =
            new SnapshotUploader(
                new NumberedSectors(it.host), it.host.contents(), snapshot, it.repository, layout);
        System.out.println(
            "read "
                + uploader
                    .upload(
                        new SnapshotUploader.UploadOptions(name, null, null),
                        BackupFixture.APPLIER,
                        BackupFixture.QUIET)
                    .readBytes());
      }
      System.out.println(
          "last block at "
              + (ByteBuffer.wrap(
                          it.image("home@tuesday").read(layout.slotAt(layout.sizeBytes() - stride)))
                      .getLong()
                  - 1));
    }
  }

  /// Each sector of data begins with its offset plus 1.
  private static final class NumberedSectors extends ForwardingStorageSystem {
    NumberedSectors(StorageSystem host) {
      super(host);
    }

    @Override
    public VolumeDataAccess data() {
      return new ForwardingDataAccess(system) {
        @Override
        public VolumeRangeChannel open(String volume, List<VolumeRange> ranges, boolean writable) {
          var sectors =
              ranges.stream()
                  .flatMapToLong(range ->
                      LongStream.iterate(range.offset(), at -> at < range.end(), at -> at + 512))
                  .toArray();
          return new VolumeRangeChannel() {
            @Override
            public long sizeBytes() {
              return 512L * sectors.length;
            }

            @Override
            public ByteBuffer read(long position, int lengthBytes) {
              var bytes = ByteBuffer.allocate(lengthBytes);
              for (int at = 0; at < lengthBytes; at += 512) {
                bytes.putLong(at, sectors[(int) ((position + at) / 512)] + 1);
              }
              return bytes;
            }

            @Override
            public void write(long position, ByteBuffer bytes) {
              throw new UnsupportedOperationException();
            }

            @Override
            public void zero() {
              throw new UnsupportedOperationException();
            }

            @Override
            public byte[] digest() {
              throw new UnsupportedOperationException();
            }

            @Override
            public void close() {}
          };
        }
      };
    }
  }
}
