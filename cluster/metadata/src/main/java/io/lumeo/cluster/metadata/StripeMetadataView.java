package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.files.FileSegmentRow;
import io.lumeo.cluster.metadata.stripes.StripeCommandHandler;
import io.lumeo.cluster.metadata.stripes.StripeTableEntry;
import io.lumeo.cluster.metadata.stripes.StripeUsageCalculator;
import io.lumeo.cluster.metadata.tables.ClusterMetadataRowMapper;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Stripe;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.ErasureCodingStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// A read-only view of the erasure coding metadata in [ClusterState], with the same guarantees. Do
/// not retain it. Not thread-safe.
public final class StripeMetadataView {
  /// A stripe that is being encoded.
  ///
  /// @param volume the uuid of the original; if that was deleted, the stripe's original is null
  /// @param version the version to pass to [ClusterMetadataCommand.FinishErasureCoding]
  public record UnfinishedStripe(String volume, Stripe stripe, long version) {}

  /// A page of segments that are due for erasure coding.
  ///
  /// @param commands keyed by segment id
  /// @param next the segment after which the next page begins; 0 after the last
  public record DueSegmentPage(
      SortedMap<Long, ClusterMetadataCommand.BeginErasureCoding> commands, long next) {}

  private final ClusterMetadataTables tables;

  StripeMetadataView(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  /// The stripe, finished or not, of which an extent is a fragment.
  public Optional<Stripe> ofFragment(long pid) {
    return Optional.ofNullable(tables.extents.get(pid)).map(ExtentRow::stripe).map(this::view);
  }

  public List<UnfinishedStripe> unfinished() {
    return tables.accounting.stripes.unfinished().stream()
        .map(row ->
            new UnfinishedStripe(
                Objects.requireNonNull(row.original()),
                view(row),
                StripeCommandHandler.version(row)))
        .toList();
  }

  /// Scans a page of segments for those that are due for erasure coding.
  public DueSegmentPage dueSegments(long afterSegment, int limit, Instant now) {
    var page = tables.files.segments.tailMap(afterSegment, false).values().iterator();
    var commands = new TreeMap<Long, ClusterMetadataCommand.BeginErasureCoding>();
    long last = 0;
    for (int seen = 0; seen < limit && page.hasNext(); seen++) {
      var segment = page.next();
      last = segment.id;
      var erasureCoding = segment.redundancy.erasureCoding();
      if (erasureCoding != null && isDue(segment, erasureCoding, now)) {
        int blocks = Math.ceilDiv(segment.endBytes, tables.geometry.blockBytes());
        commands.put(
            last,
            new ClusterMetadataCommand.BeginErasureCoding(
                segment.volume(), blocks, erasureCoding.data(), erasureCoding.parity()));
      }
    }
    return new DueSegmentPage(commands, page.hasNext() ? last : 0);
  }

  /// Computes the erasure coding statistics. Scans all stripes.
  public ErasureCodingStatus status(List<ClusterStatus.WaitReason> waiting) {
    return new ErasureCodingStatus(
        StripeUsageCalculator.calculate(tables),
        new StripeCommandHandler(tables).machineCount(),
        tables.accounting.stripes.unfinished().size(),
        waiting);
  }

  /// Validates a command without applying it.
  ///
  /// @throws ClusterException if the command would be rejected
  public void validate(ClusterMetadataCommand.BeginErasureCoding command) throws ClusterException {
    var _ = new StripeCommandHandler(tables).plan(command);
  }

  /// Skips sparse segments, which are about to be compacted, and held ones, which would lose the
  /// data beyond their end.
  private boolean isDue(
      FileSegmentRow segment, RedundancyPolicy.ErasureCoding erasureCoding, Instant now) {
    return segment.sealedAt != null
        && !segment.isSparse(tables.geometry)
        && !tables.backups.isHeld(segment)
        && Duration.between(segment.sealedAt, now).abs().compareTo(erasureCoding.after()) >= 0
        && Objects.requireNonNull(tables.volumes.get(segment.volume())).lineage.stripe == null
        && !tables.volumes.containsKey(StripeTableEntry.UNFINISHED_PREFIX + segment.volume());
  }

  Stripe view(StripeTableEntry stripe) {
    var mapper = new ClusterMetadataRowMapper(tables);
    var row = stripe.volume();
    return new Stripe(
        stripe.data,
        stripe.blocks,
        IntStream.range(0, row.slots.length).mapToObj(number -> mapper.slot(row, number)).toList(),
        Optional.ofNullable(stripe.original())
            .map(tables.volumes::get)
            .map(original -> mapper.slot(original, 0))
            .orElse(null));
  }
}
