package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.OperationCounters;
import io.lumeo.ceph.report.CephJsonValue;
import io.lumeo.ceph.report.RbdNamespace;
import io.lumeo.storage.iostat.IoSample;
import io.lumeo.storage.iostat.IoSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Converts the totals of `ceph pg dump pools` to I/O counters. They count operations on objects,
/// from all clients and namespaces of a pool.
final class CephIoCounters {
  /// The default of `mgr_stats_period`, at which the OSDs report.
  private static final int REFRESH_SECONDS = 5;

  private CephIoCounters() {}

  /// @param totals empty if no manager responds
  /// @param namespaces the managed ones; only default namespaces get counters
  static IoSample of(Optional<CephJsonValue> totals, List<RbdNamespace> namespaces)
      throws StorageException {
    if (totals.isEmpty()) {
      return new IoSample(
          List.of(),
          List.of(
              "the I/O of Ceph pools is unknown: no manager responds, or the user lacks the capability mgr 'allow r'"),
          REFRESH_SECONDS);
    }
    var sources = new ArrayList<IoSource>();
    for (var pool : totals.get().at("pool_stats").elements()) {
      for (var namespace : namespaces) {
        if (namespace.name().isEmpty() && namespace.pool().id() == pool.at("poolid").asLong()) {
          var total = pool.at("stat_sum");
          var counters =
              IoCounters.of(operation(total, "num_read"), operation(total, "num_write"), false);
          sources.add(new IoSource(IoSource.Kind.POOL, namespace.uuid(), "", "", counters));
        }
      }
    }
    var note =
        "Ceph reports no latency for pools, and only images that Lumeo has attached to this host are listed; see 'rbd perf image iostat' and 'ceph osd perf'";
    return new IoSample(sources, List.of(note), REFRESH_SECONDS);
  }

  private static OperationCounters operation(CephJsonValue total, String field)
      throws StorageException {
    return new OperationCounters(
        total.at(field).asLong(), total.at(field + "_kb").asLong() << 10, null, List.of());
  }
}
