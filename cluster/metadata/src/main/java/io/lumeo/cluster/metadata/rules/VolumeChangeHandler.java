package io.lumeo.cluster.metadata.rules;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.cluster.metadata.ExtentProvisioningType;
import io.lumeo.cluster.metadata.SpaceAccountingProfile;
import io.lumeo.cluster.metadata.VolumeMetadata;
import io.lumeo.cluster.metadata.placement.ReplicaPlacementPolicy;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ClusterVolumeRow;
import io.lumeo.cluster.metadata.tables.VolumeLineage;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.files.FileSegment;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Validates [ClusterVolumeChange]s and applies them in a [VolumeTransaction].
public final class VolumeChangeHandler {
  /// The set of checks that a change must pass.
  public enum ValidationMode {
    ALL,
    /// Assumes that the volumes are drained.
    ASSUME_DRAINED,
    /// Also ignores leases and free space, to estimate the effect of a rejected change.
    FORCED
  }

  private static final int MAX_NAME_LENGTH = 255;

  private final ClusterMetadataTables tables;
  private final VolumeTransaction transaction;
  private final Instant at;
  private final ValidationMode validationMode;

  public VolumeChangeHandler(
      ClusterMetadataTables tables,
      VolumeTransaction transaction,
      Instant at,
      ValidationMode validationMode) {
    this.tables = tables;
    this.transaction = transaction;
    this.at = at;
    this.validationMode = validationMode;
  }

  /// Applies a change atomically.
  ///
  /// @throws ClusterException if the change is rejected; the state is then unchanged
  public static void commit(ClusterMetadataTables tables, ClusterVolumeChange change, Instant at)
      throws ClusterException {
    var transaction = new VolumeTransaction(tables);
    try {
      new VolumeChangeHandler(tables, transaction, at, ValidationMode.ALL).apply(change);
      transaction.commit();
    } finally {
      transaction.rollBack();
    }
  }

  /// Rejects user changes to the hidden volumes that store files.
  static void requireVisible(ClusterVolumeChange change) throws ClusterException {
    var hidden = names(change).filter(FileSegment::isHidden).findFirst();
    if (hidden.isPresent()) {
      throw invalid(
          "the name %s is reserved for internal use; choose one that does not begin with ~"
              .formatted(hidden.get()));
    }
  }

  private static Stream<String> names(ClusterVolumeChange change) {
    return switch (change) {
      case ClusterVolumeChange.Create c -> Stream.of(c.uuid(), c.name());
      case ClusterVolumeChange.Grow c -> Stream.of(c.volume());
      case ClusterVolumeChange.Clone c -> Stream.of(c.source(), c.uuid(), c.name());
      case ClusterVolumeChange.Rollback c -> Stream.of(c.volume(), c.snapshot());
      case ClusterVolumeChange.Update c ->
          Stream.of(c.volume(), Objects.requireNonNullElse(c.name(), ""));
      case ClusterVolumeChange.SetReplicas c -> Stream.of(c.volume());
      case ClusterVolumeChange.SetHolders c -> Stream.of(c.volume());
      case ClusterVolumeChange.RequireTags c -> Stream.of(c.volume());
      case ClusterVolumeChange.Delete c -> Stream.of(c.volume());
      case ClusterVolumeChange.Snapshot c ->
          c.snapshots().stream().flatMap(it -> Stream.of(it.volume(), it.uuid(), it.name()));
      case ClusterVolumeChange.Batch c -> c.changes().stream().flatMap(VolumeChangeHandler::names);
    };
  }

  /// Returns the volumes whose content a change reads.
  public static SortedSet<String> sources(
      ClusterMetadataTables tables, ClusterVolumeChange change) {
    var found = new TreeSet<String>();
    switch (change) {
      case ClusterVolumeChange.Snapshot c ->
          c.snapshots().forEach(each -> found.add(each.volume()));
      case ClusterVolumeChange.Clone c -> found.add(c.source());
      case ClusterVolumeChange.Batch c ->
          c.changes().forEach(each -> found.addAll(sources(tables, each)));
      case ClusterVolumeChange.Create _,
          ClusterVolumeChange.Grow _,
          ClusterVolumeChange.RequireTags _,
          ClusterVolumeChange.SetReplicas _,
          ClusterVolumeChange.SetHolders _,
          ClusterVolumeChange.Rollback _,
          ClusterVolumeChange.Update _,
          ClusterVolumeChange.Delete _ -> {}
    }
    found.removeIf(uuid -> {
      var row = tables.volumes.get(uuid);
      return row == null || row.volume.snapshot();
    });
    return found;
  }

