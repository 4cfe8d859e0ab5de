package io.lumeo.cluster.driver;

import io.lumeo.cluster.protocol.status.Vitals;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/// What makes a cluster slow, by the vitals of its datanodes: one node, all disks, the network, or
/// a setting. A pure function.
final class Slowness {
  /// Where the alarm of `lumeofs_io_latency_ms` begins.
  private static final long SLOW_MICROS = 20_000;

  /// A wait for a turn that is worth a change of settings.
  private static final long WAIT_MICROS = 5_000;

  private Slowness() {}

  static List<Problem> of(List<Vitals> datanodes) {
    var found = new ArrayList<Problem>();
    if (areAllSlow(datanodes, Vitals::diskMicros)) {
      found.add(
          Problem.of(
              ProblemCode.CLUSTER_SLOW,
              ClusterInventory.POOL,
              "the disks of all busy datanodes are slow",
              RemedyAction.LIMIT_REPAIR
                  .of("RATE")
                  .withInstruction("Add disks or datanodes, or limit repair: {command}")));
    } else if (areAllSlow(datanodes, Vitals::roundTripMicros)) {
      found.add(
          slow(
              ClusterInventory.POOL,
              "the network between the leading master and all datanodes is slow",
              "Look at the switches, and at the link of the leading master."));
    } else {
      datanodes.forEach(datanode -> ofOne(datanode).ifPresent(found::add));
    }
    return found;
  }

  private static Optional<Problem> ofOne(Vitals it) {
    var node = it.node();
    if (it.diskMicros() > SLOW_MICROS) {
      return Optional.of(
          slow(
              node,
              "disk %s of %s is slow, with %d ms a call"
                  .formatted(it.slowestDisk(), node, it.diskMicros() / 1000),
              "Look at that disk, and at what else uses it; decommission the datanode if it stays slow."));
    } else if (it.roundTripMicros() > SLOW_MICROS) {
      return Optional.of(
          slow(
              node,
              "the network to %s is slow, with %d ms a round trip"
                  .formatted(node, it.roundTripMicros() / 1000),
              "Look at the link of its machine."));
    }
    long wait = Math.max(it.readWaitMicros(), it.writeWaitMicros());
    if (wait > WAIT_MICROS && wait > 2 * it.diskMicros()) {
      var key = wait == it.readWaitMicros() ? "read_threads" : "max_concurrent_writes";
      return Optional.of(
          slow(
              node,
              "calls on %s wait %d ms for their turn because of '%s'"
                  .formatted(node, wait / 1000, key),
              "Raise that setting, and restart the datanode."));
    }
    return Optional.empty();
  }

  /// Of those that have measured it, if they are several.
  private static boolean areAllSlow(List<Vitals> datanodes, ToLongFunction<Vitals> micros) {
    var measured =
        datanodes.stream().mapToLong(micros).filter(time -> time > 0).summaryStatistics();
    return measured.getCount() > 1 && measured.getMin() > SLOW_MICROS;
  }

  private static Problem slow(String object, String detail, String remedy) {
    return Problem.of(ProblemCode.CLUSTER_SLOW, object, detail, Remedy.manual(remedy));
  }
}
