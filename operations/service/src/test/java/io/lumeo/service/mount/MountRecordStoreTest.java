package io.lumeo.service.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MountRecordStoreTest {
  @TempDir Path directory;

  private MountRecordStore records;

  @BeforeEach
  void open() throws IOException {
    records = MountRecordStore.of(directory);
  }

  private MountRecord write(String volume) throws IOException {
    return write(volume, null);
  }

  private MountRecord write(String volume, String snapshot) throws IOException {
    return records.write(new MountRecord(volume, snapshot, "/mnt", false, "uuid"));
  }

  private static void permit(Path path, String permissions) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(permissions));
  }

  private void assertNotBelieved(String volume, Path path, String reason) {
    assertThatThrownBy(() -> records.read(volume))
        .isInstanceOf(StorageException.Denied.class)
        .hasMessageStartingWith(path + " " + reason + ", so it is not trusted");
  }

  @Test
  void writesReadsAndRemovesARecord() throws Exception {
    assertThat(records.read("v")).isEmpty();
    var mount = write("v");
    assertThat(records.read("v")).hasValue(mount);

    write("w");
    records.remove("v");
    assertThat(records.read("v")).isEmpty();
    assertThat(records.read("w")).isPresent();
    records.remove("w");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void rejectsRecordsWritableByOtherUsers() throws Exception {
    write("v");
    var dir = directory.resolve("mounts");
    var file = dir.resolve("v.json");

    permit(file, "rw-rw-r--");
    assertNotBelieved("v", file, "is writable by other users");
    permit(file, "rw-r--r--");
    permit(dir, "rwxrwxrwx");
    assertNotBelieved("v", dir, "is writable by other users");
    assertThatThrownBy(() -> write("w")).isInstanceOf(StorageException.Denied.class);
    permit(dir, "rwxr-xr-x");
    assertThat(records.read("v")).isPresent();

    Files.move(file, dir.resolve("elsewhere"));
    Files.createSymbolicLink(file, dir.resolve("elsewhere"));
    assertNotBelieved("v", file, "is a link");
  }

  @Test
  void aLinkInThePlaceOfTheDirectoryIsNotFollowed(@TempDir Path elsewhere) throws Exception {
    var dir = directory.resolve("mounts");
    Files.createSymbolicLink(dir, elsewhere);

    assertNotBelieved("v", dir, "is a link");
    assertThatThrownBy(() -> write("v")).isInstanceOf(StorageException.Denied.class);
    assertThatThrownBy(() -> records.remove("v")).isInstanceOf(StorageException.Denied.class);
    assertThat(elsewhere).isEmptyDirectory();
  }

  /// The owner can replace the directory at any time.
  @Test
  void rejectsADirectorySwappedDuringARead(@TempDir Path elsewhere) throws Exception {
    write("v");
    var dir = directory.resolve("mounts");
    var mine = records.read("v").orElseThrow();
    var forged = new MountRecord("v", null, "/forged", false, "uuid");
    MountRecordStore.of(elsewhere).write(forged);
    var link = directory.resolve("link");
    Files.createSymbolicLink(link, elsewhere.resolve("mounts"));
    var done = new AtomicBoolean();
    var exchanger =
        Thread.ofPlatform()
            .start(() -> {
              while (!done.get()) {
                move(dir, directory.resolve("away"));
                move(link, dir);
                move(dir, link);
                move(directory.resolve("away"), dir);
              }
            });
    try {
      for (int i = 0; i < 5_000; i++) {
        assertThat(readWhatIsBelieved()).isIn(Optional.empty(), Optional.of(mine));
      }
    } finally {
      done.set(true);
      exchanger.join();
    }
  }

  private Optional<MountRecord> readWhatIsBelieved() {
    try {
      return records.read("v");
    } catch (IOException _) {
      return Optional.empty(); // rejected
    }
  }

  private static void move(Path from, Path to) {
    try {
      Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void snapshotsAreKnownByNameInsteadOfAlias() throws Exception {
    assertThat(records.resolve("monday")).isEqualTo("monday");
    var aliased = write("monday+5f3a9c0e", "b@monday");
    assertThat(aliased.displayName()).isEqualTo("b@monday");
    assertThat(records.resolve("monday")).isEqualTo(aliased.volume());

    write("monday");
    assertThat(records.resolve("monday")).isEqualTo("monday");

    assertThat(write("monday", "a@monday").displayName()).isEqualTo("monday");
    assertThatThrownBy(() -> records.resolve("monday"))
        .hasMessage("monday is ambiguous; specify one of: a@monday, b@monday");
  }
}
