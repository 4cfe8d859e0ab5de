package io.lumeo.agent.runs;

import io.lumeo.alerts.Quantity;
import io.lumeo.configuration.SnapshotSettings;
import io.lumeo.configuration.TrashSettings;
import io.lumeo.policies.Admission;
import io.lumeo.policies.Amount;
import io.lumeo.policies.MinimumFree;
import io.lumeo.policies.Retention;
import io.lumeo.policies.RunKey;
import io.lumeo.policies.SnapshotAdmission;
import io.lumeo.policies.SnapshotFacts;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.policies.StoreSizing;
import io.lumeo.storage.Capability;
import io.lumeo.storage.Change;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Pool;
import io.lumeo.storage.Usage;
import io.lumeo.storage.Volume;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The decision whether and how a run snapshots one volume.
sealed interface SnapshotChoice {

  /// Create the snapshot.
  record Make(Change.CreateSnapshot change, String reason) implements SnapshotChoice {}

  /// The run created it before it was interrupted. One in the trash belongs to an incomplete group
  /// and is being removed.
  record Made(Volume snapshot) implements SnapshotChoice {}

  /// Do not create it.
  record Refused(String reason) implements SnapshotChoice {}

  /// Purge this snapshot, read the inventory, and decide again.
  record DeleteFirst(SnapshotFacts snapshot, String reason) implements SnapshotChoice {}

  /// The inputs of the decision.
  ///
  /// @param snapshots of the host, for all questions about the same inventory
  /// @param promisedBytes the group space that earlier snapshots of the run will take
  /// @param changedBytesPerHour how much of the volume is overwritten in an hour, if it is known
  /// @param trash how long what policies delete can be taken back
  record Question(
      ResolvedPolicy terms,
      RunKey key,
      Inventory inventory,
      HostSnapshots snapshots,
      Volume volume,
      long promisedBytes,
      OptionalLong changedBytesPerHour,
      TrashSettings trash,
      Instant now) {}

  /// Chooses. A pure function.
  static SnapshotChoice of(Question question) {
    return new Chooser(question).choose();
  }

  /// The choice for one volume.
  final class Chooser {
    /// Store size as a percentage of the expected changes.
    private static final int SAFETY_PERCENT = 200;

    /// The store size while the change rate is unknown.
    private static final Amount USUAL_STORE = new Amount.Percent(20);

    /// What a classic snapshot leaves free in its group.
    private static final Amount GROUP_RESERVE = new Amount.Percent(5);

    private final Question question;
    private final ResolvedPolicy terms;
    private final SnapshotSettings settings;
    private final Volume volume;

    /// Those of the volume.
    private final List<SnapshotFacts> snapshots;

    Chooser(Question question) {
      this.question = question;
      this.terms = question.terms();
      this.settings = terms.settings().snapshot();
      this.volume = question.volume();
      this.snapshots = question.snapshots().of(volume.uuid());
    }

