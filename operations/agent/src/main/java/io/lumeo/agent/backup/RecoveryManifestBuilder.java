package io.lumeo.agent.backup;

import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.backup.RecoveryManifest;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.filesystem.FstabFile;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Describes a storage system, its configuration and its persistent mounts for
/// [recovery][RecoveryManifest].
///
/// @param configuration empty if none covers the system
public record RecoveryManifestBuilder(
    ManagedHost host, Optional<Configuration> configuration, FstabFile fstab) {
  private static final String NBD_CERTIFICATES = "nbd-tls";

  /// Builds the manifest.
  ///
  /// @param repository the address that the backup goes to
  public RecoveryManifest build(
      Inventory inventory, String repository, BackupCatalog.Contents catalog)
      throws StorageException {
    try {
      var file = configuration.flatMap(Configuration::file).filter(Files::exists);
      var texts =
          file.isEmpty()
              ? List.<String>of()
              : new ConfigurationDirectory(file.get())
                  .read().stream().map(ConfigSourceFile::text).toList();
      var mounts = Files.isReadable(fstab.file()) ? fstab.entries() : List.<FstabFile.Entry>of();
      var volumes = new ArrayList<RecoveryManifest.VolumeProperties>();
      for (var volume : LastBackupRecorder.liveVolumes(inventory)) {
        volumes.add(
            new RecoveryManifest.VolumeProperties(
                VolumeBackup.historyOf(volume),
                volume.name(),
                volume.tags().stream()
                    .filter(VolumeTags::isRestorable)
                    .collect(Collectors.toCollection(TreeSet::new)),
                volume.properties(),
                mounts.stream()
                    .filter(entry -> mounts(entry, host, inventory, volume))
                    .map(entry ->
                        new RecoveryManifest.PersistentMount(entry.target(), entry.options()))
                    .toList(),
                ancestors(inventory, volume)));
      }
      return new RecoveryManifest(
          host.name(),
          repository,
          volumes,
          file.map(Path::toString).orElse(null),
          texts,
          machine(inventory, catalog));
    } catch (IOException e) {
      throw StorageException.from("read the configuration for the backup", e);
    }
  }

  private static List<String> ancestors(Inventory inventory, Volume volume) {
    var line = new LinkedHashSet<String>();
    for (var uuid = volume.origin(); uuid != null && line.add(uuid); ) {
      uuid = inventory.volume(uuid).map(Volume::origin).orElse(null);
    }
    return List.copyOf(line);
  }

  private RecoveryManifest.MachineProperties machine(
      Inventory inventory, BackupCatalog.Contents catalog) {
    var pool = inventory.pools().getFirst();
    return new RecoveryManifest.MachineProperties(
        inventory.pools().stream()
                .filter(Pool::isThin)
                .mapToLong(one -> one.data().usedBytes())
                .sum()
            + LastBackupRecorder.liveVolumes(inventory).stream()
                .filter(volume -> volume.attributes().externalOrigin() != null)
                .mapToLong(Volume::sizeBytes)
                .sum(),
        pool.dataFile() == null
            ? null
            : new RecoveryManifest.PoolProperties(pool.unitBytes(), pool.properties()),
        catalog.pending().isCopy(),
        omitted(inventory));
  }

  private List<String> omitted(Inventory inventory) {
    var omitted = new LinkedHashSet<String>();
    if (host.settings()
        .location()
        .selectingDirectory()
        .filter(directory -> Files.exists(directory.resolve(NBD_CERTIFICATES)))
        .isPresent()) {
      omitted.add("the certificate authority for NBD; remote clients need new credentials");
    }
    for (var volume : inventory.volumes()) {
      if (volume.isSnapshot()) {
        continue;
      }
      VolumeTags.trashedNameIn(volume.tags())
          .ifPresent(name -> omitted.add(name + ", which was in the trash"));
      volume.grants().stream()
          .filter(grant -> grant.key() != null)
          .forEach(grant ->
              omitted.add(
                  "the access of %s to %s; grant it again"
                      .formatted(grant.grantee(), volume.name())));
      if (volume.attributes().externalOrigin() != null) {
        omitted.add(
            "the external origin of %s, whose data becomes part of the volume"
                .formatted(volume.name()));
      }
    }
    return List.copyOf(omitted);
  }

  /// Whether a line of fstab mounts a volume.
  public static boolean mounts(
      FstabFile.Entry entry, ManagedHost host, Inventory inventory, Volume volume) {
    int colon = entry.source().lastIndexOf(':');
    var system = entry.source().substring(0, Math.max(0, colon));
    var location = host.settings().location();
    boolean isThisSystem =
        system.startsWith("/")
            ? location
                .mountDirectory()
                .map(directory -> directory.toAbsolutePath().normalize())
                .equals(Optional.of(Path.of(system)))
            : Set.of("", "local").contains(system)
                ? location.isDefault()
                : system.equals(host.name());
    return isThisSystem
        && List.of(volume.name(), inventory.nameOf(volume), volume.uuid())
            .contains(entry.source().substring(colon + 1));
  }
}
