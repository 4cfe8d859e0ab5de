package io.lumeo.cluster.files;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequestSender;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.ReplicaLabel;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.cluster.protocol.Stripe;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// Finds file data unknown to restored masters: past the recorded ends of segments, and in orphan
/// extents. Not thread-safe.
final class OrphanSegmentFinder {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int PAGE = 1000;
  private static final int MAX_ID_DISTANCE = 100_000;

  /// A possible segment.
  ///
  /// @param id its id in the restore report
  /// @param key the [ReplicaLabel#key] of its volume
  /// @param segment the masters know no span past its end
  /// @param sizeBytes the end of the written data
  record OrphanSegment(String id, long key, FileSegment segment, int sizeBytes) {
    /// Whether its label shows that it is a segment. Equal data does not: a volume may hold a copy
    /// of a file. A segment's id is a command index, usually just below its generation.
    boolean hasSegmentLabel() {
      long generation = segment.slot().generation();
      return segment.stripe() != null
          || LongStream.range(0, Math.min(generation, MAX_ID_DISTANCE))
              .anyMatch(back -> ReplicaLabel.key(FileSegment.volume(generation - back)) == key);
    }
  }

  /// The outcome of a search.
  ///
  /// @param undecodableStripes the ids of stripes of which too few fragments exist, as an
  ///   interrupted encoding or deletion leaves them
  record Result(List<OrphanSegment> segments, List<String> undecodableStripes) {}

  private record LabeledReplica(
      ReplicaLocation replica, ReplicaReport report, ReplicaLabel label) {}

  private final ClusterRequestSender admin;
  private final ClusterStatus status;

  /// By [ReplicaLabel#group].
  private final Map<String, List<LabeledReplica>> replicasByGroup = new HashMap<>();

  private OrphanSegmentFinder(ClusterRequestSender admin) throws IOException {
    this.admin = admin;
    status = admin.call(new ClusterAdminRequest.GetStatus(false));
  }

  /// Reports candidates that may be only temporarily unreadable in `problems`.
  static Result find(ClusterRequestSender admin, MasterRestoreReport report, List<String> problems)
      throws IOException {
    return new OrphanSegmentFinder(admin).of(report, problems);
  }

  /// Fetches the masters' record of a segment.
  static Optional<FileSegment> findKnown(ClusterRequestSender admin, long id) throws IOException {
    try {
      // A held or sealed segment is never assigned to a writer, so this has no side effect.
      return Optional.of(admin.call(new ClusterFileRequest.BeginAppend(id)));
    } catch (ClusterException e) {
      if (e.code() != ClusterException.Code.LEASE_LOST) {
        throw e;
      }
      return Optional.empty();
    }
  }

  private Result of(MasterRestoreReport report, List<String> problems) throws IOException {
    var all = new ArrayList<OrphanSegment>();
    var undecodable = new ArrayList<String>();
    for (var name : report.heldSegments()) {
      var segment = findKnown(admin, FileSegment.id(name));
      if (segment.isPresent()) {
        all.add(toOrphanSegment(name, ReplicaLabel.key(name), segment.get()));
      }
    }
    for (var found : report.orphans()) {
      replicasByGroup.put(found.id(), new ArrayList<>());
    }
    for (var datanode : status.datanodes()) {
      if (datanode.up() && !replicasByGroup.isEmpty()) {
        list(datanode.status());
      }
    }
    for (var found : report.orphans()) {
      var group = requireNonNull(replicasByGroup.get(found.id()));
      var candidateLayouts =
          group.isEmpty() ? List.<FileSegment>of() : candidateLayouts(found, group);
      var readable = candidateLayouts.stream().filter(OrphanSegmentFinder::isDecodable).toList();
      if (isFullyListedStripe(report, found, group)) {
        if (readable.isEmpty()) {
          undecodable.add(found.id());
        }
      } else if (mayBeSegment(found)
          && (readable.isEmpty() || readable.size() < candidateLayouts.size())) {
        // The true layout may be one that needs the absent fragments.
        problems.add(
            "cannot read %s; start the datanodes that hold it, or discard it"
                .formatted(found.id()));
      }
      for (var segment : readable) {
        all.add(toOrphanSegment(found.id(), group.getFirst().label().volume(), segment));
      }
    }
    return new Result(all, undecodable);
  }

  /// Whether no further fragment can appear: all that the restore saw are listed, and no datanode
  /// or disk is offline.
  private boolean isFullyListedStripe(
      MasterRestoreReport report,
      MasterRestoreReport.OrphanGroup found,
      List<LabeledReplica> group) {
    return found.kind() == MasterRestoreReport.OrphanCause.FRAGMENTS
        && group.stream().map(it -> it.report().pid()).distinct().count() >= found.extents()
        && report.staleDatanodes().isEmpty()
        && status.datanodes().stream().allMatch(OrphanSegmentFinder::isFullyOnline);
  }

  private static boolean isFullyOnline(ClusterStatus.DatanodeInfo node) {
    return node.up() && node.status().disks().stream().allMatch(it -> it.failure() == null);
  }

