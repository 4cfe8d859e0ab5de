package io.lumeo.agent.runs;

import io.lumeo.agent.RunContext;
import io.lumeo.alerts.Quantity;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.policies.Admission;
import io.lumeo.policies.Amount;
import io.lumeo.policies.MinimumFree;
import io.lumeo.policies.Retention;
import io.lumeo.policies.RunKey;
import io.lumeo.policies.SnapshotAdmission;
import io.lumeo.policies.SnapshotFacts;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.policies.StoreSizing;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The decision whether and how a run snapshots one volume.
sealed interface SnapshotChoice {

  /// Create the snapshot.
  record Make(Change.CreateSnapshot change, String reason) implements SnapshotChoice {}

  /// Do not create it.
  record Refused(String reason) implements SnapshotChoice {}

  /// Purge this snapshot, read the inventory, and decide again.
  record DeleteFirst(SnapshotFacts snapshot, String reason) implements SnapshotChoice {}

  /// Decides, and changes nothing.
  ///
  /// @param promisedBytes the space in the volume's pool that earlier snapshots of the run will
  ///   take
  static SnapshotChoice of(
      RunContext context,
      ResolvedPolicy policy,
      RunKey key,
      HostSnapshots host,
      Volume volume,
      long promisedBytes) {
    return new Chooser(context, policy, key, host.inventory(), volume, host.of(volume.uuid()))
        .choose(promisedBytes);
  }