  /// Applies a change within the transaction.
  ///
  /// @throws ClusterException if the change is rejected; the caller must then roll back
  public void apply(ClusterVolumeChange change) throws ClusterException {
    long extents = tables.extents.size();
    long slots = tables.accounting.references;
    dispatch(change);
    requireWithinLimit(tables.limits.extents(), extents, tables.extents.size());
    requireWithinLimit(tables.limits.slots(), slots, tables.accounting.references);
  }

  private static void requireWithinLimit(long limit, long before, long after)
      throws ClusterException {
    if (after > before && after > limit) {
      throw new ClusterException(
          Code.REFUSED,
          ("volumes and snapshots would have %d extents, but the masters support at most"
                  + " %d; use a smaller size or delete some volumes or snapshots")
              .formatted(after, limit));
    }
  }

  private void dispatch(ClusterVolumeChange change) throws ClusterException {
    switch (change) {
      case ClusterVolumeChange.Create c -> create(c);
      case ClusterVolumeChange.Grow c -> grow(c);
      case ClusterVolumeChange.Clone c -> cloneVolume(c);
      case ClusterVolumeChange.Rollback c -> rollBack(c);
      case ClusterVolumeChange.Update c -> update(c);
      case ClusterVolumeChange.RequireTags c -> requireTags(c);
      case ClusterVolumeChange.SetReplicas c -> setReplicas(c);
      case ClusterVolumeChange.SetHolders c -> setHolders(c);
      case ClusterVolumeChange.Delete c ->
          transaction.remove(requireUnused(tables.volume(c.volume()), false));
      case ClusterVolumeChange.Snapshot c -> {
        for (var each : c.snapshots()) {
          snapshot(each);
        }
      }
      case ClusterVolumeChange.Batch c -> {
        for (var each : c.changes()) {
          apply(each);
        }
      }
    }
  }

  private void create(ClusterVolumeChange.Create change) throws ClusterException {
    var options = change.options();
    options.counts().validate("volume " + change.name());
    long sizeBytes = validateSize(change.name(), change.sizeBytes());
    var volume =
        new VolumeMetadata(
            change.uuid(),
            change.name(),
            false,
            false,
            sizeBytes,
            options,
            null,
            at,
            copy(change.tags()));
    var row =
        add(
            volume,
            new VolumeLineage(tables.lastPid + 1, options.replicas(), options.preferLocal()));
    runAndReserve(row, () -> transaction.extend(row));
  }

  private void grow(ClusterVolumeChange.Grow change) throws ClusterException {
    var row = requireWritable(change.volume());
    long sizeBytes = validateSize(row.volume.name(), change.sizeBytes());
    if (sizeBytes < row.volume.sizeBytes()) {
      throw invalid(
          "%s has %d bytes and cannot shrink to %d"
              .formatted(row, row.volume.sizeBytes(), sizeBytes));
    }
    transaction.updateMetadata(row, row.volume.withContent(sizeBytes, row.volume.origin()));
    runAndReserve(row, () -> transaction.extend(row));
  }

  private void snapshot(ClusterVolumeChange.SnapshotSpec change) throws ClusterException {
    var source = requireDrained(requireNotTrashed(change.volume()));
    var metadata = source.volume;
    var volume =
        new VolumeMetadata(
            change.uuid(),
            change.name(),
            true,
            false,
            metadata.sizeBytes(),
            metadata.options(),
            metadata.uuid(),
            at,
            copy(change.tags()));
    transaction.copyTable(source, add(volume, source.lineage));
  }

  private void cloneVolume(ClusterVolumeChange.Clone change) throws ClusterException {
    var source = requireDrained(requireNotTrashed(change.source()));
    var metadata = source.volume;
    var options = metadata.options();
    var thick = change.thick();
    if (thick != null) {
      options =
          new ClusterVolumeChange.Options(
              options.replicas(),
              options.minReplicas(),
              thick,
              options.preferLocal(),
              thick && options.pinned());
    }
    var origin = metadata.snapshot() ? metadata.uuid() : null;
    var volume =
        new VolumeMetadata(
            change.uuid(),
            change.name(),
            false,
            false,
            metadata.sizeBytes(),
            options,
            origin,
            at,
            copy(change.tags()));
    var row = add(volume, source.lineage);
    runAndReserve(row, () -> transaction.copyTable(source, row));
  }

