package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.protocol.status.ClusterStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Stream;

/// Summarizes why extents wait for repair or erasure coding.
public final class WaitReasons {
  private WaitReasons() {}

  public static List<ClusterStatus.WaitReason> count(Stream<String> reasons) {
    var counts = new LinkedHashMap<String, Integer>();
    reasons.forEach(reason -> counts.merge(reason, 1, Integer::sum));
    return counts.entrySet().stream()
        .map(it -> new ClusterStatus.WaitReason(it.getValue(), it.getKey()))
        .toList();
  }
}