  /// The choice for one volume.
  ///
  /// @param snapshots those of the volume
  record Chooser(
      RunContext context,
      ResolvedPolicy policy,
      RunKey key,
      Inventory inventory,
      Volume volume,
      List<SnapshotFacts> snapshots) {
    /// Store size as a percentage of the expected changes.
    private static final int SAFETY_PERCENT = 200;

    /// The store size while the change rate is unknown.
    private static final Amount USUAL_STORE = new Amount.Percent(20);

    /// What a classic snapshot leaves free in its group.
    private static final Amount GROUP_RESERVE = new Amount.Percent(5);

    private SnapshotChoice choose(long promisedBytes) {
      var stop = Retention.reasonToStop(snapshots, policy.retention(), volume.uuid());
      if (stop != null) {
        return new Refused(stop);
      }
      var pool = inventory.pool(volume.dataPool());
      if (pool.isEmpty()) {
        return new Refused("cannot determine the pool of %s".formatted(volume.name()));
      }
      var noRoom = inventory.snapshotNames(volume.pool()).lengthProblem();
      if (noRoom.isPresent()) {
        return new Refused(noRoom.get() + "; give it a shorter name");
      }
      var thin = volume.supports(StorageCapability.THIN_SNAPSHOT);
      return switch (settings().kind()) {
        case AUTO -> thin ? thin(pool.get()) : classic(pool.get(), promisedBytes);
        case THIN ->
            thin
                ? thin(pool.get())
                : new Refused(
                    "%s does not support thin snapshots, which the policy requires"
                        .formatted(volume.name()));
        case CLASSIC ->
            thin
                ? new Refused(
                    ("%s is thin, and a classic snapshot would slow every write; configure"
                        + " the policy for thin snapshots")
                        .formatted(volume.name()))
                : classic(pool.get(), promisedBytes);
      };
    }

    private SnapshotChoice thin(Pool pool) {
      var minimum = minimumFree(pool.data());
      if (!(minimum instanceof Admission.Admitted)) {
        return notNow(minimum);
      }
      var admission = SnapshotAdmission.thin(pool);
      if (!(admission instanceof Admission.Admitted)) {
        return notNow(admission);
      }
      var scarce =
          policy.settings().minimumFree().isPresent() ? null : overProvisioningRefusal(pool);
      if (scarce == null) {
        return make(null, "as configured");
      }
      return switch (policy.settings().overProvisioning().action()) {
        case WARN -> make(null, "as configured; warning: " + scarce);
        case REFUSE -> new Refused(scarce);
      };
    }

    /// Why the over-provisioning limits forbid another snapshot, or null.
    private @Nullable String overProvisioningRefusal(Pool pool) {
      var free = new Amount.Percent(policy.settings().overProvisioning().freePercent());
      return SnapshotAdmission.minimumFree(
                  pool.data(),
                  new MinimumFree(free, MinimumFree.Action.REFUSE),
                  List.of(),
                  snapshots,
                  policy.retention(),
                  context.now())
              instanceof Admission.Refused(var reason, _)
          ? "in pool %s %s".formatted(pool.name(), reason)
          : null;
    }

    private SnapshotChoice classic(Pool group, long promisedBytes) {
      if (!volume.supports(StorageCapability.CLASSIC_SNAPSHOT)) {
        return new Refused("no snapshot can be taken of %s".formatted(volume.name()));
      }
      var data = group.data();
      var room =
          new SpaceUsage(data.sizeBytes(), Math.min(data.sizeBytes(), data.usedBytes() + promisedBytes));
      var minimum = minimumFree(room);
      if (!(minimum instanceof Admission.Admitted)) {
        return notNow(minimum);
      }
      var size = storeSize(group.unitBytes());
      // Including those in the trash, which still slow every write.
      var existing =
          inventory.volumes().stream()
              .filter(one ->
                  one.kind() == Volume.Kind.CLASSIC_SNAPSHOT && volume.uuid().equals(one.origin()))
              .toList()
              .size();
      var admission =
          SnapshotAdmission.classic(
              volume.name(), existing, settings().perOrigin(), size.bytes(), room, GROUP_RESERVE);
      return admission instanceof Admission.Admitted
          ? make(
              new Change.StoreSize.Bytes(size.bytes()),
              "as configured, with a store of %s: %s"
                  .formatted(Quantity.BYTES.text((double) size.bytes()), size.reason()))
          : notNow(admission);
    }

    private Admission minimumFree(SpaceUsage room) {
      return policy
          .settings()
          .minimumFree()
          .map(rule ->
              SnapshotAdmission.minimumFree(
                  room, rule, trashed(), snapshots, policy.retention(), context.now()))
          .orElse(new Admission.Admitted());
    }

    /// Snapshots of the same pool that policies moved to the trash; they take space until they
    /// expire.
    private List<SnapshotFacts> trashed() {
      return inventory.volumes().stream()
          .filter(other ->
              other.dataPool().equals(volume.dataPool())
                  && TrashRun.isOfPolicy(other, context.configuration().trash(), context.now()))
          .map(VolumeSelection::facts)
          .toList();
    }

    private static SnapshotChoice notNow(Admission admission) {
      return switch (admission) {
        case Admission.Admitted() -> throw new AssertionError("admitted");
        case Admission.Refused(var reason, var help) ->
            new Refused(help.isEmpty() ? reason : reason + "; " + String.join(", or ", help));
        case Admission.DeleteFirst(var snapshot, var reason) -> new DeleteFirst(snapshot, reason);
      };
    }

    /// The store size that the policy sets, or enough for the changes expected until later
    /// snapshots replace this one.
    private StoreSizing storeSize(long unitBytes) {
      var life = policy.timetable().period(key.scheduledAt()).multipliedBy(settings().perOrigin());
      var store = settings().store();
      var changed = context.forecasts().changedBytesPerHour(context.name(), volume.uuid());
      var rate = store.isEmpty() && changed.isPresent() ? Long.valueOf(changed.getAsLong()) : null;
      var size =
          StoreSizing.of(
              volume.sizeBytes(), rate, life, SAFETY_PERCENT, store.orElse(USUAL_STORE), unitBytes);
      var sizing =
          store.isEmpty()
              ? size
              : new StoreSizing(size.bytes(), store.get().words() + " as configured");
      return settings().storeMaximum().map(most -> atMost(sizing, most, unitBytes)).orElse(sizing);
    }

    private StoreSizing atMost(StoreSizing sizing, Amount maximum, long unitBytes) {
      var most = Math.max(unitBytes, maximum.of(volume.sizeBytes()) / unitBytes * unitBytes);
      return sizing.bytes() <= most
          ? sizing
          : new StoreSizing(most, sizing.reason() + "; at most " + maximum.words());
    }

    private SnapshotChoice make(Change.@Nullable StoreSize store, String reason) {
      var classes =
          Retention.classesAt(snapshots, policy.retention(), volume.uuid(), context.now());
      var tags = SnapshotTags.of(key, volume.uuid(), classes);
      tags.remove(VolumeTags.MANAGED); // the system adds it
      var name = name();
      return new Make(
          new Change.CreateSnapshot(
              volume.uuid(),
              name,
              store,
              settings().active(),
              settings().readOnly(),
              SnapshotTags.createdAs(tags, name, settings().readOnly())),
          reason);
    }

    /// The short name, unless another volume, policy or snapshot could have it too.
    private String name() {
      var names = inventory.snapshotNames(volume.pool());
      return key.shortSnapshotName(volume.name())
          .map(names::sanitize)
          .filter(_ ->
              policy.volumes(context.name(), inventory).stream()
                  .allMatch(other ->
                      other.uuid().equals(volume.uuid())
                          || key.shortSnapshotName(other.name()).isEmpty()))
          .filter(_ ->
              context.configuration().policyIds().stream()
                  .noneMatch(other -> policy.id().endsWith("-" + other)))
          .filter(
              name -> inventory.volumes().stream().noneMatch(other -> other.name().equals(name)))
          .orElseGet(() -> names.sanitize(key.snapshotName(volume.name())));
    }

    private SnapshotSettings settings() {
      return policy.settings().snapshot();
    }
  }
}
