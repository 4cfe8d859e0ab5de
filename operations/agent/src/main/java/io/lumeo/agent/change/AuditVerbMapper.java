package io.lumeo.agent.change;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.plan.Change;
import java.util.List;
import java.util.Optional;

/// The audit verb and the targets of each kind of change: `volume.extend` and the volume's uuid.
/// They are the same on every system. A verb that ends in `delete`, `purge`, `trim` or `extend` is
/// recorded on a full disk too; see [io.lumeo.audit.AuditLog#mayUseReserve].
final class AuditVerbMapper {
  private AuditVerbMapper() {}

  private record Verb(String name, List<String> targets) {}

  /// How a change is recorded.
  ///
  /// @param seen tells snapshots from volumes; without it, what may be either is a volume
  static AuditIntent intent(
      ChangeAuthor author, String system, Change change, Optional<Inventory> seen) {
    var verb = of(change, seen);
    return new AuditIntent(author.actor(), author.source(), verb.name(), system, verb.targets());
  }

  private static Verb of(Change change, Optional<Inventory> seen) {
    return switch (change) {
      case Change.CreateVolume c -> verb("volume.create", c.pool());
      case Change.CreateSnapshot c -> verb("snapshot.create", c.volume());
      case Change.CreateSnapshots c ->
          new Verb(
              "snapshot.create",
              c.snapshots().stream().map(Change.CreateSnapshot::volume).distinct().toList());
      case Change.CreateClone c -> either("clone", c.source(), seen);
      case Change.ExtendVolume c -> verb("volume.extend", c.volume());
      case Change.ShrinkVolume c -> verb("volume.shrink", c.volume());
      case Change.SetVolumeOptions c -> either("set", c.volume(), seen);
      case Change.SetGrants c ->
          verb(c.add().isEmpty() ? "volume.revoke" : "volume.grant", c.volume());
      case Change.SetIoLimits c -> either("set", c.volume(), seen);
      case Change.SetQuota c -> either("set", c.volume(), seen);
      case Change.GrowFileSystem c -> verb("volume.extend", c.volume());
      case Change.ExtendSnapshotStore c -> verb("snapshot.extend", c.snapshot());
      case Change.RollBack c -> verb("volume.rollback", c.volume(), c.snapshot());
      case Change.Trim c -> verb("volume.trim", c.volume());
      case Change.Activate c -> either(c.active() ? "activate" : "deactivate", c.volume(), seen);
      case Change.Unlock c -> either("unlock", c.volume(), seen);
      case Change.Lock c -> either("lock", c.volume(), seen);
      case Change.Rename c -> either("rename", c.volume(), seen);
      case Change.SetTags c -> either("tag", c.volume(), seen);
      case Change.Trash c -> either("delete", c.volume(), seen);
      case Change.Delete c -> either("purge", c.volume(), seen);
      case Change.RestoreFromTrash c -> verb("trash.restore", c.volume());
      case Change.Purge c -> verb("trash.purge", c.volume());
      case Change.BeginCopy c -> verb("copy.begin", c.snapshot());
      case Change.SealCopy c -> verb("copy.seal", c.volume());
      case Change.CompleteCopy c -> verb("copy.complete", c.volume());
      case Change.CreateThinPool c -> verb("pool.create", c.group());
      case Change.ExtendPoolData c -> verb("pool.extend", c.pool());
      case Change.ExtendPoolMetadata c -> verb("pool.extend", c.pool());
      case Change.AddDevices c -> verb("pool.add-devices", c.pool());
      case Change.RepairPoolMetadata c -> verb("pool.repair", c.pool());
      case Change.SetDiscards c -> verb("pool.set", c.pool());
      case Change.SetErrorIfNoSpace c -> verb("pool.set", c.pool());
      case Change.SetAutoExtend c -> verb("pool.set", c.pool());
      case Change.SetPoolOptions c -> verb("pool.set", c.pool());
      case Change.UpdateHolders c ->
          switch (c.action()) {
            case DETACH -> verb("volume.detach", c.volume());
            case UNBLOCK -> verb("volume.unblock", c.volume());
            case FREEZE -> verb("volume.freeze", c.volume());
            case THAW -> verb("volume.thaw", c.volume());
            case RECONNECT -> verb("volume.reconnect", c.volume());
            case RESUME -> verb("volume.resume", c.volume());
            case PUBLISH -> verb("volume.attach", c.volume());
          };
      case Change.ClearErrors c -> verb("pool.clear-errors", c.pool());
      case Change.ResolveDamage c -> verb("pool.scrub", c.volume());
      case Change.SendPoolMessage c -> verb("pool.message", c.pool());
      case Change.RestoreGroupMetadata c -> verb("pool.restore", c.group());
      case Change.Maintain c -> verb("pool.maintain", c.target());
    };
  }

  private static Verb verb(String name, String... targets) {
    return new Verb(name, List.of(targets));
  }

  private static Verb either(String action, String uuid, Optional<Inventory> seen) {
    var isSnapshot = seen.flatMap(all -> all.volume(uuid)).filter(Volume::isSnapshot).isPresent();
    return verb((isSnapshot ? "snapshot." : "volume.") + action, uuid);
  }
}
