package io.lumeo.cluster.metadata;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.metadata.codec.StateImage;
import io.lumeo.cluster.metadata.files.SegmentRow;
import io.lumeo.cluster.metadata.placement.Repairs;
import io.lumeo.cluster.metadata.restore.BackupTables;
import io.lumeo.cluster.metadata.restore.FoundExtent;
import io.lumeo.cluster.metadata.restore.FoundExtents;
import io.lumeo.cluster.metadata.restore.FoundStripes;
import io.lumeo.cluster.metadata.rules.Leases;
import io.lumeo.cluster.metadata.rules.Membership;
import io.lumeo.cluster.metadata.rules.Transaction;
import io.lumeo.cluster.metadata.stripes.Stripes;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Place;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.VolumeRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.files.Segment;
import io.lumeo.cluster.protocol.status.RestoreReport;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Builds the masters' state after a restore by reconciling a backup with a [Census]. Where they
/// differ, the datanodes win, and no latest-generation replica becomes garbage unless the backup
/// says so. See `docs/design/cluster.md` for the rationale.
public final class Settlement {
  /// A safety margin above the reported values, which omit leases and datanodes that did not
  /// report.
  private static final long DECISION_LEAP = 1L << 32;

  private static final long PID_LEAP = 1L << 24;

  private record Adoption(VolumeRow row, FoundExtent found) {}

  private final Tables tables;
  private final Census census;

  /// The extents written since the backup, and those that no datanode has.
  private final Set<Long> newer = new HashSet<>();

  private final Set<Long> missing = new TreeSet<>();

  /// The segments that may contain files beyond the end recorded in the backup.
  private final Set<SegmentRow> held = new HashSet<>();

  private Settlement(Tables tables, Census census) {
    this.tables = tables;
    this.census = census;
  }

  /// Returns a snapshot of the reconciled state. Takes seconds for a million extents.
  ///
  /// @param backup the output of [ClusterState#save]
  /// @param chance a random value that prevents two restores of one backup from granting the same
  ///     leases
  /// @throws ClusterException under the same conditions as [ClusterState#load]
  public static byte[] settle(
      Geometry geometry, byte[] backup, Census census, int chance, Instant at) throws IOException {
    var tables = StateImage.read(geometry, new ByteArrayInputStream(backup));
    new Settlement(tables, census).run(Integer.toUnsignedLong(chance), at);
    var image = new ByteArrayOutputStream();
    StateImage.write(tables, image);
    return image.toByteArray();
  }

  private void run(long chance, Instant at) throws ClusterException {
    tables.decision = Math.max(tables.decision, census.highestDecision()) + DECISION_LEAP + chance;
    tables.lastPid = Math.max(tables.lastPid, census.highestPid()) + PID_LEAP;
    tables.volumeChanges = tables.decision;
    tables.files.segments.values().stream().filter(tables.backups::holds).forEach(held::add);
    tables.backups = new BackupTables();
    tables.backups.restoredAt = at;
    HistoryMarkers.reset(tables);
    endLeasesAndTokens();
    takeRevocations();
    tables.files.suspendKeys(); // keys may have been revoked since the backup
    takeDatanodes();
    abandonCoding();
    locateExtents();
    adoptChildren();
    adoptStripes();
    fenceMissingExtents();
    dropAbsentDatanodes();
    tables.volumes.values().forEach(this::tell);
    tellOfFiles();
    tellOfSegments();
    tables.decision++;
  }

  private void endLeasesAndTokens() throws ClusterException {
    for (var holder : List.copyOf(tables.leases.values())) {
      new Leases(tables).end(new Command.EndLease(holder.lease().volume(), holder.lease().epoch()));
    }
    tables.volumes.values().forEach(row -> row.resumableEpoch = 0);
    tables.tokens.clear();
  }

  private void takeRevocations() {
    var revoked = census.revoked();
    if (revoked == null) {
      tables.enrolled.clear();
    } else {
      revoked.forEach(it -> tables.enrolled.merge(it.peer(), it.revocations(), Math::max));
    }
  }

