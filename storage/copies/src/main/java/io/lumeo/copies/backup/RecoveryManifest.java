package io.lumeo.copies.backup;

import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.SnapshotWriter;
import io.lumeo.copies.restic.TreeNode;
import io.lumeo.storage.StorageSystemException;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// The content of `recovery.json` in each backup: what a new machine needs besides the data. It has
/// the paths of secret files, but not their content.
///
/// @param system the configured name of the storage system
/// @param repository the repository's address, as the configuration spells it
/// @param volumes all of the system's volumes, with or without backups
/// @param configurationFile the path of the main file; null if there was none
/// @param configuration the text of each file, the main one first
public record RecoveryManifest(
    String system,
    String repository,
    List<VolumeProperties> volumes,
    @Nullable String configurationFile,
    List<String> configuration) {
  static final String FILE = "recovery.json";

  /// The properties of a volume.
  ///
  /// @param history see [VolumeBackup#history]
  /// @param tags those that users have set, including grants
  /// @param options the values of its pool's volume options, such as `replicas`
  public record VolumeProperties(
      String history,
      String name,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      Map<String, String> options,
      List<PersistentMount> mounts) {}

  /// A line of fstab.
  public record PersistentMount(String mountPoint, List<String> options) {}

  /// The properties of a backup's volume, unless that had been deleted.
  public Optional<VolumeProperties> propertiesOf(VolumeBackup backup) {
    return volumes.stream().filter(volume -> volume.history.equals(backup.history())).findFirst();
  }

  /// Reads the manifest of a backup; empty if it has none.
  ///
  /// @throws StorageSystemException.Damaged if it is damaged
  public static Optional<RecoveryManifest> read(BlobReader blobs, VolumeBackup backup)
      throws StorageSystemException {
    for (var file : blobs.readTree(ResticId.parse(backup.tree()).orElseThrow())) {
      if (file.name().equals(FILE)) {
        var json = new ByteArrayOutputStream();
        for (var blob : file.content()) {
          json.writeBytes(blobs.readData(blob));
        }
        try {
          return Optional.of(
              JsonRecordMapper.fromStoredTree(
                  Json.read("it", json.toByteArray()), RecoveryManifest.class));
        } catch (InvalidJsonException e) {
          throw new StorageSystemException.Damaged(
              "the %s of backup %s is not valid: %s"
                  .formatted(
                      FILE, backup.name(), HumanFormat.sanitize(String.valueOf(e.getMessage()))));
        }
      }
    }
    return Optional.empty();
  }

  TreeNode save(SnapshotWriter writer) throws StorageSystemException {
    var json = Json.write(this);
    var blobs = new ArrayList<ResticId>();
    for (int offset = 0; offset < json.length; offset += ImageLayout.MAX_BLOB_BYTES) {
      writer.save(
          Arrays.copyOfRange(
              json, offset, Math.min(json.length, offset + ImageLayout.MAX_BLOB_BYTES)),
          blobs::add);
    }
    writer.awaitIds();
    return TreeNode.file(FILE, json.length, blobs);
  }
}
