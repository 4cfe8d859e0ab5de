package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.agent.libvirt.GuestFreeze;
import io.lumeo.agent.libvirt.LibvirtDomain;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.JobActionResult;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.configuration.settings.DomainSettings;
import io.lumeo.policies.PolicyRunKey;
import io.lumeo.policies.SnapshotTags;
import io.lumeo.problem.Message;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// One run of a policy on one host: creates the snapshots of one scheduled instant. Used once.
///
/// Refusals are found before any hook pauses an application. Once the pre-snapshot hooks have
/// started, the post-snapshot hooks always run.
final class SnapshotPolicyRun {
  private final JobRunContext context;
  private final ResolvedPolicy policy;
  private final PolicyRunKey key;
  private final JobRunReport report = new JobRunReport();
  private final List<PlannedSnapshot> wanted = new ArrayList<>();

  /// The snapshots that this run may have created.
  private final List<String> ownNames = new ArrayList<>();

  /// A snapshot that is to be made.
  ///
  /// @param name of its volume, for people
  private record PlannedSnapshot(
      String name, Volume volume, Change.CreateSnapshot change, String reason) {
    /// The pool space that the snapshot allocates immediately.
    long storeBytes() {
      return change.store() instanceof Change.StoreSize.Bytes(var bytes) ? bytes : 0;
    }
  }

  SnapshotPolicyRun(JobRunContext context, ResolvedPolicy policy, Instant scheduledAt) {
    this.context = context;
    this.policy = policy;
    this.key = new PolicyRunKey(policy.id(), scheduledAt);
  }

  /// Repeats a run that was interrupted. Half a group would be inconsistent with the rest, so it is
  /// deleted first and the whole group is taken again.
  JobRunReport resume(Collection<String> volumes, Inventory current)
      throws IOException, InterruptedException {
    var existing = policy.settings().together() ? existing(current) : List.<Volume>of();
    if (existing.isEmpty() || isCompleteGroup(existing)) {
      return run(volumes, current);
    }
    deleteAll(
        existing,
        current,
        "the run was interrupted, so its incomplete snapshot group is recreated");
    return report.lines().isEmpty() ? run(volumes, context.system().basicInventory()) : report;
  }

  /// Deletes the snapshots of an interrupted run, whose guest may have been thawed too early.
  JobRunReport discard(Inventory current) throws IOException {
    deleteAll(
        existing(current),
        current,
        "the run was interrupted, so its guest may not have been frozen");
    return report;
  }

  /// Makes the run's snapshots. Those that are there already are left as they are.
  ///
  /// @param volumes their uuids
  /// @param current an inventory that no change has followed
  JobRunReport run(Collection<String> volumes, Inventory current)
      throws IOException, InterruptedException {
    var together = policy.settings().together();
    var existing = together ? existing(current) : List.<Volume>of();
    if (isCompleteGroup(existing)) {
      return report; // volumes selected since then wait for the next run
    }
    if (!existing.isEmpty()) {
      var reason = "another run of the policy began in the same second; run it again";
      report.add("group", context.refuse(intent("snapshot.create", existing.getFirst()), reason));
      return report;
    }
    var host = SnapshotIndex.of(current);
    for (var uuid : volumes) {
      host = choose(uuid, host);
    }
    var isAtomic = together && canBeAtomic(current);
    if (together && !report.lines().isEmpty()) {
      refuseGroup();
    } else if (context.isDry()) {
      create(isAtomic);
    } else if (!wanted.isEmpty()) {
      createBetweenHooks(isAtomic, current);
    }
    return report;
  }

  private static boolean isCompleteGroup(List<Volume> existing) {
    return SnapshotTags.isCompleteGroup(existing.stream().map(Volume::tags).toList());
  }

  private List<Volume> existing(Inventory inventory) {
    return VolumeSelection.snapshotVolumes(inventory)
        .filter(snapshot -> key.equals(SnapshotTags.run(snapshot.tags())))
        .toList();
  }