  private void takeDatanodes() throws ClusterException {
    var membership = new Membership(tables);
    for (var status : census.nodes()) {
      membership.report(new Command.Report(status, 0, List.of()));
      tables.backups.admitted.add(status.node());
    }
    for (var id : tables.nodes.keySet()) {
      membership.setLiveness(new Command.SetLiveness(id, tables.backups.admitted.contains(id)));
    }
  }

  /// Aborts unfinished stripes, so that their fragments are treated like other orphans.
  private void abandonCoding() throws ClusterException {
    tables.ledger.stripes.settle();
    for (var stripe : List.copyOf(tables.ledger.stripes.unfinished())) {
      var fragments = stripe.fragments();
      new Stripes(tables).abandon(new Command.AbandonCoding(requireNonNull(stripe.original())));
      fragments.forEach(tables::forget);
      tables.staleLineages.remove(stripe.lineage); // its id may be reused
    }
  }

  private void locateExtents() {
    for (var row : tables.volumes.values()) {
      for (int slot = 0; slot < row.slots.length; slot++) {
        // Only an extent that is not copied on write is ever opened.
        if (!row.cow.get(slot)) {
          locate(row.slots[slot], row);
        }
      }
    }
    for (var extent : tables.extents.all()) {
      if (extent.referrers > 0 && extent.version != tables.nextDecision()) {
        locate(extent, null);
      }
    }
  }

  /// A generation that the backup does not know may still be open, and its gateway alive.
  private void locate(ExtentRow extent, @Nullable VolumeRow writer) {
    var newest = census.newest(extent.pid).orElse(null);
    if (newest == null || newest.generation() < extent.generation) {
      if (extent.generation > 0) {
        missing.add(extent.pid);
      }
      return;
    }
    boolean written = writer != null && newest.generation() > extent.generation;
    var holdings = census.holdings(extent.pid);
    tables.revise(
        extent,
        () -> {
          extent.locate(holdings.stream().map(it -> node(it.node())).toList());
          extent.flagAll(Place.CURRENT, false);
          newest.nodes().forEach(id -> extent.flag(node(id), Place.CURRENT, true));
          extent.generation = newest.generation();
          extent.pending = 0;
          if (written) {
            newer.add(extent.pid);
            extent.phase = Extent.Phase.RECOVERING;
            extent.writer = writer;
          }
          if (holdings.stream().anyMatch(it -> it.report().provisioned() > extent.provisioned)) {
            extent.provisioned = tables.nextDecision();
            extent.flagAll(Place.DISOBEDIENT, true);
          }
        });
  }

  /// Adds extents written since the backup to their volume, if they are on the backup's branch.
  private void adoptChildren() {
    for (long pid : census.pids()) {
      if (tables.extents.get(pid) == null) {
        keep(pid);
      }
    }
    var groups = tables.backups.groups();
    var adoptions = new ArrayList<Adoption>();
    for (var row : List.copyOf(tables.volumes.values())) {
      var group = groups.get(ReplicaLabel.group(ReplicaLabel.key(row.uuid()), row.branch));
      if (group != null && !row.volume.snapshot()) {
        grow(row, FoundExtent.sizeBytes(group));
        FoundExtent.newestOfEachSlot(group).stream()
            .filter(found -> found.generation() > row.slots[found.label().slot()].generation)
            .forEach(found -> adoptions.add(new Adoption(row, found)));
      }
    }
    // Inserting in pid order minimizes copying in the extent table.
    adoptions.sort(Comparator.comparingLong(adoption -> adoption.found().pid()));
    adoptions.forEach(this::adopt);
  }

  private void grow(VolumeRow row, long sizeBytes) {
    if (sizeBytes > row.volume.sizeBytes()) {
      var transaction = new Transaction(tables);
      transaction.redefine(row, row.volume.withContent(sizeBytes, row.volume.origin()));
      transaction.extend(row);
      transaction.commit();
    }
  }

  private void adopt(Adoption adoption) {
    long pid = adoption.found().pid();
    var replaced = new FoundExtents(tables).put(adoption.row(), adoption.found());
    newer.add(pid);
    if (replaced.referrers == 0) {
      tables.forget(replaced);
      missing.remove(replaced.pid);
      keep(replaced.pid);
    } else if (replaced.pid < pid) {
      replaced.adopt(tables.extents.at(pid));
    }
  }