    SnapshotChoice choose() {
      var made = question.snapshots().of(volume.uuid(), question.key());
      if (made.isPresent()) {
        return new Made(made.get());
      }
      var stop = Retention.reasonToStop(snapshots, terms.retention(), volume.uuid());
      if (stop != null) {
        return new Refused(stop);
      }
      var pool = question.inventory().pool(volume.pool());
      if (pool.isEmpty()) {
        return new Refused("nobody knows what %s draws from".formatted(volume.name()));
      }
      var noRoom = question.inventory().snapshotNames(volume.pool()).whyNoRoom();
      if (noRoom.isPresent()) {
        return new Refused(noRoom.get() + "; give it a shorter name");
      }
      var thin = volume.can(Capability.THIN_SNAPSHOT);
      return switch (settings.kind()) {
        case AUTO -> thin ? thin(pool.get()) : classic(pool.get());
        case THIN ->
            thin
                ? thin(pool.get())
                : new Refused(
                    "%s takes no thin snapshots, and the policy wants them"
                        .formatted(volume.name()));
        case CLASSIC ->
            thin
                ? new Refused(
                    "%s is thin, and a classic snapshot of it would slow each of its writes; let the policy take thin ones"
                        .formatted(volume.name()))
                : classic(pool.get());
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
          terms.settings().minimumFree().isPresent() ? null : overProvisioningRefusal(pool);
      if (scarce == null) {
        return make(null, "as configured");
      }
      return switch (terms.settings().overProvisioning().action()) {
        case WARN -> make(null, "as configured; warning: " + scarce);
        case REFUSE -> new Refused(scarce);
      };
    }

    /// Why the over-provisioning limits forbid another snapshot, or null.
    private @Nullable String overProvisioningRefusal(Pool pool) {
      var free = new Amount.Percent(terms.settings().overProvisioning().freePercent());
      return SnapshotAdmission.minimumFree(
                  pool.data(),
                  new MinimumFree(free, MinimumFree.Action.REFUSE),
                  List.of(),
                  snapshots,
                  terms.retention(),
                  question.now())
              instanceof Admission.Refused(var reason, _)
          ? "in pool %s %s".formatted(pool.name(), reason)
          : null;
    }

    private SnapshotChoice classic(Pool group) {
      if (!volume.can(Capability.CLASSIC_SNAPSHOT)) {
        return new Refused("no snapshot can be taken of %s".formatted(volume.name()));
      }
      var room = withPromised(group.data());
      var minimum = minimumFree(room);
      if (!(minimum instanceof Admission.Admitted)) {
        return notNow(minimum);
      }
      var size = storeSize(group.unitBytes());
      var existing = question.snapshots().classicOf(volume.uuid());
      var admission =
          SnapshotAdmission.classic(
              volume.name(), existing, settings.perOrigin(), size.bytes(), room, GROUP_RESERVE);
      return admission instanceof Admission.Admitted
          ? make(
              new Change.StoreSize.Bytes(size.bytes()),
              "as configured, with a store of %s: %s"
                  .formatted(Quantity.BYTES.text((double) size.bytes()), size.reason()))
          : notNow(admission);
    }

    private Usage withPromised(Usage group) {
      var used = Math.min(group.sizeBytes(), group.usedBytes() + question.promisedBytes());
      return new Usage(group.sizeBytes(), used);
    }

    private Admission minimumFree(Usage room) {
      return terms
          .settings()
          .minimumFree()
          .map(rule ->
              SnapshotAdmission.minimumFree(
                  room, rule, trashed(), snapshots, terms.retention(), question.now()))
          .orElse(new Admission.Admitted());
    }

    /// Snapshots of the same pool that policies moved to the trash; they take space until they
    /// expire.
    private List<SnapshotFacts> trashed() {
      return question.inventory().volumes().stream()
          .filter(other ->
              other.pool().equals(volume.pool())
                  && TrashRun.isOfPolicy(other, question.trash(), question.now()))
          .map(other -> VolumeSelection.facts(other, false))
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
      var life =
          terms.timetable().period(question.key().scheduledAt()).multipliedBy(settings.perOrigin());
      var sizing =
          settings
              .store()
              .map(store -> asConfigured(store, life, unitBytes))
              .orElseGet(() -> foreseen(life, unitBytes));
      return settings.storeMaximum().map(most -> atMost(sizing, most, unitBytes)).orElse(sizing);
    }

    private StoreSizing asConfigured(Amount store, Duration life, long unitBytes) {
      var sizing = StoreSizing.of(volume.sizeBytes(), null, life, SAFETY_PERCENT, store, unitBytes);
      return new StoreSizing(sizing.bytes(), store.words() + " as configured");
    }

    private StoreSizing foreseen(Duration life, long unitBytes) {
      var changed = question.changedBytesPerHour();
      return StoreSizing.of(
          volume.sizeBytes(),
          changed.isPresent() ? Long.valueOf(changed.getAsLong()) : null,
          life,
          SAFETY_PERCENT,
          USUAL_STORE,
          unitBytes);
    }

    private StoreSizing atMost(StoreSizing sizing, Amount maximum, long unitBytes) {
      var most = Math.max(unitBytes, maximum.of(volume.sizeBytes()) / unitBytes * unitBytes);
      return sizing.bytes() <= most
          ? sizing
          : new StoreSizing(most, sizing.reason() + "; at most " + maximum.words());
    }

    private SnapshotChoice make(Change.@Nullable StoreSize store, String reason) {
      var classes =
          Retention.classesAt(snapshots, terms.retention(), volume.uuid(), question.now());
      var tags = new TreeSet<>(SnapshotTags.of(question.key(), volume.uuid(), classes));
      // The system adds this tag itself and rejects it from callers.
      tags.remove(SnapshotTags.MANAGED);
      return new Make(
          new Change.CreateSnapshot(
              volume.uuid(),
              question
                  .inventory()
                  .snapshotNames(volume.pool())
                  .safe(question.key().snapshotName(volume.name())),
              store,
              settings.active(),
              settings.readOnly(),
              tags),
          reason);
    }
  }
}
