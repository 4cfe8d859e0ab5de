package io.lumeo.agent;

import io.lumeo.block.StorageException;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.storage.ForwardingMonitoring;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.SystemMonitoring;
import io.lumeo.storage.Volume;
import io.lumeo.storage.health.HealthCheckResult;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.Plan;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;

/// A storage system scoped to one installation. New objects are tagged with its id. Another
/// installation's policy `web` appears as `web@` plus that id, so our policies neither count nor
/// delete its snapshots, nor purge its trash. Untagged objects belong to anyone with the policy.
final class InstallationScopedStorageSystem extends ForwardingStorageSystem {
  private final InstallationId installation;

  /// Whether another installation has objects here. Both may run a policy of the same name at the
  /// same time, so snapshot names could collide.
  private volatile boolean isShared;

  /// @param system the underlying shared system
  InstallationScopedStorageSystem(StorageSystem system, InstallationId installation) {
    super(system);
    this.installation = installation;
  }

  StorageSystem shared() {
    return system;
  }

  @Override
  public Inventory inventory() throws StorageException {
    return scoped(system.inventory());
  }

  @Override
  public Inventory inventory(InventoryScope scope) throws StorageException {
    return scoped(system.inventory(scope));
  }

  @Override
  public Inventory basicInventory() throws StorageException {
    return scoped(system.basicInventory());
  }

  @Override
  public Inventory lastInventory() throws StorageException {
    return scoped(system.lastInventory());
  }

  @Override
  public SystemMonitoring monitoring() {
    return new ForwardingMonitoring(system) {
      @Override
      public HealthCheckResult diagnose(Function<Inventory, RemedyAdvisor> advisors)
          throws StorageException {
        var diagnosis = system.monitoring().diagnose(advisors);
        return new HealthCheckResult(
            scoped(diagnosis.inventory()), diagnosis.problems(), diagnosis.exemptions());
      }
    };
  }

  @Override
  public <T> Optional<T> extension(Class<T> type) {
    return type == InstallationId.class
        ? Optional.of(type.cast(installation))
        : system.extension(type);
  }

  private boolean isForeign(Volume volume) {
    return VolumeTags.foreignInstallation(installation.id(), volume.tags())
        .filter(other ->
            !installation.isTwin(other) || VolumeTags.copySourceIn(volume.tags()).isPresent())
        .isPresent();
  }

  private Inventory scoped(Inventory all) {
    boolean hasForeign = all.volumes().stream().anyMatch(this::isForeign);
    if (hasForeign || all.isComplete()) {
      isShared = hasForeign;
    }
    return hasForeign ? all.withVolumes(all.volumes().stream().map(this::scoped).toList()) : all;
  }

  private Volume scoped(Volume volume) {
    return isForeign(volume)
        ? volume.withTags(VolumeTags.scopedTo(installation.id(), volume.tags()))
        : volume;
  }

  @Override
  public Plan plan(Change change) throws StorageException {
    return system.plan(tagged(change));
  }

  @Override
  public Plan planFromCachedState(Change change) throws StorageException {
    return system.planFromCachedState(tagged(change));
  }

  private Change tagged(Change change) {
    return switch (change) {
      case Change.CreateSnapshot c -> taggedSnapshot(c);
      case Change.CreateSnapshots c ->
          new Change.CreateSnapshots(c.snapshots().stream().map(this::taggedSnapshot).toList());
      case Change.CreateClone c -> c.withTags(tagged(c.tags()));
      case Change.CreateVolume c ->
          new Change.CreateVolume(
              c.pool(),
              c.name(),
              c.sizeBytes(),
              tagged(c.tags()),
              c.keyFile(),
              c.externalOrigin(),
              c.settings());
      case Change.BeginCopy c ->
          new Change.BeginCopy(
              c.pool(),
              c.name(),
              c.sizeBytes(),
              c.base(),
              c.snapshot(),
              c.origin(),
              c.createdAt(),
              tagged(c.tags()));
      default -> change;
    };
  }

  private Change.CreateSnapshot taggedSnapshot(Change.CreateSnapshot c) {
    var name = isShared && VolumeTags.hasPolicy(c.tags()) ? ownName(c.name()) : c.name();
    return new Change.CreateSnapshot(
        c.volume(),
        name,
        c.store(),
        c.active(),
        c.readOnly(),
        tagged(SnapshotTags.withCreationTags(c.tags(), name, c.readOnly())));
  }

  private String ownName(String name) {
    return name + "-" + installation.id().substring(0, 4);
  }

  private SortedSet<String> tagged(SortedSet<String> tags) {
    var tagged = new TreeSet<>(tags);
    tagged.add(VolumeTags.installation(installation.id()));
    return tagged;
  }
}
