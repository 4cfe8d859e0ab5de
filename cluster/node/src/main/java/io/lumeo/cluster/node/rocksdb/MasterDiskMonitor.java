package io.lumeo.cluster.node.rocksdb;

import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.Severity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Measures a master's metadata disk, for its metrics and for the status that it returns. The Raft
/// log needs space even if the cluster has no files.
///
/// Confined to the event loop, except for the constructor, which waits for the disk.
public final class MasterDiskMonitor {
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

  private final EventLoop loop;
  private final RocksDbStore store;
  private RocksDbStore.DiskUsage usage;

  /// Takes the first measurement.
  public MasterDiskMonitor(EventLoop loop, RocksDbStore store) {
    this.loop = loop;
    this.store = store;
    this.usage = store.diskUsage();
  }

  /// Repeats the measurement every five seconds, until the loop is closed.
  public void start() {
    loop.schedule(CHECK_INTERVAL, this::check);
  }

  /// Wraps the service to report a nearly full disk in the leader's status.
  public RpcHandler wrap(RpcHandler master) {
    return (from, request) ->
        master
            .handle(from, request)
            .<Record>thenApply(reply ->
                reply instanceof ClusterStatus status && !status.stale() && usage.isNearlyFull()
                    ? withProblem(status)
                    : reply);
  }

  /// The latest measurement.
  public RocksDbStore.DiskUsage usage() {
    return usage;
  }

  private void check() {
    loop.onComplete(
        loop.runBlocking(store::diskUsage),
        measured -> {
          usage = measured;
          loop.schedule(CHECK_INTERVAL, this::check);
        },
        loop::fatal);
  }

  private static ClusterStatus withProblem(ClusterStatus status) {
    var problems = new ArrayList<>(status.problems());
    // Unavailable data is more urgent.
    int position =
        (int) problems.stream().takeWhile(it -> it.severity() == Severity.CRITICAL).count();
    problems.add(position, ClusterProblemFactory.masterDiskFull(status.masters().self()));
    return JsonRecordMapper.with(status, "problems", List.copyOf(problems));
  }
}
