package io.lumeo.compatibility.cluster;

import io.lumeo.compatibility.cluster.RegisterHistory.Operation;
import io.lumeo.compatibility.cluster.RegisterHistory.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Decides whether a [RegisterHistory] is linearizable, block by block, in O(n log n).
///
/// That is possible because no value is written twice (Gibbons and Korach, *Testing shared
/// memories*, 1997). A write and the reads of its value have a *zone*, between the first completion
/// and the last invocation among them. If the completion comes first, the zone is *forward*, and
/// the block must hold the value all through it. Otherwise the block must hold it at some point in
/// the zone. So no two forward zones may overlap, and no other zone may lie inside one.
final class LinearizabilityChecker {
  private static final long NEVER = Long.MAX_VALUE;

  private record Zone(long value, long firstCompletion, long lastInvocation) {
    Zone with(Operation read) {
      return new Zone(
          value,
          Math.min(firstCompletion, read.completed()),
          Math.max(lastInvocation, read.invoked()));
    }

    long start() {
      return Math.min(firstCompletion, lastInvocation);
    }

    boolean isForward() {
      return firstCompletion < lastInvocation;
    }
  }

  private LinearizabilityChecker() {}

  /// Returns one line for each block with an anomaly; empty if the history is linearizable.
  static List<String> anomalies(List<Operation> history) {
    var blocks =
        history.stream()
            .filter(operation -> operation.outcome() != Type.FAIL)
            .collect(Collectors.groupingBy(Operation::block, TreeMap::new, Collectors.toList()));
    var anomalies = new ArrayList<String>();
    blocks.forEach((block, operations) ->
        anomaly(operations).ifPresent(what -> anomalies.add("block " + block + ": " + what)));
    return anomalies;
  }

  private static Optional<String> anomaly(List<Operation> operations) {
    var writes =
        new HashMap<Long, Operation>(Map.of(0L, new Operation(true, 0, 0, Type.OK, -2, -1)));
    for (var operation : operations) {
      if (operation.write() && writes.put(operation.value(), operation) != null) {
        throw new IllegalArgumentException("the value " + operation.value() + " is written twice");
      }
    }
    var zones = new HashMap<Long, Zone>();
    writes.forEach((value, write) ->
        zones.put(
            value,
            new Zone(
                value, write.outcome() == Type.OK ? write.completed() : NEVER, write.invoked())));
    for (var read : operations) {
      if (!read.write()) {
        var write = writes.get(read.value());
        if (write == null || read.completed() < write.invoked()) {
          return Optional.of("%s returned what nobody had written".formatted(read));
        }
        zones.put(read.value(), zones.get(read.value()).with(read));
      }
    }
    return conflict(zones.values());
  }

  private static Optional<String> conflict(Collection<Zone> zones) {
    Zone held = null; // the last forward zone so far
    for (var zone : zones.stream().sorted(Comparator.comparingLong(Zone::start)).toList()) {
      if (held != null && held.lastInvocation() > zone.firstCompletion()) {
        return Optional.of(
            "it held %d from %d ns to %d, yet also %d between %d and %d"
                .formatted(
                    held.value(),
                    held.firstCompletion(),
                    held.lastInvocation(),
                    zone.value(),
                    zone.firstCompletion(),
                    zone.lastInvocation()));
      }
      held = zone.isForward() ? zone : held;
    }
    return Optional.empty();
  }
}
