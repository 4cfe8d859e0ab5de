package io.lumeo.cluster.node.rocksdb;

import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.cluster.protocol.status.MasterHealth;
import io.lumeo.problem.Severity;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Measures a master's metadata disk, polls the other masters for theirs, and adds the problems of
/// all to the leader's status. The Raft log needs space even if the cluster has no files.
///
/// A member's last report stays in effect while it is silent, because a full disk stops it.
/// Followers poll too, so that the next leader has that report.
///
/// Confined to the event loop, except for the constructor, which waits for the disk.
public final class MasterDiskMonitor {
  private static final System.Logger LOG = System.getLogger(MasterDiskMonitor.class.getName());
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);

  private final EventLoop loop;
  private final RpcTransport network;
  private final ConsensusProvider.Log log;
  private final DiskProbe probe;
  private final Map<String, MasterHealth> reports = new TreeMap<>();

  /// The masters that have asked to join. One that recovers from damage is not a member meanwhile.
  private final Set<ReplicatedLog.RaftMember> applicants = new HashSet<>();

  private Measurement measured;

  /// The state of the local disk; see [MasterHealth].
  public record Measurement(
      RocksDbStore.DiskUsage usage, boolean joining, List<String> quarantined) {}

  /// Reads the local disk.
  public interface DiskProbe {
    /// May wait for the disk.
    Measurement measure() throws IOException;
  }

  /// Takes the first measurement.
  public MasterDiskMonitor(
      EventLoop loop, RpcTransport network, ConsensusProvider.Log log, DiskProbe probe)
      throws IOException {
    this.loop = loop;
    this.network = network;
    this.log = log;
    this.probe = probe;
    this.measured = probe.measure();
  }

  /// Measures and polls every second, until the loop is closed.
  public void start() {
    loop.schedule(CHECK_INTERVAL, this::check);
    loop.schedule(CHECK_INTERVAL, this::pollOthers);
  }

  /// Wraps the service to answer polls, and to complete the leader's status. Neither waits for a
  /// disk.
  public RpcHandler wrap(RpcHandler master) {
    return (from, request) -> {
      if (request instanceof ClusterAdminRequest.GetMasterHealth) {
        return CompletableFuture.completedFuture(health());
      }
      if (request instanceof ClusterAdminRequest.AddMaster(var member)
          && from.role() == PeerIdentity.Role.MASTER) {
        applicants.add(member);
      }
      return master
          .handle(from, request)
          .<Record>thenApply(reply ->
              reply instanceof ClusterStatus status && !status.stale()
                  ? withProblems(status)
                  : reply);
    };
  }

  /// The latest measurement.
  public RocksDbStore.DiskUsage usage() {
    return measured.usage();
  }

  private void check() {
    loop.onComplete(
        loop.runBlocking(probe::measure),
        result -> {
          measured = result;
          loop.schedule(CHECK_INTERVAL, this::check);
        },
        failure -> {
          LOG.log(Level.WARNING, "cannot measure the metadata disk: {0}", failure.getMessage());
          loop.schedule(CHECK_INTERVAL.multipliedBy(10), this::check);
        });
  }

  private void pollOthers() {
    loop.schedule(CHECK_INTERVAL, this::pollOthers);
    var status = log.status();
    var others =
        Stream.concat(status.members().stream(), applicants.stream())
            .filter(it -> !it.node().equals(status.self()))
            .distinct()
            .toList();
    reports.keySet().retainAll(others.stream().map(ReplicatedLog.RaftMember::node).toList());
    others.forEach(this::poll);
  }

  private void poll(ReplicatedLog.RaftMember other) {
    loop.onComplete(
        network.call(other.address(), new ClusterAdminRequest.GetMasterHealth(), POLL_TIMEOUT),
        health -> {
          reports.put(health.node(), health);
          log.recordAppliedIndex(health.node(), health.appliedIndex());
          if (!health.joining()) {
            applicants.remove(other);
          }
        },
        failure -> {
          // Raft reports a silent member.
          LOG.log(Level.DEBUG, "cannot poll master {0}: {1}", other.node(), failure.getMessage());
          applicants.remove(other);
        });
  }

  private MasterHealth health() {
    var status = log.status();
    return new MasterHealth(
        status.self(),
        status.appliedIndex(),
        usage().isNearlyFull(),
        log.isDiskStalled(),
        measured.joining(),
        measured.quarantined());
  }

  private ClusterStatus withProblems(ClusterStatus status) {
    var added = new ArrayList<>(ClusterProblemFactory.masterProblems(health(), true));
    reports.values().forEach(it -> added.addAll(ClusterProblemFactory.masterProblems(it, false)));
    var problems = new ArrayList<>(status.problems());
    // Unavailable data is more urgent.
    int position =
        (int) problems.stream().takeWhile(it -> it.severity() == Severity.CRITICAL).count();
    problems.addAll(position, added);
    return status.withProblems(List.copyOf(problems));
  }
}
