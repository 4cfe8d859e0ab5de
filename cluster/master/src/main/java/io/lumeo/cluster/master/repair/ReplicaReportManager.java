package io.lumeo.cluster.master.repair;

import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Manages one [ReplicaReportFetcher] for each datanode that sends heartbeats.
public final class ReplicaReportManager {
  private final LeaderTermContext term;
  private final ReplicaRepairer repairer;
  private final Map<String, ReplicaReportFetcher> fetchers = new TreeMap<>();

  public ReplicaReportManager(LeaderTermContext term, ReplicaRepairer repairer) {
    this.term = term;
    this.repairer = repairer;
  }

  public void onHeartbeat(DatanodeStatus status) {
    fetcherFor(status).onHeartbeat(status);
  }

  /// Fetches reports from all datanodes that are up. If one does not respond, its last report is
  /// kept.
  public CompletableFuture<Ack> refresh() {
    var up = new TreeMap<String, ReplicaReportFetcher>();
    for (var node : term.state().nodes()) {
      if (node.up()) {
        up.put(node.id(), fetcherFor(node.status()));
      }
    }
    return ClusterFutures.collectFailures(
            up.keySet(), node -> Objects.requireNonNull(up.get(node)).refresh())
        .thenApply(_ -> Ack.OK);
  }

  /// Commits the usage that has been fetched but [deferred][ReplicaUsageCommitter], in one log
  /// entry. Commands that are proposed after this call see it. Never fails.
  public CompletableFuture<Ack> commitDeferred() {
    return ClusterFutures.all(
        fetchers.values().stream().map(ReplicaReportFetcher::commitDeferred).toList());
  }

  /// Adds each volume's share in the performance tiers, as of the last reports.
  public List<VolumeInfo> withTierShares(List<VolumeInfo> volumes) {
    return hasPerformanceTier()
        ? volumes.stream()
            .map(it -> term.state().withTierShare(it, this::isInPerformanceTier))
            .toList()
        : volumes;
  }

  /// Whether any datanode has reported a working performance tier.
  public boolean hasPerformanceTier() {
    return fetchers.values().stream().anyMatch(ReplicaReportFetcher::hasPerformanceTier);
  }

  private boolean isInPerformanceTier(String node, long pid) {
    var fetcher = fetchers.get(node);
    return fetcher != null && fetcher.isInPerformanceTier(pid);
  }

  private ReplicaReportFetcher fetcherFor(DatanodeStatus status) {
    return fetchers.computeIfAbsent(
        status.node(), _ -> new ReplicaReportFetcher(term, repairer, status));
  }
}
