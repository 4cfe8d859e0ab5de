package io.lumeo.copies.backup;

import static io.lumeo.storage.property.PropertyTable.NO_SPACE_TIMEOUT;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonFields;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.json.OmitIfNull;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.copies.restic.BlobReader;
import io.lumeo.copies.restic.ResticId;
import io.lumeo.copies.restic.SnapshotWriter;
import io.lumeo.copies.restic.TreeNode;
import io.lumeo.storage.naming.VolumeGrant;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyForms;
import io.lumeo.storage.property.PropertyTags;
import io.lumeo.storage.property.PropertyValues;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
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
/// @param machine null in the backups of 0.2.0
public record RecoveryManifest(
    String system,
    String repository,
    List<VolumeProperties> volumes,
    @Nullable String configurationFile,
    List<String> configuration,
    @OmitIfNull @Nullable MachineProperties machine) {
  static final String FILE = "recovery.json";

  /// The properties of a volume.
  ///
  /// @param history see [VolumeBackup#history]
  /// @param tags those that users and plug-ins have set, including local grants
  /// @param stored see [#values]
  /// @param ancestors the UUIDs of what it was cloned from, the closest first; null in the backups
  ///   of 0.2.0
  public record VolumeProperties(
      String history,
      String name,
      SortedSet<String> tags,
      @JsonFields(PropertyForms.Initial.class) PropertyValues stored,
      List<PersistentMount> mounts,
      @OmitIfNull @Nullable List<String> ancestors) {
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

    /// The values that differ from their defaults. Backups up to 0.3.0 have I/O limits among their
    /// tags.
    public PropertyValues values() {
      return PropertyTags.decode(tags).with(stored).withoutDefaults();
    }

    /// Returns a copy without grants. Anyone who knows the repository's password can put one into a
    /// backup.
    public VolumeProperties withoutGrants() {
      return new VolumeProperties(
          history, name, new TreeSet<>(plainTags()), values(), mounts, ancestors);
    }

    /// Returns a copy with other mounts.
    public VolumeProperties withMounts(List<PersistentMount> mounts) {
      return new VolumeProperties(history, name, tags, stored, mounts, ancestors);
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
  ///
  /// @param isTimeoutChosen null in backups up to 0.4.0, which have the default timeout of that
  ///   time like a chosen one
  public record PoolProperties(
      long blockBytes,
      @JsonFields(PropertyForms.OfPool.class) PropertyValues values,
      @OmitIfNull @Nullable Boolean isTimeoutChosen) {
    private static final long FORMER_DEFAULT_TIMEOUT_SECONDS = 60;

    /// Describes a pool as it is now.
    public static PoolProperties of(long blockBytes, PropertyValues values) {
      return new PoolProperties(blockBytes, values, !values.isDefault(NO_SPACE_TIMEOUT));
    }

    /// The values for the pool that replaces it.
    public PropertyValues restorable() {
      boolean isFormerDefault =
          isTimeoutChosen == null && values.get(NO_SPACE_TIMEOUT) == FORMER_DEFAULT_TIMEOUT_SECONDS;
      return values
          .keptBy(Property.Operation.BACKUP)
          .filter(property -> !(isFormerDefault && property.equals(NO_SPACE_TIMEOUT)));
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
          return Optional.of(
              JsonRecordMapper.fromStoredTree(
                  Json.read("it", json.toByteArray()), RecoveryManifest.class));
        } catch (InvalidJsonException e) {
          throw new StorageException.Damaged(
              "the %s of backup %s is not valid: %s"
                  .formatted(
                      FILE, backup.name(), HumanFormat.sanitize(String.valueOf(e.getMessage()))));
        }
      }
    }
    return Optional.empty();
  }

  TreeNode save(SnapshotWriter writer) throws StorageException {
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
