package io.lumeo.cluster.master.files;

import io.lumeo.cluster.master.repair.Mending;
import io.lumeo.cluster.metadata.FileState;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.Slot;
import io.lumeo.cluster.protocol.files.FileHealth;
import io.lumeo.cluster.protocol.files.FileHealth.State;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Segment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Evaluates the health of files from the availability of their replicas and fragments. Use one
/// instance per request.
final class FileHealthReport {
  private static final int VERSIONS_PER_PAGE = 5000;
  private static final int FILES_PER_PAGE = 200;
  private static final int MAX_FRAGMENTS_NAMED = 100;

  private record Verdict(State state, boolean coded, List<Long> missingFragments) {}

  private final FileState files;
  private final Mending mending;
  private final Map<Long, Verdict> segments = new HashMap<>();

  FileHealthReport(FileState files, Mending mending) {
    this.files = files;
    this.mending = mending;
  }

  FileHealth of(FileVersion file) {
    var worst = State.HEALTHY;
    long codedBytes = 0;
    long lostBytes = 0;
    var missing = new ArrayList<Long>();
    for (var part : files.bytesBySegment(file.id()).entrySet()) {
      var verdict =
          segments.computeIfAbsent(part.getKey(), id -> judge(files.segment(id).orElseThrow()));
      worst = Collections.max(List.of(worst, verdict.state()));
      codedBytes += verdict.coded() ? part.getValue() : 0;
      lostBytes += verdict.state() == State.UNAVAILABLE ? part.getValue() : 0;
      missing.addAll(verdict.missingFragments());
    }
    var named = missing.stream().limit(MAX_FRAGMENTS_NAMED).toList();
    return new FileHealth(file.id(), file.path(), worst, codedBytes, lostBytes, named);
  }

  FileRequest.Impaired impaired(long afterId) {
    var page = files.versions(afterId, VERSIONS_PER_PAGE);
    var found = new ArrayList<FileHealth>();
    for (var file : page) {
      var health = of(file);
      if (health.state() != State.HEALTHY) {
        found.add(health);
      }
      if (found.size() == FILES_PER_PAGE) {
        return new FileRequest.Impaired(found, file.id());
      }
    }
    return new FileRequest.Impaired(
        found, page.size() < VERSIONS_PER_PAGE ? 0 : page.getLast().id());
  }

  private Verdict judge(Segment segment) {
    var stripe = segment.stripe();
    if (stripe == null) {
      long up = upReplicas(segment.slot());
      return new Verdict(state(up, 1, segment.redundancy().replicas()), false, List.of());
    }
    var missing =
        stripe.fragments().stream().filter(it -> upReplicas(it) == 0).map(Slot::pid).toList();
    int all = stripe.fragments().size();
    return new Verdict(state(all - missing.size(), stripe.data(), all), true, missing);
  }

  private long upReplicas(Slot extent) {
    return mending.isLost(extent.pid())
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
