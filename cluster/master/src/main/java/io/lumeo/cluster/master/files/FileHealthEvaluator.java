package io.lumeo.cluster.master.files;

import io.lumeo.cluster.metadata.FileMetadataView;
import io.lumeo.cluster.metadata.FileNamespace;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.files.ClusterFileHealth;
import io.lumeo.cluster.protocol.files.ClusterFileHealth.State;
import io.lumeo.cluster.protocol.files.FileSegment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;

/// Evaluates the health of files from the availability of their replicas and fragments. Use one
/// instance per request.
final class FileHealthEvaluator {
  static final int VERSIONS_PER_PAGE = 5000;
  private static final int FILES_PER_PAGE = 200;
  private static final int MAX_LISTED_FRAGMENTS = 100;

  private record SegmentHealth(State state, boolean erasureCoded, List<Long> missingFragments) {}

  /// Of a segment that was emptied after the file was read.
  private static final SegmentHealth COMPACTED = new SegmentHealth(State.HEALTHY, false, List.of());

  private final FileMetadataView files;
  private final LongPredicate isExtentLost;
  private final Map<Long, SegmentHealth> segments = new HashMap<>();

  FileHealthEvaluator(FileMetadataView files, LongPredicate isExtentLost) {
    this.files = files;
    this.isExtentLost = isExtentLost;
  }

  ClusterFileHealth evaluate(FileNamespace.VersionUsage file) {
    var worst = State.HEALTHY;
    long erasureCodedBytes = 0;
    long lostBytes = 0;
    var missing = new ArrayList<Long>();
    for (var part : file.bytesBySegment().entrySet()) {
      var segmentHealth =
          segments.computeIfAbsent(
              part.getKey(), id -> files.segment(id).map(this::evaluateSegment).orElse(COMPACTED));
      worst = Collections.max(List.of(worst, segmentHealth.state()));
      erasureCodedBytes += segmentHealth.erasureCoded() ? part.getValue() : 0;
      lostBytes += segmentHealth.state() == State.UNAVAILABLE ? part.getValue() : 0;
      missing.addAll(segmentHealth.missingFragments());
    }
    var named = missing.stream().limit(MAX_LISTED_FRAGMENTS).toList();
    return new ClusterFileHealth(
        file.id(), file.path(), worst, erasureCodedBytes, lostBytes, named);
  }

  ClusterFileRequest.UnhealthyFilePage listUnhealthy(List<FileNamespace.VersionUsage> page) {
    var found = new ArrayList<ClusterFileHealth>();
    for (var file : page) {
      var health = evaluate(file);
      if (health.state() != State.HEALTHY) {
        found.add(health);
      }
      if (found.size() == FILES_PER_PAGE) {
        return new ClusterFileRequest.UnhealthyFilePage(found, file.id());
      }
    }
    return new ClusterFileRequest.UnhealthyFilePage(
        found, page.size() < VERSIONS_PER_PAGE ? 0 : page.getLast().id());
  }

  private SegmentHealth evaluateSegment(FileSegment segment) {
    var stripe = segment.stripe();
    if (files.isLost(segment.id())) {
      return new SegmentHealth(State.UNAVAILABLE, stripe != null, List.of());
    }
    if (stripe == null) {
      long up = upReplicas(segment.slot());
      return new SegmentHealth(state(up, 1, segment.redundancy().replicas()), false, List.of());
    }
    var missing =
        stripe.fragments().stream()
            .filter(it -> upReplicas(it) == 0)
            .map(ExtentMapEntry::pid)
            .toList();
    int all = stripe.fragments().size();
    return new SegmentHealth(state(all - missing.size(), stripe.data(), all), true, missing);
  }

  private long upReplicas(ExtentMapEntry extent) {
    return isExtentLost.test(extent.pid())
        ? 0
        : extent.current().stream().filter(replica -> !replica.down()).count();
  }

  private static State state(long up, int needed, int wanted) {
    if (up < needed) {
      return State.UNAVAILABLE;
    }
    return up < wanted ? State.DEGRADED : State.HEALTHY;
  }
}