  private void rollBack(ClusterVolumeChange.Rollback change) throws ClusterException {
    var row = requireUnused(requireWritable(change.volume()), true);
    var source = requireNotTrashed(change.snapshot());
    if (!source.volume.snapshot() || source.lineage != row.lineage) {
      throw invalid(
          ("cannot roll back %s to %s, which is not a snapshot of this volume or a related"
                  + " volume; clone it instead")
              .formatted(row, source));
    }
    if (validationMode == ValidationMode.ALL) {
      // Dropped extents are never recovered, so nothing would fence their last gateway later.
      new LeaseCommandHandler(tables).requireFenced(row);
    }
    transaction.updateMetadata(
        row, row.volume.withContent(source.volume.sizeBytes(), source.uuid()));
    transaction.invalidateLease(row);
    transaction.startBranch(row);
    runAndReserve(row, () -> transaction.copyTable(source, row));
  }

  private void update(ClusterVolumeChange.Update change) throws ClusterException {
    var row = tables.volume(change.volume());
    var old = row.volume;
    var name = Objects.requireNonNullElse(change.name(), old.name());
    boolean trashed = Objects.requireNonNullElse(change.trashed(), old.trashed());
    boolean frozen = Objects.requireNonNullElse(change.frozen(), old.snapshot());
    if (!name.equals(old.name())) {
      requireNoHolder(row, false);
      requireAvailableName(name);
    }
    if (old.snapshot() && !frozen) {
      throw invalid(row + " cannot become writable; clone it instead");
    }
    if (trashed && !old.trashed()) {
      requireUnused(row, false);
    }
    if (frozen && !old.snapshot()) {
      transaction.share(requireDrained(requireUnused(row, false)));
    }
    var tags = new TreeSet<>(old.tags());
    tags.addAll(change.addTags());
    change.removeTags().forEach(tags::remove);
    var volume =
        new VolumeMetadata(
            old.uuid(),
            name,
            frozen,
            trashed,
            old.sizeBytes(),
            old.options(),
            old.origin(),
            old.createdAt(),
            copy(tags));
    if (volume.requiredProvisioning() == old.requiredProvisioning()) {
      transaction.updateMetadata(row, volume);
    } else {
      runAndReserve(row, () -> transaction.updateMetadata(row, volume));
    }
  }

  /// Repair adds and removes the replicas of written extents afterwards.
  private void setReplicas(ClusterVolumeChange.SetReplicas change) throws ClusterException {
    var row = requireNotTrashed(change.volume());
    var counts = change.counts();
    counts.validate(row.toString());
    boolean raised = counts.replicas() > row.volume.options().replicas();
    for (var member : List.copyOf(row.lineage.members.values())) {
      if (member == row
          || (member.volume.snapshot() && row.uuid().equals(member.volume.origin()))) {
        transaction.updateMetadata(member, member.volume.withCounts(counts));
      }
    }
    if (raised && row.volume.requiredProvisioning() != ExtentProvisioningType.THIN) {
      reserveAddedReplicas(row);
    }
  }

  /// Rejects a higher count for which a thick volume has no space. A replica that is added to a
  /// written extent is stale until repair fills it.
  private void reserveAddedReplicas(ClusterVolumeRow row) throws ClusterException {
    var placement = new ReplicaPlacementPolicy(tables);
    for (var extent : row.slots) {
      if (extent.replicas.length < extent.targetReplicas()) {
        transaction.place(extent, placement.forReservation(row, extent));
      }
    }
  }

  private void requireTags(ClusterVolumeChange.RequireTags change) throws ClusterException {
    var row = tables.volume(change.volume());
    if (!row.volume.tags().equals(change.tags())) {
      throw new ClusterException(
          Code.STALE,
          "the tags of " + row + " were modified concurrently; check them and try again");
    }
  }

  private void setHolders(ClusterVolumeChange.SetHolders change) throws ClusterException {
    var row = requireNotTrashed(change.volume());
    if (!row.holders().equals(change.expected())) {
      throw new ClusterException(
          Code.STALE, "the holders of " + row + " have just changed; check them and try again");
    }
    transaction.setHolders(row, change.next());
  }

  /// Ignores the holders in tags, as the masters that wrote older log entries did.
  private void requireNoHolder(ClusterVolumeRow row, boolean keepsName) throws ClusterException {
    var holders = validationMode == ValidationMode.FORCED ? VolumeHolders.NONE : row.storedHolders;
    try {
      if (keepsName) {
        holders.requireUnused(row.volume.name());
      } else {
        holders.requireEmpty(row.volume.name());
      }
    } catch (StorageException e) {
      throw new ClusterException(Code.REFUSED, String.valueOf(e.getMessage()));
    }
  }

