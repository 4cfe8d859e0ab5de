package io.lumeo.service.mount;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedFolder;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.Records;
import io.lumeo.thin.volume.Volumes;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/// Stores the active mounts: one `<volume>.json` each, in the folder `mounts` of the pool's
/// directory.
///
/// Unmounting acts on these files, often as root in another user's directory. So folder and file
/// must belong to the caller or root, be no links, and be writable by nobody else.
final class MountRecords {
  private static final String FOLDER = "mounts";
  private static final int MAX_BYTES = 1 << 16;
  private static final String RECORD = ".json";
  private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

  private final Path folder;
  private final String bootId;

  private MountRecords(Path folder, String bootId) {
    this.folder = folder;
    this.bootId = bootId;
  }

  /// The records of what is mounted from the pool in `directory`.
  static MountRecords of(Path directory) throws IOException {
    var bootId = Files.readString(BOOT_ID).strip();
    return new MountRecords(directory.toAbsolutePath().resolve(FOLDER), bootId);
  }

  /// False if nothing is mounted from the pool in `directory`.
  static boolean mayExist(Path directory) {
    return !Files.notExists(directory.resolve(FOLDER), LinkOption.NOFOLLOW_LINKS);
  }

  String bootId() {
    return bootId;
  }

  /// What was set up for the volume, if anything was.
  ///
  /// @throws StorageException.Denied if another user could have written it
  Optional<Mount> read(String volume) throws IOException {
    for (var part : volume.split("@", 2)) {
      Volumes.checkName(part);
    }
    try (var records = open()) {
      var tree = Json.read("the file", records.read(volume + RECORD, MAX_BYTES));
      var mount = Records.fromTree(tree, Mount.class);
      return Optional.of(mount.bootId().equals(bootId) ? mount : mount.afterRestart());
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  Mount write(Mount mount) throws IOException {
    try (var pool = TrustedFolder.around(folder)) {
      pool.makeFolder(FOLDER, "rwxr-xr-x");
    }
    try (var records = open()) {
      records.write(mount.volume() + RECORD, Json.write(mount), TrustedFolder.READABLE);
    }
    return mount;
  }

  /// Forgets the volume; with the last one the directory is removed.
  void remove(String volume) throws IOException {
    try (var records = open()) {
      records.delete(volume + RECORD);
      Files.deleteIfExists(folder);
    } catch (DirectoryNotEmptyException | NoSuchFileException _) {
      return; // others are mounted, or nothing was
    }
  }

  private TrustedFolder open() throws IOException {
    try (var pool = TrustedFolder.around(folder)) {
      return pool.openExclusive(FOLDER);
    }
  }
}
