package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Cancelled;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Compares snapshots with `rbd diff`, without transferring data.
record RbdDiffCalculator(CephClient client) {
  /// The snapshot range of an `rbd export-diff`.
  ///
  /// @param since the name of an older snapshot of the same image; empty for a full export
  /// @param sinceId that snapshot's id, since names can be reused
  /// @param wholeObjects whether it has all of each object that differs
  record DiffRange(String spec, String since, long sinceId, boolean wholeObjects) {
    DiffRange inWholeObjects() {
      return new DiffRange(spec, since, sinceId, true);
    }

    boolean isIncremental() {
      return !since.isEmpty();
    }

    List<String> line(CephClient client, String verb, String... more) {
      var line = new ArrayList<>(client.rbd(verb));
      if (isIncremental()) {
        line.add("--from-snap=" + since);
      }
      if (wholeObjects) {
        line.add("--whole-object");
      }
      line.add(spec);
      line.addAll(List.of(more));
      return line;
    }
  }

  /// Returns the smallest range that covers all differences between a snapshot and a base.
  static DiffRange range(RbdVolume snapshot, @Nullable RbdVolume base) throws StorageException {
    var older = base != null && isOlder(base, snapshot) ? base.snapshot() : null;
    return older == null
        ? new DiffRange(snapshot.spec(), "", 0, false)
        : new DiffRange(snapshot.spec(), older.name(), older.id(), false);
  }

  private static boolean isOlder(RbdVolume one, RbdVolume other) {
    return one.namespace().uuid().equals(other.namespace().uuid())
        && one.image().id().equals(other.image().id())
        && one.snapshot() != null
        && (other.snapshot() == null || one.snapshot().id() < other.snapshot().id());
  }

  /// Ceph compares only with an older snapshot of the same image. Against any other base, all that
  /// the snapshot holds counts as written, and all else that the base holds as emptied.
  SnapshotDelta delta(RbdVolume snapshot, @Nullable RbdVolume base) throws StorageException {
    for (var item : base == null ? List.of(snapshot) : List.of(snapshot, base)) {
      if (!item.isSnapshot()) {
        throw new Unsupported(
            "'%s' is not a snapshot and may change during the comparison; create a snapshot first"
                .formatted(item.name()));
      }
    }
    var range = range(snapshot, base);
    var own = diff(range, snapshot.sizeBytes());
    if (range.isIncremental()) {
      return own;
    }
    var held =
        base == null
            ? List.<VolumeRange>of()
            : diff(range(base, null), snapshot.sizeBytes()).written();
    return new SnapshotDelta(own.written(), VolumeRange.subtract(held, own.written()));
  }

  SnapshotDelta diff(DiffRange range, long sizeBytes) throws StorageException {
    var written = new ArrayList<VolumeRange>();
    var emptied = new ArrayList<VolumeRange>();
    var query =
        CephClient.jsonCommand(range.line(client, "diff"))
            .withTimeout(CephClient.LONG_TIMEOUT)
            .withOutputLimit(1 << 30);
    long end = 0;
    for (var row : client.queryJson(query).elements()) {
      if (row.at("length").asLong() > 0) {
        var extent = new VolumeRange(row.at("offset").asLong(), row.at("length").asLong());
        if (extent.offset() < end) {
          throw outOfOrder(range);
        }
        end = extent.end();
        (row.at("exists").isTrue() ? written : emptied).add(extent);
      }
    }
    return new SnapshotDelta(
        VolumeRange.normalize(written, sizeBytes), VolumeRange.normalize(emptied, sizeBytes));
  }

  static Unsupported outOfOrder(DiffRange range) {
    return new Unsupported(
        ("rbd lists the extents of %s out of order, which can happen with striped images;"
                + " copy it with rbd")
            .formatted(range.spec()));
  }

  /// Reads the objects that changed between the consecutive snapshots of an image.
  RbdObjectHistory history(RbdNamespaceListing listing, RbdVolume image, ProgressMonitor progress)
      throws StorageException {
    var line =
        new ArrayList<>(
            listing.all().stream()
                .filter(it -> it.isSnapshot() && it.image().equals(image.image()))
                .toList());
    line.add(image);
    var versions = new ArrayList<RbdObjectHistory.Version>();
    RbdVolume before = null;
    for (var item : line) {
      if (progress.isCancelled()) {
        throw new Cancelled("the space calculation was stopped; nothing is changed");
      }
      var delta = diff(range(item, before).inWholeObjects(), item.sizeBytes());
      var changed = new ArrayList<>(delta.written());
      changed.addAll(delta.emptied());
      changed.add(new VolumeRange(item.sizeBytes(), Long.MAX_VALUE - item.sizeBytes()));
      changed.sort(Comparator.comparingLong(VolumeRange::offset));
      versions.add(new RbdObjectHistory.Version(item.uuid(), delta.written(), changed));
      before = item;
    }
    return new RbdObjectHistory(versions);
  }
}