  /// Runs a step that makes a volume reference extents, and places those that need a reservation.
  /// Rejects the change if it would use a datanode's reserve, because it cannot be rejected later.
  private void runAndReserve(ClusterVolumeRow row, Runnable step) throws ClusterException {
    var nodes = List.copyOf(tables.nodes.values());
    var committed = nodes.stream().mapToLong(node -> node.space.committedBytes()).toArray();
    var pinned = nodes.stream().mapToInt(node -> node.space.pinnedExtents()).toArray();
    step.run();
    if (row.volume.requiredProvisioning() == ExtentProvisioningType.THIN) {
      return;
    }
    var placement = new ReplicaPlacementPolicy(tables);
    for (var extent : row.slots) {
      if (extent.replicas.length == 0) {
        transaction.place(extent, placement.forReservation(row, extent));
      }
    }
    if (validationMode == ValidationMode.FORCED
        || tables.profile == SpaceAccountingProfile.REPLAY) {
      return;
    }
    for (int index = 0; index < nodes.size(); index++) {
      var space = nodes.get(index).space;
      if (space.pinnedExtents() > pinned[index] && !space.hasPinCapacity(0)) {
        throw ReplicaPlacementPolicy.noSpaceError(row, ExtentProvisioningType.PINNED);
      }
      if (space.committedBytes() > committed[index] && !space.hasCapacity(0, false)) {
        throw ReplicaPlacementPolicy.noSpaceError(row, ExtentProvisioningType.THICK);
      }
    }
  }

  private ClusterVolumeRow add(VolumeMetadata volume, VolumeLineage lineage)
      throws ClusterException {
    requireAvailableName(volume.uuid());
    requireAvailableName(volume.name());
    return transaction.add(volume, lineage);
  }

  /// Names and uuids share one namespace, because either can identify a volume.
  private void requireAvailableName(String nameOrUuid) throws ClusterException {
    if (nameOrUuid.isEmpty() || nameOrUuid.length() > MAX_NAME_LENGTH) {
      throw invalid("a volume name must have 1 to " + MAX_NAME_LENGTH + " characters");
    }
    var other = tables.find(nameOrUuid);
    if (other != null) {
      throw new ClusterException(
          Code.ALREADY_EXISTS,
          "%s already exists%s; choose another name"
              .formatted(other, other.volume.trashed() ? " in the trash" : ""));
    }
  }

  private long validateSize(String name, long sizeBytes) throws ClusterException {
    long maxBytes = ClusterVolumeRow.MAX_SLOTS * tables.geometry.extentBytes();
    if (sizeBytes < 1 || sizeBytes > maxBytes) {
      throw invalid(
          "invalid size for volume %s: %d bytes; must be between 1 and %d bytes"
              .formatted(name, sizeBytes, maxBytes));
    }
    return sizeBytes;
  }

  private ClusterVolumeRow requireNotTrashed(String uuid) throws ClusterException {
    var row = tables.volume(uuid);
    if (row.volume.trashed()) {
      throw new ClusterException(Code.REFUSED, row + " is in the trash; restore it first");
    }
    return row;
  }

  private ClusterVolumeRow requireWritable(String uuid) throws ClusterException {
    var row = requireNotTrashed(uuid);
    if (row.volume.snapshot()) {
      throw invalid(row + " is read-only; clone it instead");
    }
    return row;
  }

  private ClusterVolumeRow requireUnused(ClusterVolumeRow row, boolean keepsName)
      throws ClusterException {
    requireNoHolder(row, keepsName);
    if (validationMode != ValidationMode.FORCED) {
      new LeaseCommandHandler(tables).requireUnused(row);
    }
    return row;
  }

  private ClusterVolumeRow requireDrained(ClusterVolumeRow row) throws ClusterException {
    if (validationMode == ValidationMode.ALL && !row.active.isEmpty()) {
      throw new ClusterException(
          Code.BUSY,
          "%s has %d extents that are being written or recovered; try again in a moment"
              .formatted(row, row.active.size()));
    }
    return row;
  }

  private static SortedSet<String> copy(Collection<String> tags) {
    var sorted = new TreeSet<String>();
    tags.forEach(sorted::add);
    return Collections.unmodifiableSortedSet(sorted);
  }

  private static ClusterException invalid(String message) {
    return new ClusterException(Code.INVALID, message);
  }
}
