package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.status.DatanodeStats;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/// Identifies a cluster's performance bottleneck from datanode stats: one node, all disks, the
/// network or a setting. Stateless.
final class ClusterBottleneckDetector {
  /// The alert threshold of `lumeofs_io_latency_ms`.
  private static final long SLOW_MICROS = 20_000;

  /// The queue wait time that justifies changing a setting.
  private static final long WAIT_MICROS = 5_000;

  private ClusterBottleneckDetector() {}

  static List<Problem> detect(List<DatanodeStats> datanodes) {
    var found = new ArrayList<Problem>();
    if (areAllSlow(datanodes, DatanodeStats::diskMicros)) {
      found.add(
          Problem.of(
              ProblemCode.CLUSTER_SLOW,
              ClusterInventoryMapper.POOL,
              "the disks of all busy datanodes are slow",
              RemedyAction.LIMIT_REPAIR
                  .of("RATE")
                  .withInstruction("Add disks or datanodes, or limit repair: {command}")));
    } else if (areAllSlow(datanodes, DatanodeStats::roundTripMicros)) {
      found.add(
          slow(
              ClusterInventoryMapper.POOL,
              "the network between the leader and all datanodes is slow",
              "Check the switches and the leader's network link."));
    } else {
      datanodes.forEach(datanode -> checkDatanode(datanode).ifPresent(found::add));
    }
    return found;
  }

  private static Optional<Problem> checkDatanode(DatanodeStats it) {
    var node = it.node();
    if (it.diskMicros() > SLOW_MICROS) {
      return Optional.of(
          slow(
              node,
              "disk %s of %s is slow: %d ms per request"
                  .formatted(it.slowestDisk(), node, it.diskMicros() / 1000),
              "Check the disk and its other workloads; decommission the datanode if it"
                  + " stays slow."));
    } else if (it.roundTripMicros() > SLOW_MICROS) {
      return Optional.of(
          slow(
              node,
              "the network to %s is slow: %d ms per round trip"
                  .formatted(node, it.roundTripMicros() / 1000),
              "Check the network link of that machine."));
    }
    long wait = Math.max(it.readWaitMicros(), it.writeWaitMicros());
    if (wait > WAIT_MICROS && wait > 2 * it.diskMicros()) {
      var key = wait == it.readWaitMicros() ? "read_threads" : "max_concurrent_writes";
      return Optional.of(
          slow(
              node,
              "requests on %s are queued for %d ms because of the limit set by '%s'"
                  .formatted(node, wait / 1000, key),
              "Raise that setting, and restart the datanode."));
    }
    return Optional.empty();
  }

  /// Considers only datanodes with a measurement, and requires at least two.
  private static boolean areAllSlow(
      List<DatanodeStats> datanodes, ToLongFunction<DatanodeStats> micros) {
    var measured =
        datanodes.stream().mapToLong(micros).filter(time -> time > 0).summaryStatistics();
    return measured.getCount() > 1 && measured.getMin() > SLOW_MICROS;
  }

  private static Problem slow(String object, String detail, String remedy) {
    return Problem.of(ProblemCode.CLUSTER_SLOW, object, detail, Remedy.manual(remedy));
  }
}
