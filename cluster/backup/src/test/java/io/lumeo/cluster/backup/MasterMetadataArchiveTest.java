package io.lumeo.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.MetadataLimits;
import io.lumeo.cluster.metadata.kv.MemoryKeyValueStore;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.LoopCaller;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MasterMetadataArchiveTest {
  private static final int HEAP_MIB = 160;
  private static final MasterBackupContents.BackupDescriptor DESCRIPTION =
      new MasterBackupContents.BackupDescriptor("cluster", Instant.EPOCH, List.of());

  @TempDir Path directory;

  @Test
  void tarUnpacksAnArchive() throws Exception {
    Files.write(directory.resolve("archive"), pack(contents(() -> image(1))));
    run("tar", "-xzf", "archive");
    assertThat(Files.readAllBytes(directory.resolve("restore/state")))
        .isEqualTo(image(1).readAllBytes());
    assertThat(MasterBackupContents.read(directory.resolve("restore"), "state").description())
        .isEqualTo(DESCRIPTION);
  }

  @Test
  void tarReadsSizesBeyondEightGibibytes() throws Exception {
    for (long size : List.of((8L << 30) - 1, 8L << 30, (200L << 30) + 255)) {
      var header = MasterMetadataArchive.header("state", size, Instant.EPOCH);
      try (var sparse = new RandomAccessFile(directory.resolve("archive").toFile(), "rw")) {
        sparse.write(header);
        sparse.setLength(size + (1 << 20));
      }
      assertThat(run("tar", "-tvf", "archive")).contains(" " + size + " ");
      assertThat(MasterMetadataArchive.sizeBytes(header)).isEqualTo(size);
    }
  }

  /// That release wrote one gzip member, and had the files in the heap's image.
  @Test
  void anArchiveOfTheFirstReleaseIsRestored(@TempDir Path master) throws Exception {
    var old =
        Base64.getMimeDecoder()
            .decode(
                Files.readAllBytes(
                    Path.of(
                        System.getProperty("lumeo.root"),
                        "cluster/backup/src/test/resources/state-0.1.0.base64")));
    contents(() -> new ByteArrayInputStream(old)).writeInto(directory);
    run("tar", "--format=ustar", "-czf", "archive", "restore/backup.json", "restore/state");

    try (var location = at(directory.resolve("archive"))) {
      var saved = location.readMetadata();
      saved.writeInto(master);
      assertThat(saved.state().files().versionCount()).isPositive();
    }
    assertThat(master.resolve("restore/state")).hasBinaryContent(old);
    assertThat(Files.getPosixFilePermissions(master.resolve("restore/state")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void anImageThatIsDamagedAtItsEndIsNeitherInstalledNorBackedUp() throws Exception {
    long intactBytes = contents(() -> image(0)).writeInto(directory);
    var bytes = image(1).readAllBytes();
    bytes[bytes.length - 100]++;
    var damaged = contents(() -> new ByteArrayInputStream(bytes));

    assertThatThrownBy(() -> damaged.writeInto(directory))
        .isInstanceOf(StorageException.Damaged.class);
    assertThat(directory.resolve("restore").toFile().list()).containsOnly("state", "backup.json");
    assertThat(directory.resolve("restore/state")).hasSize(intactBytes);
    try (var location = at(directory.resolve("repository"))) {
      location.prepare(null, _ -> {});
      assertThatThrownBy(() -> location.write(damaged))
          .isInstanceOf(StorageException.Damaged.class);
      assertThatThrownBy(location::readMetadata).isInstanceOf(StorageException.NotFound.class);
    }
  }

  @Test
  void anImageLargerThanTheHeapPassesThroughARepository() throws Exception {
    run(
        Path.of(System.getProperty("java.home"), "bin/java").toString(),
        "-Xmx" + HEAP_MIB + "m",
        "-XX:TieredStopAtLevel=1",
        "-Dlumeo.scryptCost=4",
        "-cp",
        System.getProperty("java.class.path"),
        RoundTrip.class.getName());
  }

  /// Runs in a process with a small heap.
  static final class RoundTrip {
    void main() throws IOException {
      try (var location = at(Path.of("repository").toAbsolutePath())) {
        location.prepare(null, _ -> {});
        location.write(contents(() -> image(HEAP_MIB)));
        assertThat(location.readMetadata().copyTo(OutputStream.nullOutputStream()))
            .isGreaterThan((long) HEAP_MIB << 20);
      }
    }
  }

  static byte[] pack(MasterBackupContents saved) throws IOException {
    var rest = new ByteArrayOutputStream();
    var archive = new ByteArrayOutputStream();
    archive.write(MasterMetadataArchive.pack(saved, rest));
    rest.writeTo(archive);
    return archive.toByteArray();
  }

  private static MasterBackupContents contents(MasterBackupContents.ImageSource image) {
    return new MasterBackupContents(DESCRIPTION, image, "test");
  }

  /// All rows share one value, so they take little memory.
  private static InputStream image(int mebibytes) throws IOException {
    var noise = new byte[256];
    new Random(56).nextBytes(noise);
    var value = Arrays.copyOf(noise, 32 << 10);
    var store = new MemoryKeyValueStore();
    var state = new ClusterState(ExtentGeometry.STANDARD, MetadataLimits.STANDARD, store);
    for (int row = 0; row < 32 * mebibytes; row++) {
      store.put(ByteBuffer.allocate(4).putInt(row).array(), value);
    }
    return state.export(LoopCaller.DIRECT);
  }

  private static ClusterBackupLocation at(Path path) throws IOException {
    return ClusterBackupLocation.of(
        path.toString(), name -> Optional.of("secret").filter(_ -> name.equals("RESTIC_PASSWORD")));
  }

  private String run(String... command) throws IOException, InterruptedException {
    var process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
