package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.metadata.rules.VolumeChangeHandler;
import io.lumeo.cluster.metadata.stripes.StripeCommandHandler;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ReplicaCounts;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/// Validates and applies changes to segments. The lease on a segment's volume fences data writes,
/// and the lease epoch fences metadata commits.
final class FileSegmentChangeHandler {

  private final ClusterMetadataTables tables;
  private final FileMetadataTables files;
  private final Instant at;

  FileSegmentChangeHandler(ClusterMetadataTables tables, Instant at) {
    this.tables = tables;
    this.files = tables.files;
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

  /// Applies a rule's replica count to the segments that hold its files. A segment that also holds
  /// other data keeps the replicas that this data needs.
  void applyReplicaCount(DirectoryStorageRule rule) throws ClusterException {
    int wanted = rule.redundancy().replicas();
    var targets = new TreeMap<Long, Integer>();
    forEachFile((path, spans) -> {
      if (path.startsWith(rule.prefix()) && files.rule(path).equals(rule)) {
        for (var span : spans) {
          if (span.segment.redundancy.replicas() != wanted) {
            targets.put(span.segment.id, wanted);
          }
        }
      }
    });
    forEachFile((path, spans) -> {
      for (var span : spans) {
        targets.computeIfPresent(
            span.segment.id,
            (_, target) -> retained(span, target, files.rule(path).redundancy().replicas()));
      }
    });
    // The path of a pending upload is not known yet.
    for (var spans : files.pendingUploads.values()) {
      for (var span : spans) {
        targets.computeIfPresent(
            span.segment.id, (_, target) -> retained(span, target, ReplicaCounts.MAX_REPLICAS));
      }
    }
    for (var target : targets.entrySet()) {
      setReplicas(segment(target.getKey()), target.getValue());
    }
  }

  private static int retained(FileSpanRow span, int target, int needed) {
    return Math.max(target, Math.min(needed, span.segment.redundancy.replicas()));
  }

  private void forEachFile(BiConsumer<String, List<FileSpanRow>> action) {
    files.versions.values().forEach(row -> action.accept(row.path, row.spans));
    for (var row : files.uploads.values()) {
      row.parts.values().forEach(part -> action.accept(row.upload.path(), part.spans()));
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

  void move(ClusterFileChange.MoveSpan change) throws ClusterException {
    var span = segment(change.segment()).spanAt(change.offset());
    if (span == null) {
      throw new ClusterException(
          Code.NOT_FOUND,
          "segment %d no longer has a span at offset %d"
              .formatted(change.segment(), change.offset()));
    }
    var copy = validateSpan(change.written());
    if (copy.lengthBytes != span.lengthBytes || !Arrays.equals(copy.checksums, span.checksums)) {
      throw new ClusterException(
          Code.DAMAGED,
          "cannot move file data out of segment %d: the data differs from its new copy"
              .formatted(change.segment()));
    }
    if (copy.segment.redundancy.replicas() < span.segment.redundancy.replicas()) {
      throw new ClusterException(
          Code.STALE,
          "cannot move file data out of segment %d: its replica count was raised meanwhile"
              .formatted(change.segment()));
    }
    files.move(span, copy.segment, copy.offset);
    copy.segment.writtenAt = at;
  }

  void drop(long id) throws ClusterException {
    var segment = segment(id);
    if (!segment.spans.isEmpty()) {
      throw new ClusterException(Code.BUSY, "segment %d still contains file data".formatted(id));
    }
    change(new ClusterVolumeChange.Delete(segment.volume()));
    files.remove(segment);
  }

  /// Validates a span and returns its row. The state is unchanged until the row is referenced.
  FileSpanRow validateSpan(ClusterFileChange.WrittenSpan written) throws ClusterException {
    var span = written.span();
    var segment = files.segments.get(span.segment());
    if (segment == null
        || segment.sealedAt != null
        || written.epoch() == 0
        || tables.volume(segment.volume()).resumableEpoch != written.epoch()) {
      throw new ClusterException(
          Code.LEASE_LOST,
          "segment %d was sealed or taken over by another writer; write the data again"
              .formatted(span.segment()));
    }
    var geometry = tables.geometry;
    int next = segment.indexAt(span.offset());
    long limit =
        next < segment.spans.size() ? segment.spans.get(next).offset : geometry.extentBytes();
    if (span.offset() < 0
        || span.lengthBytes() < 1
        || span.lengthBytes() > Math.min(FileSpan.maxBytes(geometry), limit - span.offset())
        || span.checksums().size()
            != Math.ceilDiv(span.lengthBytes(), FileSpan.chunkBytes(geometry))) {
      throw new ClusterException(Code.INVALID, span + " does not fit its segment");
    }
    var checksums = span.checksums().stream().mapToInt(Integer::intValue).toArray();
    return new FileSpanRow(segment, span.offset(), span.lengthBytes(), checksums);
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
