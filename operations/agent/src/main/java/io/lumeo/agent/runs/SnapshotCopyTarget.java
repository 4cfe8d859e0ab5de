package io.lumeo.agent.runs;

import io.lumeo.agent.InstallationId;
import io.lumeo.agent.ManagedHost;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.configuration.settings.SnapshotCopySettings;
import io.lumeo.copies.SnapshotCopier;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The destination host and pool of snapshot copies.
///
/// @param inventory of the host, with what is there already
/// @param pool that holds them: one of LVM's thin pools, or one of Lumeo's own
public record SnapshotCopyTarget(ManagedHost host, Inventory inventory, Pool pool) {
  /// Finds the destination pool on a host.
  ///
  /// @param pool its name, `vg0/thin` or `thin`; empty for the only one that the host has
  /// @throws StorageException if the host cannot be read, or has no such pool
  public static SnapshotCopyTarget on(ManagedHost host, Optional<String> pool)
      throws StorageException {
    return in(host, host.system().basicInventory(), pool);
  }

  /// Finds the destination pool in a given inventory.
  ///
  /// @throws StorageException if no pool or more than one pool matches
  public static SnapshotCopyTarget in(ManagedHost host, Inventory inventory, Optional<String> pool)
      throws StorageException {
    var all = inventory.pools().stream().filter(Pool::isThin).toList();
    var meant =
        all.stream().filter(one -> pool.isEmpty() || isCalled(inventory, one, pool.get())).toList();
    if (meant.size() == 1) {
      return new SnapshotCopyTarget(host, inventory, meant.getFirst());
    }
    throw meant.isEmpty()
        ? new NotFound(
            "%s has no thin pool%s to hold copies; %s"
                .formatted(
                    host.name(),
                    pool.map(name -> " " + name).orElse(""),
                    all.isEmpty()
                        ? "create a thin pool on that host first"
                        : "it has " + names(inventory, all)))
        : new Refused(
            "%s has several pools that could hold copies; specify one of: %s"
                .formatted(host.name(), names(inventory, meant)));
  }

  /// Matches the pool name with or without its volume group.
  private static boolean isCalled(Inventory inventory, Pool pool, String name) {
    return List.of(pool.uuid(), pool.name(), inventory.nameOf(pool)).contains(name);
  }

  private static String names(Inventory inventory, List<Pool> pools) {
    return pools.stream().map(inventory::nameOf).collect(Collectors.joining(", "));
  }

  /// Returns the name by which [#on] finds the pool again; empty if the host has only one thin
  /// pool.
  public Optional<String> poolName() {
    return inventory.pools().stream().filter(Pool::isThin).count() == 1
        ? Optional.empty()
        : Optional.of(inventory.nameOf(pool));
  }

  /// The pool's address in a [BackupCatalog].
  public String address() {
    var location = host.settings().location();
    return location
        .selectingDirectory()
        .map(BackupCatalog::poolAddress)
        .orElseGet(
            () -> BackupCatalog.systemAddress(location.displayAddress(), inventory.nameOf(pool)));
  }

  /// Checks that a policy would not become the second writer of the pool. Until its first round,
  /// the catalog does not know the pool, so a copy of the installation shows only in what it has
  /// sent.
  ///
  /// @param source the inventory of a system whose snapshots the policy copies
  /// @throws Refused if this installation is a copy, or a copy of it was here first
  public void checkWritable(
      BackupCatalog catalog, String policy, SnapshotCopySettings settings, Inventory source)
      throws StorageException {
    var contents = catalog.read();
    contents.checkWritable(address());
    var own = InstallationId.of(host).orElse(null);
    if (own == null || contents.destinations().containsKey(address())) {
      return;
    }
    for (var copy : inventory.volumes()) {
      var writer = VolumeTags.foreignInstallation(own.id(), copy.tags()).orElse(null);
      var facts = SnapshotTags.read(copy, false, false);
      // A pool that was copied before it had an ID is known by its volumes, unless those were
      // restored from backups.
      if (writer != null
          && (settings.id() + "@" + writer).equals(facts.owner())
          && !VolumeTags.isInTrash(copy.tags())
          && (own.isTwin(writer)
              || (contents.restoredFrom() == null && source.volume(facts.volume()).isPresent()))) {
        throw new Refused(
            "another copy of this pool or machine replicates to %s".formatted(host.name()),
            RemedyAction.ADOPT_POLICY
                .of(policy)
                .withInstruction(
                    "use another destination, or if that one is gone, run '{command}'"));
      }
    }
  }

  /// Records that an installation copies to the pool, so that no copy of the installation will.
  ///
  /// @throws Refused if it is such a copy
  public void claim(BackupCatalog catalog) throws StorageException {
    catalog.read().checkWritable(address());
    if (Files.isWritable(catalog.directory())) {
      catalog.remember(address(), pool.uuid());
    }
  }

  /// The display name of a volume in the pool: `vg0/home`.
  public String nameOf(String volume) {
    var pooled = inventory.nameOf(pool);
    var slash = pooled.indexOf('/');
    return (slash < 0 ? pooled : pooled.substring(0, slash)) + "/" + volume;
  }

  /// An unused name for a copy that shows its source: `alpha.home-monday`.
  ///
  /// @param from the host's name
  public String freeName(String from, String snapshot) {
    return freeName(from + "." + snapshot);
  }

  /// The wanted name, or a similar one that is valid and free there.
  public String freeName(String wanted) {
    return freeName(wanted, _ -> true);
  }

  /// The name for a copy of a snapshot in `source`: its own, unless that `VOLUME@SNAPSHOT` is
  /// taken.
  public String copyName(Inventory source, Volume snapshot) {
    return copyName(
        SnapshotCopier.originOf(snapshot),
        SnapshotCopier.volumeName(source, snapshot),
        snapshot.name());
  }

  /// The name for a copy, given the volume's UUID and name and the snapshot's name.
  public String copyName(String volumeUuid, String volume, String snapshot) {
    var names = new VolumeNameResolver(inventory);
    return freeName(
        snapshot,
        other ->
            volumeUuid.equals(other.origin())
                || names.ownerName(other).filter(volume::equals).isPresent());
  }

  private String freeName(String wanted, Predicate<Volume> competes) {
    var taken =
        inventory.volumes().stream()
            .filter(competes)
            .filter(volume -> inventory.nameOf(volume).equals(nameOf(volume.storedName())))
            .map(Volume::name)
            .collect(Collectors.toSet());
    var full = wanted.replaceAll("[^A-Za-z0-9+_.-]", "_");
    var name = inventory.snapshotNames(pool.uuid()).sanitize(full.replaceFirst("^-+", ""));
    var free = name;
    for (int number = 2; taken.contains(free); number++) {
      free = name + "." + number;
    }
    return free;
  }
}