  /// A segment that was erasure-coded since the backup has no replicas left, so its stripe replaces
  /// it.
  private void adoptStripes() {
    var groups = tables.backups.groups();
    for (var segment : tables.files.segments.values()) {
      var row = requireNonNull(tables.volumes.get(segment.volume()));
      var group =
          groups.get(ReplicaLabel.group(ReplicaLabel.key(row.uuid()), ReplicaLabel.FRAGMENT));
      var original = row.slots[0];
      boolean wasSealed = segment.sealedAt != null;
      if (group != null
          && row.lineage.stripe == null
          && missing.contains(original.pid)
          && new FoundStripes(tables).replace(segment, group)) {
        tables.forget(original);
        missing.remove(original.pid);
        if (!wasSealed) {
          held.add(segment);
        }
      }
    }
  }

  private void keep(long pid) {
    census
        .newest(pid)
        .ifPresent(
            newest -> tables.backups.found.put(pid, FoundExtent.of(pid, newest, tables.geometry)));
  }

  /// Gives each missing extent a generation that no replica has, because a replica that reappears
  /// may be stale.
  private void fenceMissingExtents() {
    for (long pid : missing) {
      var extent = tables.extents.at(pid);
      tables.revise(
          extent,
          () -> {
            extent.close();
            extent.generation = tables.nextDecision();
          });
    }
  }

  /// Removes absent datanodes. One that held a missing extent is kept and marked down.
  private void dropAbsentDatanodes() throws ClusterException {
    for (var node : List.copyOf(tables.nodes.values())) {
      if (!node.up) {
        var extents = tables.rows(node.located);
        for (var extent : extents) {
          if (extent.generation == 0) {
            new Repairs(tables).displace(extent, node);
          }
        }
        if (extents.stream().noneMatch(extent -> missing.contains(extent.pid))) {
          new Membership(tables).remove(new Command.RemoveNode(node.id()));
        }
      }
    }
  }

  private void tell(VolumeRow row) {
    int newerExtents = count(row, newer);
    int missingExtents = count(row, missing);
    if (newerExtents + missingExtents > 0 && !Segment.isHidden(row.uuid())) {
      tables.backups.changed.add(
          new RestoreReport.Changed(row.volume.name(), newerExtents, missingExtents));
    }
  }

  /// A file that was deleted or compacted since the backup is no longer in its recorded segment.
  private void tellOfFiles() {
    var gone =
        tables.files.segments.values().stream()
            .filter(segment -> isGone(requireNonNull(tables.volumes.get(segment.volume()))))
            .collect(Collectors.toSet());
    tables.files.current.values().stream()
        .filter(file -> file.spans.stream().anyMatch(span -> gone.contains(span.segment)))
        .limit(RestoreReport.MOST_FILES_TOLD)
        .forEach(file -> tables.backups.missingFiles.add(file.path));
  }

  /// A segment that was open during or after the backup may have data beyond its recorded end.
  /// Reporting it also [holds][BackupTables#holds] it.
  private void tellOfSegments() {
    for (var segment : tables.files.segments.values()) {
      var row = requireNonNull(tables.volumes.get(segment.volume()));
      boolean wasOpen = segment.sealedAt == null && row.slots[0].phase.needsRecovery();
      if (wasOpen || (held.contains(segment) && !isGone(row))) {
        tables.backups.changed.add(new RestoreReport.Changed(segment.volume(), 1, 0));
      }
    }
  }

  private boolean isGone(VolumeRow segment) {
    var stripe = segment.lineage.stripe;
    return count(segment, missing) > (stripe == null ? 0 : segment.slots.length - stripe.data);
  }

  private static int count(VolumeRow row, Set<Long> pids) {
    return (int) Arrays.stream(row.slots).filter(extent -> pids.contains(extent.pid)).count();
  }

  private NodeRow node(String id) {
    return requireNonNull(tables.nodes.get(id));
  }
}
