package io.lumeo.cluster.metadata.rules;

import io.lumeo.cluster.metadata.Provisioning;
import io.lumeo.cluster.metadata.SpaceProfile;
import io.lumeo.cluster.metadata.Volume;
import io.lumeo.cluster.metadata.placement.Placement;
import io.lumeo.cluster.metadata.tables.Lineage;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.VolumeRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.cluster.protocol.files.Segment;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Validates [VolumeChange]s and applies them in a [Transaction].
public final class VolumeChanges {
  /// The set of checks that a change must pass.
  public enum Scrutiny {
    ALL,
    /// Assumes that the volumes are drained.
    DRAINED,
    /// Also ignores leases and free space, to estimate the effect of a rejected change.
    FORCED
  }

  private static final int MAX_REPLICAS = 3;
  private static final int MAX_NAME_LENGTH = 255;

  /// Limits the extents that one command creates: 64 TiB with standard extents.
  private static final int MAX_SLOTS = 1 << 18;

  private final Tables tables;
  private final Transaction transaction;
  private final Instant at;
  private final Scrutiny scrutiny;

  public VolumeChanges(Tables tables, Transaction transaction, Instant at, Scrutiny scrutiny) {
    this.tables = tables;
    this.transaction = transaction;
    this.at = at;
    this.scrutiny = scrutiny;
  }

  /// Applies a change atomically.
  ///
  /// @throws ClusterException if the change is rejected; the state is then unchanged
  public static void commit(Tables tables, VolumeChange change, Instant at)
      throws ClusterException {
    var transaction = new Transaction(tables);
    try {
      new VolumeChanges(tables, transaction, at, Scrutiny.ALL).apply(change);
      transaction.commit();
    } finally {
      transaction.rollBack();
    }
  }

  /// Rejects user changes to the hidden volumes that store files.
  static void requireVisible(VolumeChange change) throws ClusterException {
    var hidden = names(change).filter(Segment::isHidden).findFirst();
    if (hidden.isPresent()) {
      throw invalid(
          "the name %s is reserved for internal use; choose one that does not begin with ~"
              .formatted(hidden.get()));
    }
  }

  private static Stream<String> names(VolumeChange change) {
    return switch (change) {
      case VolumeChange.Create c -> Stream.of(c.uuid(), c.name());
      case VolumeChange.Grow c -> Stream.of(c.volume());
      case VolumeChange.Clone c -> Stream.of(c.source(), c.uuid(), c.name());
      case VolumeChange.Rollback c -> Stream.of(c.volume(), c.snapshot());
      case VolumeChange.Update c -> Stream.of(c.volume(), Objects.requireNonNullElse(c.name(), ""));
      case VolumeChange.RequireTags c -> Stream.of(c.volume());
      case VolumeChange.Delete c -> Stream.of(c.volume());
      case VolumeChange.Snapshot c ->
          c.snapshots().stream().flatMap(it -> Stream.of(it.volume(), it.uuid(), it.name()));
      case VolumeChange.Batch c -> c.changes().stream().flatMap(VolumeChanges::names);
    };
  }