  /// Decides whether to snapshot one volume, deleting older snapshots first if necessary.
  ///
  /// @return the updated index
  private SnapshotIndex choose(String uuid, SnapshotIndex before) throws IOException {
    for (var host = before; ; host = SnapshotIndex.of(context.system().basicInventory())) {
      var volume = host.volume(uuid);
      if (volume == null || host.has(uuid, key)) {
        return host;
      }
      var name = host.inventory().nameOf(volume);
      var promisedBytes =
          wanted.stream()
              .filter(one -> one.volume.pool().equals(volume.pool()))
              .mapToLong(PlannedSnapshot::storeBytes)
              .sum();
      switch (SnapshotCreationDecision.of(context, policy, key, host, volume, promisedBytes)) {
        case SnapshotCreationDecision.Create(var change, var reason) -> {
          wanted.add(new PlannedSnapshot(name, volume, change, reason));
          return host;
        }
        case SnapshotCreationDecision.Refused(var reason) -> {
          report.add(name, context.refuse(intent("snapshot.create", volume), reason));
          return host;
        }
        case SnapshotCreationDecision.DeleteFirst(var snapshot, var reason) -> {
          var deleted = delete(Objects.requireNonNull(host.volume(snapshot.uuid())), reason.text());
          if (context.isDry() || !deleted.isSuccess()) {
            report.add(name, deleted);
            return host;
          }
        }
      }
    }
  }

  /// Skips the whole group because one member cannot be taken.
  private void refuseGroup() throws IOException {
    var reason =
        Message.of(
            "policy %s takes snapshots of all its volumes or none, and another of its volumes cannot be snapshotted",
            policy.id());
    for (var one : wanted) {
      report.add(one.name, context.refuse(intent("snapshot.create", one.volume), reason));
    }
  }

  private void createBetweenHooks(boolean isAtomic, Inventory inventory)
      throws IOException, InterruptedException {
    var hooks = new SnapshotHookRunner(context, policy, key.scheduledAt());
    try {
      var failure = hooks.before();
      var domain = policy.settings().domain();
      if (failure.isPresent()) {
        report.add("before", failure.get());
      } else if (domain.isPresent()) {
        createInDomain(domain.get(), isAtomic, inventory);
      } else {
        create(isAtomic);
      }
    } finally {
      // Even an interrupted agent resumes a database that it paused.
      try (var _ = DeferredInterrupt.begin()) {
        hooks.after().ifPresent(failure -> report.add("after", failure));
      }
    }
  }

  /// A domain that is shut off needs no freeze. One that cannot be frozen gets no snapshots.
  private void createInDomain(DomainSettings settings, boolean isAtomic, Inventory inventory)
      throws IOException, InterruptedException {
    var domain = new LibvirtDomain(context.host().commands(), settings.uri(), settings.name());
    try {
      reportUnselected(domain, inventory);
      if (domain.state() == LibvirtDomain.State.SHUT_OFF) {
        create(isAtomic);
      } else {
        createFrozen(domain, settings.deadline(), isAtomic);
      }
    } catch (StorageException failure) {
      report.add("domain", new JobActionResult.Failed(failure));
    }
  }

  /// A disk that was added to the domain must not stay unprotected unnoticed.
  private void reportUnselected(LibvirtDomain domain, Inventory inventory) throws StorageException {
    var settings = policy.settings();
    var known = new ArrayList<>(policy.volumes(context.name(), inventory));
    known.addAll(VolumeSelection.selected(context.name(), inventory, settings.except(), List.of()));
    for (var disk : domain.disks()) {
      for (var volume : inventory.volumes()) {
        if (disk.isOn(inventory, volume) && !known.contains(volume)) {
          var message =
              "it is disk %s of domain %s, but policy %s does not select it; add it to 'volumes' or 'except'"
                  .formatted(disk.target(), domain.name(), policy.id());
          report.add(inventory.nameOf(volume), new JobActionResult.Failed(message, false));
        }
      }
    }
  }

  /// Snapshots are kept only if the guest is known to have been frozen throughout.
  private void createFrozen(LibvirtDomain domain, Duration deadline, boolean isAtomic)
      throws IOException, InterruptedException {
    var recorder = context.state().recorder();
    var intent = context.intent(policy.actor(), "hook.freeze", policy.id());
    var pending = recorder.recordIntent(intent, "freeze domain " + domain.name());
    var freeze = GuestFreeze.start(domain, deadline);
    try {
      if (freeze.awaitFrozen()) {
        create(isAtomic);
      }
    } finally {
      var error = freeze.thaw();
      try (var _ = DeferredInterrupt.begin()) {
        if (error.isPresent()) {
          report.add("domain", new JobActionResult.Failed(error.get(), false));
          rollBack(error.get());
        }
        var result = error.isEmpty() ? AuditResult.DONE : AuditResult.FAILED;
        var message = error.orElse("domain %s was frozen and thawed".formatted(domain.name()));
        pending.end(List.of(recorder.line(intent, result, message)));
      }
    }
  }

