package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.alerts.MetricUnit;
import io.lumeo.configuration.settings.SnapshotSettings;
import io.lumeo.policies.AdmissionDecision;
import io.lumeo.policies.MinFreeSpaceRule;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.policies.RetentionPlanner;
import io.lumeo.policies.SizeOrPercent;
import io.lumeo.policies.SnapshotAdmissionChecker;
import io.lumeo.policies.SnapshotCowSize;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The decision whether and how a run snapshots one volume.
sealed interface SnapshotCreationDecision {

  /// Create the snapshot.
  record Create(Change.CreateSnapshot change, String reason) implements SnapshotCreationDecision {}

  /// Do not create it.
  record Refused(Message reason) implements SnapshotCreationDecision {}

  /// Purge this snapshot, read the inventory, and decide again.
  record DeleteFirst(RetentionCandidate snapshot, Message reason)
      implements SnapshotCreationDecision {}

  /// Decides, and changes nothing.
  ///
  /// @param promisedBytes the space in the volume's pool that earlier snapshots of the run will
  ///   take
  static SnapshotCreationDecision of(
      JobRunContext context,
      ResolvedPolicy policy,
      PolicyRunKey key,
      SnapshotIndex host,
      Volume volume,
      long promisedBytes) {
    return new Chooser(context, policy, key, host.inventory(), volume, host.of(volume.uuid()))
        .choose(promisedBytes);
  }

