package io.lumeo.service.snapshot;

import io.lumeo.agent.ManagedHost;
import io.lumeo.agent.runs.SnapshotOperations;
import io.lumeo.changes.JobActionResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.service.OperationResult;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.StateDatabaseSession;
import io.lumeo.service.VolumeLookup;
import io.lumeo.service.change.ManualChangeChecks;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.InventoryScope;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.IncompleteCopyValidator;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// A snapshot, or a volume to take one of, on its open system.
///
/// @param configuration empty if none covers the system
/// @param name in results
public record ResolvedSnapshot(
    ManagedHost host,
    Optional<Configuration> configuration,
    VolumeNameResolver names,
    Volume snapshot,
    String name) {
  /// Opens the system of an address, and finds the snapshot or volume in it. Refuses an incomplete
  /// copy, and warns of a diverged one.
  public static ResolvedSnapshot find(ServiceContext context, VolumeLookup ref) throws IOException {
    return find(context, ref, InventoryScope.ALL);
  }

  /// Like [#find], for a caller that needs no other volume than it and its origin.
  static ResolvedSnapshot findAlone(ServiceContext context, VolumeLookup ref) throws IOException {
    return find(context, ref, InventoryScope.of(ref.address().path()));
  }

  private static ResolvedSnapshot find(
      ServiceContext context, VolumeLookup ref, InventoryScope scope) throws IOException {
    var system = context.open(ref.system());
    var names =
        system.resolverFactory().apply(scope.probingContent().lookUp(system.host().system()));
    var found = IncompleteCopyValidator.check(ref.resolve(names));
    warnIfUnreliable(context, names, found);
    return new ResolvedSnapshot(
        system.host(), system.configuration(), names, found, context.displayName(names, found));
  }

  /// The system as the caller names it.
  public String system() {
    return names.systemName();
  }

  /// The address of its volume, which need not exist on this system.
  public StorageAddress volumeAddress() {
    var path = names.address(snapshot).path();
    return new StorageAddress(names.system(), path.split("@", 2)[0]);
  }

  /// Where its volume is mounted.
  public List<String> mountPoints() {
    return names.anyOrigin(snapshot).map(RestorePath::mountPoints).orElse(List.of());
  }

  public Inventory inventory() {
    return names.inventory();
  }

  public OperationResult done(String message) {
    return OperationResult.done(system(), name, message);
  }

  public OperationResult dryRun(String message) {
    return OperationResult.dryRun(system(), name, message);
  }

  public SnapshotOperationResults report(OperationResult result) {
    return new SnapshotOperationResults(snapshot, name, List.of(result));
  }

  SnapshotOperationResults report(JobActionResult result) {
    return report(OperationResult.of(system(), name, result));
  }

  /// The audited operations of its system, in the caller's name.
  SnapshotOperations operations(ServiceContext context, StateDatabaseSession workspace)
      throws IOException {
    var author = context.author();
    var changes =
        workspace.changes().guardedBy(ManualChangeChecks.of(context, host.name(), configuration));
    return new SnapshotOperations(changes, workspace.recorder(), author.actor(), author.source());
  }

  /// Warns if a snapshot is a diverged copy, has salvaged data, or its freeze has failed.
  public static void warnIfUnreliable(
      ServiceContext context, VolumeNameResolver names, Volume found) {
    if (found.tags().contains(VolumeTags.DIVERGED)) {
      context.warn(
          "%s is a copy that differs from its source snapshot".formatted(names.address(found)));
    }
    if (found.tags().contains(VolumeTags.SALVAGED)) {
      context.warn(
          "%s was salvaged, and has zeroes or wrong data where its source was damaged"
              .formatted(names.address(found)));
    }
    if (found.isSnapshot() && found.tags().contains(VolumeTags.FREEZE_FAILED)) {
      context.warn(
          "%s is only crash-consistent: its volume could not be frozen"
              .formatted(names.address(found)));
    }
  }
}
