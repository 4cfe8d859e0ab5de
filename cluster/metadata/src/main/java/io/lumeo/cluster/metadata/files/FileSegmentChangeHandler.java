package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.metadata.rules.VolumeChangeHandler;
import io.lumeo.cluster.metadata.stripes.StripeCommandHandler;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/// Validates and applies changes to segments. The lease on a segment's volume fences data writes,
/// and the lease epoch fences metadata commits.
final class FileSegmentChangeHandler {

  private final ClusterMetadataTables tables;
  private final FileMetadataTables files;
  private final FileNamespaceReader reader;
  private final Instant at;

  FileSegmentChangeHandler(ClusterMetadataTables tables, Instant at) {
    this.tables = tables;
    this.files = tables.files;
    this.reader = new FileNamespaceReader(files.store);
    this.at = at;
  }

  static void validate(RedundancyPolicy redundancy) throws ClusterException {
    if (redundancy.replicas() < 1 || redundancy.replicas() > ReplicaCounts.MAX_REPLICAS) {
      throw new ClusterException(
          Code.INVALID,
          "invalid replica count %d for files: must be between 1 and %d"
              .formatted(redundancy.replicas(), ReplicaCounts.MAX_REPLICAS));
    }
    redundancy.counts().validate("files");
    if (redundancy.erasureCoding() != null) {
      StripeCommandHandler.validateScheme(
          redundancy.erasureCoding().data(), redundancy.erasureCoding().parity());
    }
  }

  void create(RedundancyPolicy redundancy) throws ClusterException {
    validate(redundancy);
    var segment = new FileSegmentRow(tables.nextCommandIndex(), redundancy, at);
    // The log of 0.1.0 must replay identically, so the volume has a minimum of 1, and the leader
    // enforces that of the policy.
    var options = new ClusterVolumeChange.Options(redundancy.replicas(), 1, false, null, false);
    var name = segment.volume();
    change(
        new ClusterVolumeChange.Create(
            name, name, tables.geometry.extentBytes(), options, new TreeSet<>()));
    files.index(segment);
  }

  /// Gives each segment the replicas that the scan has found it to need.
  void finishReplicaCountScan() throws ClusterException {
    var demands = new TreeMap<>(files.replicaCountScan.bySegment);
    files.replicaCountScan.prefixes.clear();
    files.replicaCountScan.restart();
    for (var demand : demands.entrySet()) {
      var segment = files.segments.get(demand.getKey());
      if (segment != null) {
        setReplicas(segment, demand.getValue().replicas(segment.redundancy.replicas()));
      }
    }
  }

  private void setReplicas(FileSegmentRow segment, int replicas) throws ClusterException {
    var volume = tables.volume(segment.volume());
    if (volume.lineage.stripe == null && replicas != segment.redundancy.replicas()) {
      var counts = ReplicaCounts.of(replicas);
      change(new ClusterVolumeChange.SetReplicas(segment.volume(), counts));
      segment.redundancy = segment.redundancy.withCounts(counts);
      volume.resumableEpoch = 0; // its writer chose it for the old count, and must use another
    }
  }

  void seal(long id) throws ClusterException {
    var segment = segment(id);
    if (segment.sealedAt == null) {
      change(
          new ClusterVolumeChange.Update(segment.volume(), null, List.of(), List.of(), null, true));
      segment.sealedAt = at;
      files.index(segment);
    }
  }

  /// Runs off the event loop.
  void move(ClusterFileChange.MoveSpan change, LoopCaller loop, FileNamespaceWriter writer)
      throws ClusterException {
    var source = segment(change.segment());
    var id = reader.segmentSpans(source.id, change.offset()).findFirst();
    var span = id.map(reader::span).orElse(null);
    if (span == null || span.offset() != change.offset()) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "segment %d no longer has a span at offset %d"
              .formatted(change.segment(), change.offset()));
    }
    var copy = validateSpan(change.written(), loop);
    if (copy.lengthBytes() != span.lengthBytes() || !copy.checksums().equals(span.checksums())) {
      throw new ClusterException(
          Code.DAMAGED,
          "cannot move file data out of segment %d: the data differs from its new copy"
              .formatted(change.segment()));
    }
    if (files.segmentOf(copy).redundancy.replicas() < source.redundancy.replicas()) {
      throw new ClusterException(
          Code.STALE,
          "cannot move file data out of segment %d: its replica count was raised meanwhile"
              .formatted(change.segment()));
    }
    writer.move(id.orElseThrow(), copy);
    writer.touch(copy, at);
    writer.onHeap(() -> files.replicaCountScan.onSpanMoved(source.id, copy.segment()));
  }

  void drop(long id) throws ClusterException {
    var segment = segment(id);
    if (segment.spanCount > 0) {
      throw new ClusterException(Code.BUSY, "segment %d still contains file data".formatted(id));
    }
    change(new ClusterVolumeChange.Delete(segment.volume()));
    files.remove(segment);
  }

  /// Validates a span and returns it. Runs off the event loop.
  FileSpan validateSpan(ClusterFileChange.WrittenSpan written, LoopCaller loop)
      throws ClusterException {
    var span = written.span();
    var segment = files.segments.get(span.segment());
    if (segment == null
        || segment.sealedAt != null
        || written.epoch() == 0
        || loop.call(() -> tables.volume(segment.volume()).resumableEpoch) != written.epoch()) {
      throw new ClusterException(
          Code.LEASE_LOST,
          "segment %d was sealed or taken over by another writer; write the data again"
              .formatted(span.segment()));
    }
    var geometry = tables.geometry;
    var next =
        span.offset() >= segment.endBytes
            ? Optional.<Long>empty()
            : reader.segmentSpans(segment.id, span.offset()).findFirst();
    long limit = next.isPresent() ? reader.span(next.get()).offset() : geometry.extentBytes();
    if (span.offset() < 0
        || span.lengthBytes() < 1
        || span.lengthBytes() > Math.min(FileSpan.maxBytes(geometry), limit - span.offset())
        || span.checksums().size()
            != Math.ceilDiv(span.lengthBytes(), FileSpan.chunkBytes(geometry))) {
      throw new ClusterException(Code.INVALID, span + " does not fit its segment");
    }
    return span;
  }

  private FileSegmentRow segment(long id) throws ClusterException {
    var segment = files.segments.get(id);
    if (segment == null) {
      throw new ClusterException(Code.NOT_FOUND, "segment %d has been deleted".formatted(id));
    }
    return segment;
  }

  private void change(ClusterVolumeChange change) throws ClusterException {
    VolumeChangeHandler.commit(tables, change, at);
  }
}
