package io.lumeo.service.mount;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// Stores each active mount as `mounts/<volume>.json` in the pool directory.
///
/// Unmounting acts on these files, often as root in another user's directory. The directory and
/// files must therefore belong to the caller or root, not be links, and not be writable by other
/// users.
final class MountRecordStore {
  private static final String DIRECTORY = "mounts";
  private static final int MAX_BYTES = 1 << 16;
  private static final String RECORD = ".json";
  private final Path dir;

  private MountRecordStore(Path dir) {
    this.dir = dir;
  }

  /// Opens the store of the pool in `directory`.
  static MountRecordStore of(Path directory) {
    return new MountRecordStore(directory.toAbsolutePath().resolve(DIRECTORY));
  }

  /// False if nothing is mounted from the pool in `directory`.
  static boolean mayExist(Path directory) {
    return !Files.notExists(directory.resolve(DIRECTORY), LinkOption.NOFOLLOW_LINKS);
  }

  /// Reads a volume's mount record, if it has one.
  ///
  /// @throws StorageException.Denied if another user could have written it
  Optional<MountRecord> read(String volume) throws IOException {
    for (var part : volume.split("@", 2)) {
      ThinVolumeManager.checkName(part);
    }
    try (var records = open()) {
      var tree = Json.read("the file", records.read(volume + RECORD, MAX_BYTES));
      return Optional.of(JsonRecordMapper.fromTree(tree, MountRecord.class));
    } catch (NoSuchFileException _) {
      return Optional.empty();
    }
  }

  /// Returns the key of the mounted volume with this name, or else of the mounted snapshot. An
  /// unknown name is returned as it is.
  ///
  /// @throws StorageException.InvalidArgument if several mounted snapshots have the name
  String resolve(String name) throws IOException {
    if (read(name).filter(mount -> mount.snapshot() == null).isPresent()) {
      return name;
    }
    var keys = new TreeMap<String, String>();
    for (var key : keys()) {
      read(key)
          .map(MountRecord::snapshot)
          .filter(snapshot -> snapshot.endsWith("@" + name))
          .ifPresent(snapshot -> keys.put(snapshot, key));
    }
    if (keys.size() > 1) {
      throw new StorageException.InvalidArgument(
          "%s is ambiguous; specify one of: %s".formatted(name, String.join(", ", keys.keySet())));
    }
    return keys.values().stream().findFirst().orElse(name);
  }

  private List<String> keys() throws IOException {
    try (var records = open()) {
      return records.list().stream()
          .filter(file -> file.endsWith(RECORD))
          .map(file -> file.substring(0, file.length() - RECORD.length()))
          .toList();
    } catch (NoSuchFileException _) {
      return List.of(); // nothing is mounted
    }
  }

  MountRecord write(MountRecord mount) throws IOException {
    try (var pool = TrustedDirectory.openParentOf(dir)) {
      pool.createDirectory(DIRECTORY, "rwxr-xr-x");
    }
    try (var records = open()) {
      records.write(mount.volume() + RECORD, Json.write(mount), TrustedDirectory.READABLE);
    }
    return mount;
  }

  /// Deletes a volume's record, and the directory if it is then empty.
  void remove(String volume) throws IOException {
    try (var records = open()) {
      records.delete(volume + RECORD);
      Files.deleteIfExists(dir);
    } catch (DirectoryNotEmptyException | NoSuchFileException _) {
      return; // others are mounted, or nothing was
    }
  }

  private TrustedDirectory open() throws IOException {
    try (var pool = TrustedDirectory.openParentOf(dir)) {
      return pool.openExclusive(DIRECTORY);
    }
  }
}
