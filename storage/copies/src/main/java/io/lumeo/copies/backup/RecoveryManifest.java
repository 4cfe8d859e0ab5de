package io.lumeo.copies.backup;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.SnapshotWriter;
import io.lumeo.copies.restic.TreeNode;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyValues;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The content of `recovery.json` in each backup: what a new machine needs besides the data. It has
/// the paths of secret files, but not their content.
///
/// @param system the configured name of the storage system
/// @param repository the repository's address, as the configuration spells it
/// @param volumes all of the system's volumes, with or without backups
/// @param configurationFile the path of the main file; null if there was none
/// @param configuration the text of each file, the main one first
/// @param machine null if it is not known
public record RecoveryManifest(
    String system,
    String repository,
    List<VolumeProperties> volumes,
    @Nullable String configurationFile,
    List<String> configuration,
    @JsonInclude(NON_NULL) @Nullable MachineProperties machine) {
  static final String FILE = "recovery.json";
  private static final long VERSION = 2;

  /// The properties of a volume.
  ///
  /// @param history see [VolumeBackup#history]
  /// @param tags those that users and plug-ins have set, including local grants
  /// @param values those that differ from their defaults
  /// @param ancestors the UUIDs of what it was cloned from, the closest first; null if unknown
  public record VolumeProperties(
      String history,
      String name,
      SortedSet<String> tags,
      PropertyValues values,
      List<PersistentMount> mounts,
      @JsonInclude(NON_NULL) @Nullable List<String> ancestors) {
    public VolumeProperties {
      values = values.withoutDefaults();
    }

    /// The tags to restore, without grants.
    public List<String> plainTags() {
      return tags.stream()
          .filter(tag -> VolumeTags.isRestorable(tag) && VolumeGrant.in(List.of(tag)).isEmpty())
          .toList();
    }

    /// The grants to restore.
    public List<VolumeGrant> grants() {
      return VolumeGrant.in(tags.stream().filter(VolumeTags::isRestorable).toList());
    }

    /// Returns a copy without grants. Anyone who knows the repository's password can put one into a
    /// backup.
    public VolumeProperties withoutGrants() {
      return new VolumeProperties(
          history, name, new TreeSet<>(plainTags()), values, mounts, ancestors);
    }

    /// Returns a copy with other mounts.
    public VolumeProperties withMounts(List<PersistentMount> mounts) {
      return new VolumeProperties(history, name, tags, values, mounts, ancestors);
    }
  }

  /// The properties of the system as a whole.
  ///
  /// @param usedBytes the data in all thin pools and external origins, in which shared blocks count
  ///   once
  /// @param pool null unless the system is a Lumeo pool
  /// @param isCopy whether it was copied from another installation, and has not adopted its backups
  /// @param omitted describes what the system had, but no backup does
  public record MachineProperties(
      long usedBytes, @Nullable PoolProperties pool, boolean isCopy, List<String> omitted) {}

  /// The settings of a Lumeo pool.
  public record PoolProperties(long blockBytes, PropertyValues values) {
    /// The values for the pool that replaces it.
    public PropertyValues restorable() {
      return values.keptBy(Property.Operation.BACKUP);
    }
  }

  /// A line of fstab.
  public record PersistentMount(String mountPoint, List<String> options) {}

  /// The properties of a backup's volume, unless that had been deleted.
  public Optional<VolumeProperties> propertiesOf(VolumeBackup backup) {
    return volumes.stream().filter(volume -> volume.history.equals(backup.history())).findFirst();
  }

  /// Reads the manifest of a backup; empty if it has none.
  ///
  /// @throws StorageException.Damaged if it is damaged
  public static Optional<RecoveryManifest> read(BlobReader blobs, VolumeBackup backup)
      throws StorageException {
    for (var file : blobs.readTree(ResticId.parse(backup.tree()).orElseThrow())) {
      if (file.name().equals(FILE)) {
        var json = new ByteArrayOutputStream();
        for (var blob : file.content()) {
          json.writeBytes(blobs.readData(blob));
        }
        try {
          return Optional.of(decode(json.toByteArray()));
        } catch (InvalidJsonException | IllegalArgumentException e) {
          throw new StorageException.Damaged(
              "the %s of backup %s is not valid: %s"
                  .formatted(
                      FILE, backup.name(), HumanFormat.sanitize(String.valueOf(e.getMessage()))));
        }
      }
    }
    return Optional.empty();
  }

  static RecoveryManifest decode(byte[] json) throws InvalidJsonException, StorageException {
    var tree = Json.read("it", json);
    var version = tree instanceof Map<?, ?> fields ? fields.remove("version") : null;
    if (version == null) {
      return JsonRecordMapper.fromTreeOfAnyRelease(tree, RecoveryManifestV1.class).upgrade();
    }
    if (!version.equals(VERSION)) {
      throw new StorageException.Unsupported(
          "a later release has written the %s of this backup; upgrade Lumeo".formatted(FILE));
    }
    return JsonRecordMapper.fromStoredTree(tree, RecoveryManifest.class);
  }

  byte[] encode() {
    var fields = JsonRecordMapper.fields(this);
    fields.put("version", VERSION);
    return Json.write(fields);
  }

  TreeNode save(SnapshotWriter writer) throws StorageException {
    var json = encode();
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