  /// Returns the volumes whose content a change reads.
  public static SortedSet<String> sources(Tables tables, VolumeChange change) {
    var found = new TreeSet<String>();
    switch (change) {
      case VolumeChange.Snapshot c -> c.snapshots().forEach(each -> found.add(each.volume()));
      case VolumeChange.Clone c -> found.add(c.source());
      case VolumeChange.Batch c -> c.changes().forEach(each -> found.addAll(sources(tables, each)));
      case VolumeChange.Create _,
          VolumeChange.Grow _,
          VolumeChange.RequireTags _,
          VolumeChange.Rollback _,
          VolumeChange.Update _,
          VolumeChange.Delete _ -> {}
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
  public void apply(VolumeChange change) throws ClusterException {
    long extents = tables.extents.size();
    long slots = tables.ledger.references;
    make(change);
    requireWithin(tables.limits.extents(), extents, tables.extents.size());
    requireWithin(tables.limits.slots(), slots, tables.ledger.references);
  }

  private static void requireWithin(long most, long before, long after) throws ClusterException {
    if (after > before && after > most) {
      throw new ClusterException(
          Code.REFUSED,
          ("volumes and snapshots would have %d extents, but the masters support at most"
              + " %d; use a smaller size or delete some")
              .formatted(after, most));
    }
  }

  private void make(VolumeChange change) throws ClusterException {
    switch (change) {
      case VolumeChange.Create c -> create(c);
      case VolumeChange.Grow c -> grow(c);
      case VolumeChange.Clone c -> cloneVolume(c);
      case VolumeChange.Rollback c -> rollBack(c);
      case VolumeChange.Update c -> update(c);
      case VolumeChange.RequireTags c -> requireTags(c);
      case VolumeChange.Delete c -> transaction.remove(unused(tables.volume(c.volume())));
      case VolumeChange.Snapshot c -> {
        for (var each : c.snapshots()) {
          snapshot(each);
        }
      }
      case VolumeChange.Batch c -> {
        for (var each : c.changes()) {
          apply(each);
        }
      }
    }
  }

  private void create(VolumeChange.Create change) throws ClusterException {
    var options = change.options();
    if (options.replicas() > MAX_REPLICAS
        || options.minReplicas() < 1
        || options.minReplicas() > options.replicas()) {
      throw invalid(
          ("volume %s cannot have %d replicas with a minimum of %d; use 1 to %d replicas"
              + " and a minimum between 1 and the replica count")
              .formatted(change.name(), options.replicas(), options.minReplicas(), MAX_REPLICAS));
    }
    long sizeBytes = checkedSize(change.name(), change.sizeBytes());
    var volume =
        new Volume(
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
        add(volume, new Lineage(tables.lastPid + 1, options.replicas(), options.preferLocal()));
    admit(row, () -> transaction.extend(row));
  }

  private void grow(VolumeChange.Grow change) throws ClusterException {
    var row = writable(change.volume());
    long sizeBytes = checkedSize(row.volume.name(), change.sizeBytes());
    if (sizeBytes < row.volume.sizeBytes()) {
      throw invalid(
          "%s has %d bytes and cannot shrink to %d"
              .formatted(row, row.volume.sizeBytes(), sizeBytes));
    }
    transaction.redefine(row, row.volume.withContent(sizeBytes, row.volume.origin()));
    admit(row, () -> transaction.extend(row));
  }

  private void snapshot(VolumeChange.SnapshotOf change) throws ClusterException {
    var source = drained(untrashed(change.volume()));
    var of = source.volume;
    var volume =
        new Volume(
            change.uuid(),
            change.name(),
            true,
            false,
            of.sizeBytes(),
            of.options(),
            of.uuid(),
            at,
            copy(change.tags()));
    transaction.copyTable(source, add(volume, source.lineage));
  }

  private void cloneVolume(VolumeChange.Clone change) throws ClusterException {
    var source = drained(untrashed(change.source()));
    var of = source.volume;
    var options = of.options();
    var thick = change.thick();
    if (thick != null) {
      options =
          new VolumeChange.Options(
              options.replicas(),
              options.minReplicas(),
              thick,
              options.preferLocal(),
              thick && options.pinned());
    }
    var origin = of.snapshot() ? of.uuid() : null;
    var volume =
        new Volume(
            change.uuid(),
            change.name(),
            false,
            false,
            of.sizeBytes(),
            options,
            origin,
            at,
            copy(change.tags()));
    var row = add(volume, source.lineage);
    admit(row, () -> transaction.copyTable(source, row));
  }

  private void rollBack(VolumeChange.Rollback change) throws ClusterException {
    var row = unused(writable(change.volume()));
    var source = untrashed(change.snapshot());
    if (!source.volume.snapshot() || source.lineage != row.lineage) {
      throw invalid(
          ("cannot roll back %s to %s: not a snapshot of this volume or a related one;"
              + " clone it instead")
              .formatted(row, source));
    }
    transaction.redefine(row, row.volume.withContent(source.volume.sizeBytes(), source.uuid()));
    transaction.forgetLease(row);
    transaction.branch(row);
    admit(row, () -> transaction.copyTable(source, row));
  }

  private void update(VolumeChange.Update change) throws ClusterException {
    var row = tables.volume(change.volume());
    var old = row.volume;
    var name = Objects.requireNonNullElse(change.name(), old.name());
    boolean trashed = Objects.requireNonNullElse(change.trashed(), old.trashed());
    boolean frozen = Objects.requireNonNullElse(change.frozen(), old.snapshot());
    if (!name.equals(old.name())) {
      requireFree(name);
    }
    if (old.snapshot() && !frozen) {
      throw invalid(row + " cannot become writable; clone it instead");
    }
    if (trashed && !old.trashed()) {
      unused(row);
    }
    if (frozen && !old.snapshot()) {
      transaction.share(drained(unused(row)));
    }
    var tags = new TreeSet<>(old.tags());
    tags.addAll(change.addTags());
    change.removeTags().forEach(tags::remove);
    var volume =
        new Volume(
            old.uuid(),
            name,
            frozen,
            trashed,
            old.sizeBytes(),
            old.options(),
            old.origin(),
            old.createdAt(),
            copy(tags));
    if (volume.claim() == old.claim()) {
      transaction.redefine(row, volume);
    } else {
      admit(row, () -> transaction.redefine(row, volume));
    }
  }

  private void requireTags(VolumeChange.RequireTags change) throws ClusterException {
    var row = tables.volume(change.volume());
    if (!row.volume.tags().equals(change.tags())) {
      throw new ClusterException(
          Code.STALE, "the tags of " + row + " were modified concurrently; check them and try again");
    }
  }

  /// Runs a step that makes a volume reference extents, and places those that need a reservation.
  /// Rejects the change if it would use a datanode's reserve, because it cannot be rejected later.
  private void admit(VolumeRow row, Runnable step) throws ClusterException {
    var nodes = List.copyOf(tables.nodes.values());
    var committed = nodes.stream().mapToLong(node -> node.space.committedBytes()).toArray();
    var pinned = nodes.stream().mapToInt(node -> node.space.pinnedExtents()).toArray();
    step.run();
    if (row.volume.claim() == Provisioning.THIN) {
      return;
    }
    var placement = new Placement(tables);
    for (var extent : row.slots) {
      if (extent.places.length == 0) {
        transaction.place(extent, placement.forReservation(row, extent));
      }
    }
    if (scrutiny == Scrutiny.FORCED || tables.profile == SpaceProfile.REPLAY) {
      return;
    }
    for (int index = 0; index < nodes.size(); index++) {
      var space = nodes.get(index).space;
      if (space.pinnedExtents() > pinned[index] && !space.hasRoomToPin(0)) {
        throw Placement.noRoom(row, Provisioning.PINNED);
      }
      if (space.committedBytes() > committed[index] && !space.hasRoom(0, false)) {
        throw Placement.noRoom(row, Provisioning.THICK);
      }
    }
  }

  private VolumeRow add(Volume volume, Lineage lineage) throws ClusterException {
    requireFree(volume.uuid());
    requireFree(volume.name());
    return transaction.add(volume, lineage);
  }

  /// Names and uuids share one namespace, because either can identify a volume.
  private void requireFree(String nameOrUuid) throws ClusterException {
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

  private long checkedSize(String name, long sizeBytes) throws ClusterException {
    long mostBytes = MAX_SLOTS * tables.geometry.extentBytes();
    if (sizeBytes < 1 || sizeBytes > mostBytes) {
      throw invalid(
          "invalid size for volume %s: %d bytes; expected 1 to %d".formatted(name, sizeBytes, mostBytes));
    }
    return sizeBytes;
  }

  private VolumeRow untrashed(String uuid) throws ClusterException {
    var row = tables.volume(uuid);
    if (row.volume.trashed()) {
      throw new ClusterException(Code.REFUSED, row + " is in the trash; restore it first");
    }
    return row;
  }

  private VolumeRow writable(String uuid) throws ClusterException {
    var row = untrashed(uuid);
    if (row.volume.snapshot()) {
      throw invalid(row + " is read-only; clone it instead");
    }
    return row;
  }

  private VolumeRow unused(VolumeRow row) throws ClusterException {
    if (scrutiny != Scrutiny.FORCED) {
      new Leases(tables).requireUnused(row);
    }
    return row;
  }

  private VolumeRow drained(VolumeRow row) throws ClusterException {
    if (scrutiny == Scrutiny.ALL && !row.active.isEmpty()) {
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
