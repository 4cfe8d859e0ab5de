package io.lumeo.cluster.node;

import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubAction;
import io.lumeo.cluster.protocol.DatanodeRequest.ScrubProgress;
import io.lumeo.cluster.protocol.ReplicaState;
import io.lumeo.common.RetryWindow;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;

/// A client for a datanode on this machine. It uses the datanode's own certificate, so it needs
/// neither administrator credentials nor the masters. Not thread-safe.
public final class SameHostDatanodeClient implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration NO_TIMEOUT = Duration.ofDays(36_500);
  private static final int PAGE_SIZE = 1000;

  private final NodeConfiguration configuration;
  private final ClusterAdminClient client;

  /// Creates a client.
  public SameHostDatanodeClient(NodeConfiguration configuration) throws IOException {
    this.configuration = configuration;
    this.client = ClusterAdminClient.ofNode(configuration.certificates(), configuration.masters());
  }

  /// Runs a scrub and waits for it to finish.
  ///
  /// @param progress receives the number of bytes checked
  /// @throws ClusterException `UNREACHABLE` if the datanode is not running or the scrub is
  ///   interrupted
  public ScrubProgress scrub(LongConsumer progress) throws IOException {
    var first = call(new DatanodeRequest.Scrub(ScrubAction.START));
    var last = first;
    var window = new RetryWindow(NO_TIMEOUT, POLL_INTERVAL);
    while (last.running() && window.awaitNextAttempt()) {
      last = call(new DatanodeRequest.Scrub(ScrubAction.NONE));
      progress.accept(last.checkedBytes());
    }
    // A scrub with nothing to read finishes immediately.
    if (last.lastFinished() == null
        || (first.running() && Objects.equals(last.lastFinished(), first.lastFinished()))) {
      throw new ClusterException(
          ClusterException.Code.UNREACHABLE,
          "the scrub of %s was stopped, or the datanode restarted; verify it again"
              .formatted(configuration.id()));
    }
    return last;
  }

  /// Describes known damage: failed disks and unrepaired replicas.
  ///
  /// @throws ClusterException if the datanode is unreachable
  public List<String> knownDamage() throws IOException {
    var status = call(new DatanodeRequest.InspectReplicas(List.of())).status();
    var damage = new ArrayList<String>();
    for (var wanted : ((NodeConfiguration.DatanodeConfig) configuration.role()).disks()) {
      var disk = status.disks().stream().filter(it -> it.name().equals(wanted.name())).findFirst();
      if (disk.isEmpty() || disk.get().failure() != null) {
        damage.add("disk %s has failed".formatted(wanted.name()));
      }
    }
    long damaged = damagedReplicas(status.incarnation());
    if (damaged > 0) {
      damage.add("replicas not repaired yet: " + damaged);
    }
    return damage;
  }

  @Override
  public void close() {
    client.close();
  }

  private long damagedReplicas(long incarnation) throws IOException {
    long damaged = 0;
    for (long after = 0; ; ) {
      var page =
          call(new DatanodeRequest.ListReplicas(incarnation, 0, after, PAGE_SIZE)).replicas();
      damaged += page.stream().filter(replica -> replica.state() == ReplicaState.DAMAGED).count();
      if (page.size() < PAGE_SIZE) {
        return damaged;
      }
      after = page.getLast().pid();
    }
  }

  private <R extends Record> R call(ClusterRequest<R> request) throws IOException {
    return client.call(configuration.endpoint(), request, TIMEOUT);
  }
}