  /// The choice for one volume.
  ///
  /// @param snapshots those of the volume
  record Chooser(
      JobRunContext context,
      ResolvedPolicy policy,
      PolicyRunKey key,
      Inventory inventory,
      Volume volume,
      List<RetentionCandidate> snapshots) {
    private SnapshotCreationDecision choose(long promisedBytes) {
      var stop = RetentionPlanner.reasonToStop(snapshots, policy.retention(), volume.uuid());
      if (stop != null) {
        return new Refused(stop);
      }
      var pool = inventory.pool(volume.dataPool());
      if (pool.isEmpty()) {
        return new Refused(Message.of("cannot determine the pool of %s", volume.name()));
      }
      var nameTooLong = inventory.snapshotNames(volume.pool()).lengthProblem();
      if (nameTooLong.isPresent()) {
        return new Refused(Message.of("%s; give it a shorter name", nameTooLong.get()));
      }
      var thin = volume.supports(StorageCapability.THIN_SNAPSHOT);
      return switch (settings().kind()) {
        case AUTO -> thin ? thin(pool.get()) : classic(pool.get(), promisedBytes);
        case THIN ->
            thin
                ? thin(pool.get())
                : new Refused(
                    Message.of(
                        "%s does not support thin snapshots, which the policy requires",
                        volume.name()));
        case CLASSIC ->
            thin
                ? new Refused(
                    Message.of(
                        "%s is thin, and a classic snapshot would slow every write; configure the policy for thin snapshots",
                        volume.name()))
                : classic(pool.get(), promisedBytes);
      };
    }

    private SnapshotCreationDecision thin(Pool pool) {
      var minimum = minimumFree(pool.rawDataCapacity());
      if (!(minimum instanceof AdmissionDecision.Admitted)) {
        return notNow(minimum);
      }
      var admission = SnapshotAdmissionChecker.checkThin(pool);
      if (!(admission instanceof AdmissionDecision.Admitted)) {
        return notNow(admission);
      }
      var scarce =
          policy.settings().minimumFree().isPresent() ? null : overProvisioningRefusal(pool);
      if (scarce == null) {
        return create(null, "as configured");
      }
      return switch (policy.settings().overProvisioning().action()) {
        case WARN -> create(null, "as configured; warning: " + scarce);
        case REFUSE -> new Refused(scarce);
      };
    }

    /// Why the over-provisioning limits forbid another snapshot, or null.
    private @Nullable Message overProvisioningRefusal(Pool pool) {
      var free = new SizeOrPercent.Percent(policy.settings().overProvisioning().freePercent());
      return SnapshotAdmissionChecker.checkMinimumFree(
                  pool.rawDataCapacity(),
                  new MinFreeSpaceRule(free, MinFreeSpaceRule.Action.REFUSE),
                  List.of(),
                  snapshots,
                  policy.retention(),
                  context.now())
              instanceof AdmissionDecision.Refused(var reason, _)
          ? Message.of("in %s %s", SnapshotAdmissionChecker.nameOf(pool), reason)
          : null;
    }

    private SnapshotCreationDecision classic(Pool group, long promisedBytes) {
      if (!volume.supports(StorageCapability.CLASSIC_SNAPSHOT)) {
        return new Refused(Message.of("no snapshot can be taken of %s", volume.name()));
      }
      var data = group.data();
      var usage =
          new SpaceUsage(
              data.sizeBytes(), Math.min(data.sizeBytes(), data.usedBytes() + promisedBytes));
      var minimum = minimumFree(usage);
      if (!(minimum instanceof AdmissionDecision.Admitted)) {
        return notNow(minimum);
      }
      var rotation = new ClassicSnapshotRotation(context, inventory);
      var count = rotation.checkCount(policy, volume);
      if (!(count instanceof AdmissionDecision.Admitted)) {
        return notNow(count);
      }
      var bytes = settings().initialStoreBytes(volume.sizeBytes(), group.unitBytes());
      var reserve = AutoExtendCandidate.MIN_RESERVE;
      // Without the space for it, a small store is better than none, and the policy has an alert.
      if (settings().reservesCompleteStore() && !rotation.keepsCompleteStore(policy, volume)) {
        var complete = SnapshotCowSize.complete(volume.sizeBytes(), group.unitBytes());
        if (SnapshotAdmissionChecker.checkClassic(complete, usage, reserve)
            instanceof AdmissionDecision.Refused(var reason, _)) {
          var missingBytes = complete + reserve.toBytes(usage.sizeBytes()) - usage.freeBytes();
          var dispensable = rotation.forCompleteStore(volume, missingBytes);
          if (dispensable.isPresent()) {
            return new DeleteFirst(VolumeSelection.facts(dispensable.get()), reason);
          }
        } else {
          bytes = complete;
        }
      }
      var space = SnapshotAdmissionChecker.checkClassic(bytes, usage, reserve);
      if (space instanceof AdmissionDecision.Refused(var reason, _)) {
        var missingBytes = bytes + reserve.toBytes(usage.sizeBytes()) - usage.freeBytes();
        return rotation
            .forNewSnapshot(policy, volume, missingBytes)
            .<SnapshotCreationDecision>map(it -> new DeleteFirst(VolumeSelection.facts(it), reason))
            .orElseGet(() -> notNow(space));
      }
      return create(
          new Change.StoreSize.Bytes(bytes),
          "as configured, with a store of %s for changed blocks"
              .formatted(MetricUnit.BYTES.format((double) bytes)));
    }

    private AdmissionDecision minimumFree(SpaceUsage usage) {
      return policy
          .settings()
          .minimumFree()
          .map(rule ->
              SnapshotAdmissionChecker.checkMinimumFree(
                  usage, rule, trashed(), snapshots, policy.retention(), context.now()))
          .orElse(new AdmissionDecision.Admitted());
    }

    /// Snapshots of the same pool that policies moved to the trash; they take space until they
    /// expire.
    private List<RetentionCandidate> trashed() {
      return inventory.volumes().stream()
          .filter(other ->
              other.dataPool().equals(volume.dataPool())
                  && TrashPurger.isOfPolicy(other, context.configuration().trash(), context.now()))
          .map(VolumeSelection::facts)
          .toList();
    }

    private static SnapshotCreationDecision notNow(AdmissionDecision admission) {
      return switch (admission) {
        case AdmissionDecision.Admitted() -> throw new AssertionError("admitted");
        case AdmissionDecision.Refused(var reason, var help) ->
            new Refused(
                help.isEmpty()
                    ? reason
                    : Message.of("%s; %s", reason, Message.join(Message.of(", or "), help)));
        case AdmissionDecision.DeleteFirst(var snapshot, var reason) ->
            new DeleteFirst(snapshot, reason);
      };
    }

    private SnapshotCreationDecision create(Change.@Nullable StoreSize store, String reason) {
      var classes =
          RetentionPlanner.classesAt(snapshots, policy.retention(), volume.uuid(), context.now());
      var tags = SnapshotTags.of(key, volume.uuid(), classes);
      tags.remove(VolumeTags.MANAGED); // the system adds it
      if (store == null) {
        policy.settings().backups().forEach(backups -> tags.add(VolumeTags.hold(backups.id())));
      }
      policy.settings().domain().ifPresent(_ -> tags.add(VolumeTags.QUIESCED));
      var name = name();
      return new Create(
          new Change.CreateSnapshot(
              volume.uuid(),
              name,
              store,
              settings().active(),
              settings().readOnly(),
              SnapshotTags.withCreationTags(tags, name, settings().readOnly())),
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