  private boolean canBeAtomic(Inventory inventory) {
    return wanted.size() > 1
        && wanted.stream()
            .map(one -> inventory.pool(one.volume.pool()))
            .allMatch(pool ->
                pool.filter(it -> it.supports(StorageCapability.CROSS_POOL_SNAPSHOTS)).isPresent());
  }

  private void create(boolean isAtomic) throws IOException {
    try (var _ = context.keepOpenIfPossible()) {
      if (isAtomic) {
        createAtomically();
      } else {
        createSequentially();
      }
    }
  }

  /// Creates all snapshots atomically in one plan.
  private void createAtomically() throws IOException {
    var first = wanted.getFirst();
    var uuids = wanted.stream().map(one -> one.volume.uuid()).toList();
    var intent = intent("snapshot.create", first.volume).withTargets(uuids);
    var change =
        new Change.CreateSnapshots(wanted.stream().map(one -> inGroup(one.change)).toList());
    var result = context.attempt(intent, change, first.reason);
    report.add(
        wanted.stream().map(PlannedSnapshot::name).collect(Collectors.joining(", ")), result);
    if (mayHaveCreated(result)) {
      wanted.forEach(one -> ownNames.add(one.change.name()));
    }
  }

  private void createSequentially() throws IOException {
    var together = policy.settings().together();
    for (var one : wanted) {
      var change = together ? inGroup(one.change) : one.change;
      var result = context.attempt(intent("snapshot.create", one.volume), change, one.reason);
      report.add(one.name, result);
      if (mayHaveCreated(result)) {
        ownNames.add(change.name());
      }
      if (together && !result.isSuccess()) {
        if (!context.isDry()) {
          rollBack("%s failed: %s".formatted(one.name, result.message()));
        }
        return;
      }
    }
  }

  private static boolean mayHaveCreated(JobActionResult result) {
    return result.isSuccess()
        || (result instanceof JobActionResult.Failed failed && failed.uncertain());
  }

  private Change.CreateSnapshot inGroup(Change.CreateSnapshot change) {
    var tags = new TreeSet<>(change.tags());
    tags.add(SnapshotTags.ofGroup(wanted.size()));
    return new Change.CreateSnapshot(
        change.volume(), change.name(), change.store(), change.active(), change.readOnly(), tags);
  }

  /// An incomplete group is useless, so its snapshots are deleted at once. Only those that this run
  /// may have made: a run that began in the same second has the same key, and its group may be
  /// whole.
  private void rollBack(String reason) throws IOException {
    try {
      var inventory = context.system().basicInventory();
      var own = existing(inventory).stream().filter(one -> ownNames.contains(one.name())).toList();
      deleteAll(own, inventory, "its group is not complete: " + reason);
    } catch (StorageException failure) {
      var message = "cannot delete the snapshots of the incomplete group: " + failure.getMessage();
      report.add("group", new JobActionResult.Failed(message, true));
    }
  }

  private void deleteAll(List<Volume> snapshots, Inventory inventory, String reason)
      throws IOException {
    for (var snapshot : snapshots) {
      var deleted = delete(snapshot, reason);
      if (!deleted.isSuccess()) {
        report.add(inventory.displayNameOf(snapshot), deleted);
      }
    }
  }

  /// Deletes a snapshot permanently, since the trash frees nothing. A snapshot that was restored
  /// from the trash meanwhile is kept.
  private JobActionResult delete(Volume snapshot, String reason) throws IOException {
    if (SnapshotTags.isModified(snapshot)) {
      return context.refuse(intent("snapshot.purge", snapshot), "it was renamed or made writable");
    }
    var kept = new RetentionRun(context).releaseIfWritten(snapshot, true);
    if (kept.isPresent()) {
      return kept.get();
    }
    var change = new Change.Delete(snapshot.uuid(), VolumeTags.isInTrash(snapshot.tags()));
    return context.attempt(intent("snapshot.purge", snapshot), change, reason);
  }

  private AuditIntent intent(String verb, Volume target) {
    return context.intent(policy.actor(), verb, target.uuid()).withName(target.name());
  }
}
