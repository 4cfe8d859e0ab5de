package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.files.SegmentRow;
import io.lumeo.cluster.metadata.stripes.CodingFigures;
import io.lumeo.cluster.metadata.stripes.StripeRow;
import io.lumeo.cluster.metadata.stripes.Stripes;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.metadata.tables.Views;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.Stripe;
import io.lumeo.cluster.protocol.files.Redundancy;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.CodingStatus;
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
public final class StripeQueries {
  /// A stripe that is being encoded.
  ///
  /// @param volume the uuid of the original; if that was deleted, the stripe's original is null
  /// @param version the version to pass to [Command.FinishCoding]
  public record Unfinished(String volume, Stripe stripe, long version) {}

  /// A page of segments that are due for erasure coding.
  ///
  /// @param commands keyed by segment id
  /// @param next the segment after which the next page begins; 0 after the last
  public record Due(SortedMap<Long, Command.BeginCoding> commands, long next) {}

  private final Tables tables;

  StripeQueries(Tables tables) {
    this.tables = tables;
  }

  /// The stripe, finished or not, of which an extent is a fragment.
  public Optional<Stripe> ofFragment(long pid) {
    return Optional.ofNullable(tables.extents.get(pid)).map(ExtentRow::stripe).map(this::view);
  }

  public List<Unfinished> unfinished() {
    return tables.ledger.stripes.unfinished().stream()
        .map(row ->
            new Unfinished(Objects.requireNonNull(row.original()), view(row), Stripes.version(row)))
        .toList();
  }

  /// Scans a page of segments for those that are due for erasure coding.
  public Due due(long afterSegment, int limit, Instant now) {
    var page = tables.files.segments.tailMap(afterSegment, false).values().iterator();
    var commands = new TreeMap<Long, Command.BeginCoding>();
    long last = 0;
    for (int seen = 0; seen < limit && page.hasNext(); seen++) {
      var segment = page.next();
      last = segment.id;
      var coding = segment.redundancy.coding();
      if (coding != null && isDue(segment, coding, now)) {
        int blocks = Math.ceilDiv(segment.endBytes, tables.geometry.blockBytes());
        commands.put(
            last,
            new Command.BeginCoding(segment.volume(), blocks, coding.data(), coding.parity()));
      }
    }
    return new Due(commands, page.hasNext() ? last : 0);
  }

  /// Computes the erasure coding statistics. Scans all stripes.
  public CodingStatus status(List<ClusterStatus.Wait> waiting) {
    return new CodingStatus(
        CodingFigures.of(tables),
        new Stripes(tables).machines(),
        tables.ledger.stripes.unfinished().size(),
        waiting);
  }

  /// Validates a command without applying it.
  ///
  /// @throws ClusterException if the command would be rejected
  public void requirePossible(Command.BeginCoding command) throws ClusterException {
    var _ = new Stripes(tables).plan(command);
  }

  /// Skips sparse segments, which are about to be compacted, and held ones, which would lose the
  /// data beyond their end.
  private boolean isDue(SegmentRow segment, Redundancy.Coding coding, Instant now) {
    return segment.sealedAt != null
        && !segment.isSparse(tables.geometry)
        && !tables.backups.holds(segment)
        && Duration.between(segment.sealedAt, now).compareTo(coding.after()) >= 0
        && Objects.requireNonNull(tables.volumes.get(segment.volume())).lineage.stripe == null
        && !tables.volumes.containsKey(StripeRow.UNFINISHED + segment.volume());
  }

  Stripe view(StripeRow stripe) {
    var views = new Views(tables);
    var row = stripe.volume();
    return new Stripe(
        stripe.data,
        stripe.blocks,
        IntStream.range(0, row.slots.length).mapToObj(number -> views.slot(row, number)).toList(),
        Optional.ofNullable(stripe.original())
            .map(tables.volumes::get)
            .map(original -> views.slot(original, 0))
            .orElse(null));
  }
}
