package io.lumeo.copies.backup;

import static io.lumeo.storage.property.PropertyTable.NO_SPACE_TIMEOUT;

import io.lumeo.copies.backup.RecoveryManifest.MachineProperties;
import io.lumeo.copies.backup.RecoveryManifest.PersistentMount;
import io.lumeo.copies.backup.RecoveryManifest.PoolProperties;
import io.lumeo.copies.backup.RecoveryManifest.VolumeProperties;
import io.lumeo.storage.property.PropertyFieldsV1;
import io.lumeo.storage.property.PropertyTags;
import io.lumeo.storage.property.PropertyValues;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/// The [RecoveryManifest] of releases 0.2.0 to 0.4.0, which has no version. Frozen.
///
/// @param machine null in 0.2.0
record RecoveryManifestV1(
    String system,
    String repository,
    List<VolumeV1> volumes,
    @Nullable String configurationFile,
    List<String> configuration,
    @Nullable MachineV1 machine) {
  /// The default of these releases, which they stored like a chosen value.
  private static final long DEFAULT_TIMEOUT_SECONDS = 60;

  /// @param tags up to 0.3.0, they include the I/O limits
  /// @param ancestors null in 0.2.0
  record VolumeV1(
      String history,
      String name,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      @Nullable PropertyValues options,
      @Nullable PropertyValues properties,
      List<PersistentMount> mounts,
      @Nullable List<String> ancestors) {
    VolumeProperties upgrade() {
      var values =
          PropertyTags.decode(tags)
              .with(PropertyFieldsV1.ofVolume(quotaBytes, options, properties));
      return new VolumeProperties(history, name, tags, values, mounts, ancestors);
    }
  }

  record MachineV1(long usedBytes, @Nullable PoolV1 pool, boolean isCopy, List<String> omitted) {
    MachineProperties upgrade() {
      return new MachineProperties(
          usedBytes, pool == null ? null : pool.upgrade(), isCopy, omitted);
    }
  }

  /// @param properties null up to 0.3.0
  record PoolV1(
      long blockBytes,
      PropertyFieldsV1.@Nullable PoolOptionFields options,
      @Nullable PropertyValues properties) {
    PoolProperties upgrade() {
      var values =
          properties != null
              ? properties
              : options == null ? PropertyValues.NONE : options.values();
      boolean hasDefaultTimeout = values.get(NO_SPACE_TIMEOUT) == DEFAULT_TIMEOUT_SECONDS;
      return new PoolProperties(
          blockBytes, values.filter(it -> !(hasDefaultTimeout && it.equals(NO_SPACE_TIMEOUT))));
    }
  }

  RecoveryManifest upgrade() {
    return new RecoveryManifest(
        system,
        repository,
        volumes.stream().map(VolumeV1::upgrade).toList(),
        configurationFile,
        configuration,
        machine == null ? null : machine.upgrade());
  }
}