  private void list(DatanodeStatus node) throws IOException {
    var replica = new ReplicaLocation(node.node(), node.address(), node.host(), false);
    for (long after = 0; ; ) {
      var request = new DatanodeRequest.ListReplicas(node.incarnation(), 0, after, PAGE);
      var page = admin.call(node.address(), request, TIMEOUT).replicas();
      for (var report : page) {
        var label = report.label();
        var group = label == null ? null : replicasByGroup.get(label.group());
        if (label != null && group != null && report.state() != ReplicaState.SYNCING) {
          group.add(new LabeledReplica(replica, report, label));
        }
      }
      if (page.size() < PAGE) {
        return;
      }
      after = page.getLast().pid();
    }
  }

  private boolean mayBeSegment(MasterRestoreReport.OrphanGroup found) {
    return found.kind() == MasterRestoreReport.OrphanCause.FRAGMENTS
        || (found.kind() == MasterRestoreReport.OrphanCause.NEW_VOLUME
            && found.sizeBytes() == status.geometry().extentBytes());
  }

  private List<FileSegment> candidateLayouts(
      MasterRestoreReport.OrphanGroup found, List<LabeledReplica> group) {
    return switch (found.kind()) {
      case NEW_VOLUME ->
          mayBeSegment(found)
              ? List.of(new FileSegment(0, 0, RedundancyPolicy.DEFAULT, newest(0, group), null))
              : List.of();
      case FRAGMENTS -> stripes(group, found.extents());
      case EARLIER_CONTENT, ROLLED_BACK -> List.of();
    };
  }

  /// Fragments do not record their scheme, so this tries each number of data fragments that matches
  /// their sizes. Decoding does not depend on the number of parity fragments. Only the last
  /// encoding attempt can have completed.
  private List<FileSegment> stripes(List<LabeledReplica> group, int knownFragments) {
    long first = group.stream().mapToLong(OrphanSegmentFinder::firstPid).max().orElseThrow();
    var last = group.stream().filter(it -> firstPid(it) == first).toList();
    int blocks = (int) (last.getFirst().label().sizeBytes() / status.geometry().blockBytes());
    int count = 1 + last.stream().mapToInt(it -> it.label().slot()).max().orElseThrow();
    return IntStream.rangeClosed(1, Math.max(count, knownFragments))
        .mapToObj(data ->
            new Stripe(
                data,
                blocks,
                IntStream.range(0, Math.max(count, data + 1))
                    .mapToObj(number -> newest(number, last))
                    .toList(),
                null))
        .filter(stripe -> last.stream().allMatch(it -> fits(it, stripe)))
        .map(stripe ->
            new FileSegment(0, 0, RedundancyPolicy.DEFAULT, stripe.fragments().getFirst(), stripe))
        .toList();
  }

  private static boolean fits(LabeledReplica fragment, Stripe stripe) {
    int number = fragment.label().slot();
    return number < stripe.fragments().size()
        && fragment.report().mappedBlocks() == stripe.blocksOf(number);
  }

  private static boolean isDecodable(FileSegment segment) {
    var stripe = segment.stripe();
    return stripe == null
        || stripe.fragments().stream().filter(it -> !it.current().isEmpty()).count()
            >= stripe.data();
  }

  private static long firstPid(LabeledReplica fragment) {
    return fragment.report().pid() - fragment.label().slot();
  }

  /// It has no replica if the group has none of this slot.
  private static ExtentMapEntry newest(int slot, List<LabeledReplica> group) {
    var all = group.stream().filter(it -> it.label().slot() == slot).toList();
    var newest =
        all.stream()
            .map(LabeledReplica::report)
            .max(Comparator.comparingLong(ReplicaReport::generation));
    long pid = newest.map(ReplicaReport::pid).orElse(0L);
    long generation = newest.map(ReplicaReport::generation).orElse(0L);
    var replicas =
        all.stream()
            .filter(it -> it.report().pid() == pid && it.report().generation() == generation)
            .map(LabeledReplica::replica)
            .toList();
    return new ExtentMapEntry(slot, pid, generation, false, replicas);
  }

  private OrphanSegment toOrphanSegment(String id, long key, FileSegment segment)
      throws IOException {
    var stripe = segment.stripe();
    int blocks = stripe != null ? stripe.blocks() : writtenBlocks(id, segment.slot());
    return new OrphanSegment(id, key, segment, blocks * status.geometry().blockBytes());
  }

  private int writtenBlocks(String id, ExtentMapEntry slot) throws IOException {
    var replica =
        slot.current().stream()
            .filter(it -> !it.down())
            .findFirst()
            .orElseThrow(() ->
                new ClusterException(
                    ClusterException.Code.FAILED,
                    "all datanodes that hold %s are down; start one of them, or discard the data"
                        .formatted(id)));
    var request =
        new DatanodeRequest.GetAllocation(slot.pid(), slot.generation(), DatanodeRequest.CLOSED);
    return admin.call(replica.address(), request, TIMEOUT).toBitSet().length();
  }
}
