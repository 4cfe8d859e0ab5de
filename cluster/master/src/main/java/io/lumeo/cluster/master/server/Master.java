package io.lumeo.cluster.master.server;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.master.MasterMetadataBackup;
import io.lumeo.cluster.master.MasterSettings;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.master.files.FileQueryRunner;
import io.lumeo.cluster.master.leader.AdminRequestHandler;
import io.lumeo.cluster.master.leader.ClusterStatusBuilder;
import io.lumeo.cluster.master.leader.SafeModeLeaderRole;
import io.lumeo.cluster.master.leader.TrustServices;
import io.lumeo.cluster.master.restore.RestoreLeaderRole;
import io.lumeo.cluster.master.term.LeaderRole;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.master.term.MovingAverage;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.RollbackMarkerStore;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.CertificateAuthorizer;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.status.ClusterProblemFactory;
import io.lumeo.cluster.protocol.status.EnrolledPeer;
import io.lumeo.cluster.protocol.status.VolumeInfo;
import io.lumeo.problem.Remedy;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A cluster master. As the leader, it handles requests through a `ClusterActiveLeader`. As a
/// follower, it redirects clients to the leader and serves only queries that accept stale metadata.
///
/// Confined to its event loop unless noted otherwise.
public final class Master implements RpcHandler, CertificateAuthorizer {
  private static final Logger LOG = System.getLogger(Master.class.getName());
  private static final Duration TICK = Duration.ofMillis(100);

  /// A snapshot of a master's metrics.
  ///
  /// @param metadataCount the number of volumes, snapshots, extents and file versions
  /// @param fileMemoryRatio the used fraction of the memory limit that files would reach first
  /// @param requests the requests completed since startup
  /// @param apiLatencyMillis the moving average latency of successful requests
  /// @param heartbeatFailureRatio the moving average fraction of missed heartbeats from datanodes
  ///   that are up; 0 on a follower
  public record Metrics(
      long term,
      boolean leader,
      long metadataCount,
      double fileMemoryRatio,
      long requests,
      double apiLatencyMillis,
      double heartbeatFailureRatio) {}

  private record Leadership(LeaderTermContext term, TrustServices trust, LeaderRole role) {}

  private final EventLoop loop;
  private final RpcTransport network;
  private final ReplicatedLog log;
  private final MasterStateMachine machine;
  private final MasterSettings settings;
  private final FileQueryRunner fileQueries;
  private final QuorumMonitor quorum;
  private final Map<Long, CompletableFuture<?>> pendingReplies = new LinkedHashMap<>();
  private final MovingAverage latencyMillis = new MovingAverage();
  private @Nullable Leadership leader;
  private @Nullable MasterMetadataBackup backup;

  /// Whether a leader has served since this process started. A running process does not lose state,
  /// so this one need not wait for the datanodes when it takes over.
  private boolean confirmed;

  private long term;
  private long loggedTerm;
  private long lastRequestId;
  private long requests;
  private volatile Metrics metrics = new Metrics(0, false, 0, 0, 0, 0, 0);

  /// Creates a master.
  ///
  /// @param machine the state machine that `log` is applied to
  public Master(
      EventLoop loop,
      RpcTransport network,
      ReplicatedLog log,
      MasterStateMachine machine,
      MasterSettings settings) {
    this.loop = loop;
    this.network = network;
    this.log = log;
    this.machine = machine;
    this.settings = settings;
    this.fileQueries = new FileQueryRunner(loop, machine.state().namespace());
    this.quorum = new QuorumMonitor(loop, network, log, settings.timings());
  }

  /// Sets a backup to restore if this master becomes the leader with an empty state. Call before
  /// [#start].
  public void restoreFrom(MasterMetadataBackup source) {
    backup = source;
  }

  /// Starts the master, which runs until its loop stops. May be called from any thread.
  public void start() {
    loop.execute(this::tick);
    loop.execute(this::probeLeader);
  }

  @Override
  public CompletableFuture<? extends Record> handle(PeerIdentity from, ClusterRequest<?> request) {
    if (request instanceof ClusterAdminRequest.GetLeader) {
      return completedFuture(AdminRequestHandler.leader(log));
    }
    long start = loop.nanos();
    var reply =
        ClusterFutures.recover(
            dispatch(it -> it.role().handle(from, request)), error -> serveStale(request, error));
    loop.onComplete(
        reply,
        _ -> {
          requests++;
          latencyMillis.add((loop.nanos() - start) / 1e6);
        },
        _ -> requests++);
    return reply;
  }

  @Override
  public CompletableFuture<EnrolledPeer> redeemToken(
      String secretHash, PeerIdentity node, String keyHash) {
    var command = new ClusterMetadataCommand.RedeemToken(secretHash, node, keyHash, loop.now());
    return dispatch(it -> it.trust().enrollment().redeem(command))
        .thenApply(EnrolledPeer.class::cast);
  }

  @Override
  public CompletableFuture<Ack> authorizeRenewal() {
    return dispatch(it -> it.trust().enrollment().authorizeRenewal()).thenApply(Ack.class::cast);
  }

  @Override
  public CompletableFuture<Ack> requireApproval(
      EnrolledPeer holder, Instant expiredAt, String keyHash, String address) {
    return dispatch(
            it -> it.trust().certificates().requireApproval(holder, expiredAt, keyHash, address))
        .thenApply(Ack.class::cast);
  }

  /// Looks up a version in this master's state, which may be stale.
  public CompletableFuture<Optional<FileVersion>> fileVersion(long id) {
    return fileQueries.run(files -> files.version(id));
  }

  /// Returns the volumes with data in a performance tier. Only the leader knows any.
  public List<VolumeInfo> volumesInPerformanceTier() {
    return leader == null ? List.of() : leader.role().volumesInPerformanceTier();
  }

  /// Returns metrics that are at most 100 ms old. May be called from any thread.
  public Metrics metrics() {
    return metrics;
  }

  private CompletableFuture<Record> dispatch(
      Function<Leadership, CompletableFuture<? extends Record>> handler) {
    updateRole();
    if (leader == null) {
      return failedFuture(notLeader());
    }
    var reply = new CompletableFuture<Record>();
    long number = ++lastRequestId;
    pendingReplies.put(number, reply);
    loop.onComplete(
        handler.apply(leader),
        response -> {
          pendingReplies.remove(number);
          reply.complete(response);
        },
        failure -> {
          pendingReplies.remove(number);
          reply.completeExceptionally(failure);
        });
    return reply;
  }

  private CompletableFuture<Record> serveStale(
      ClusterRequest<?> request, ClusterException failure) {
    var state = machine.state();
    if (failure.code() != Code.NOT_LEADER) {
      return failedFuture(failure);
    }
    return switch (request) {
      case ClusterAdminRequest.ListVolumes list when list.stale() ->
          completedFuture(AdminRequestHandler.volumes(state, list, true));
      case ClusterAdminRequest.GetStatus status when status.stale() ->
          completedFuture(
              new ClusterStatusBuilder(settings, state, log.status())
                  .buildStale()
                  .withAddedProblems(
                      quorum.missing().stream().map(ClusterProblemFactory::masterDown).toList()));
      case ClusterFileRequest.ListFiles list when list.stale() && rollbackWitness().isEmpty() ->
          fileQueries
              .run(files -> files.list(list.query()))
              .thenApply(
                  page -> new FileListingPage(page.files(), page.directories(), page.next(), true));
      case ClusterFileRequest.GetVersion get when get.stale() && rollbackWitness().isEmpty() ->
          fileVersion(get.id())
              .thenApply(found -> new ClusterFileRequest.VersionReply(found.orElse(null), true));
      default -> failedFuture(failure);
    };
  }

  private void tick() {
    loop.schedule(TICK, this::tick);
    updateRole();
    var status = log.status();
    quorum.update(status);
    if (status.leader() != null && status.term() != loggedTerm) {
      loggedTerm = status.term();
      LOG.log(
          Level.INFO,
          () -> "election: master " + status.leader() + " is the leader of term " + status.term());
    }
    metrics =
        new Metrics(
            status.term(),
            term != 0,
            (long) machine.state().volumeCount()
                + machine.state().extentCount()
                + machine.state().files().versionCount(),
            Math.max(
                machine.state().files().memoryRatio(),
                (double) machine.state().memory().usedBytes() / settings.metadataLimitBytes()),
            requests,
            latencyMillis.value(),
            leader == null ? 0 : leader.role().heartbeatFailureRatio());
  }

  private void updateRole() {
    long leading = log.leaderTerm();
    confirmed |= isServing();
    if (!machine.state().isEmpty()) {
      backup = null;
    }
    if (leading == term && (leader == null || isRoleCurrent(leader))) {
      return;
    }
    stepDown();
    term = leading;
    if (leading != 0) {
      loop.onComplete(
          log.propose(MasterStateMachine.emptyEntry()),
          leaderEpoch -> {
            if (term == leading && leader == null) {
              leader = takeOver((Long) leaderEpoch);
            }
          },
          _ -> {
            // The next tick retries if this master is still the leader.
            if (term == leading && leader == null) {
              term = 0;
            }
          });
    }
  }

  private Leadership takeOver(long leaderEpoch) {
    var newTerm = new LeaderTermContext(loop, network, log, machine.state(), settings, leaderEpoch);
    var trust = TrustServices.of(newTerm);
    return new Leadership(
        newTerm,
        trust,
        isRestoring()
            ? new RestoreLeaderRole(newTerm, trust.enrollment(), trust.certificates(), backup)
            : new SafeModeLeaderRole(newTerm, trust, settings, confirmed));
  }

  private boolean isRoleCurrent(Leadership current) {
    return current.term().leaderEpoch() == machine.leaderEpoch()
        && (current.role() instanceof RestoreLeaderRole) == isRestoring()
        && !(isServing() && rollbackWitness().isPresent());
  }

  /// Whether this master is the leader and its state is confirmed to be current.
  public boolean isServing() {
    return leader != null
        && leader.role() instanceof SafeModeLeaderRole guarded
        && guarded.isServing();
  }

  /// Returns the datanode that revealed a rollback of the masters, if any.
  public Optional<String> rollbackWitness() {
    return new RollbackMarkerStore(machine.state()).witness();
  }

  /// Checks whether the leader is serving by sending a file request, which fails otherwise.
  private void probeLeader() {
    if (confirmed) {
      return;
    }
    loop.schedule(settings.timings().heartbeat(), this::probeLeader);
    var status = log.status();
    for (var member : status.members()) {
      if (member.node().equals(status.leader()) && !member.node().equals(status.self())) {
        loop.onComplete(
            network.call(
                member.address(),
                new ClusterFileRequest.GetProperty(RollbackMarkerStore.WITNESS_KEY),
                settings.timings().replica()),
            _ -> confirmed = true,
            failure -> LOG.log(Level.DEBUG, "the leader is not serving yet", failure));
      }
    }
  }

  private boolean isRestoring() {
    return machine.state().isLoading() || (backup != null && machine.state().isEmpty());
  }

  private void stepDown() {
    if (leader == null) {
      return;
    }
    LOG.log(Level.INFO, () -> "master " + log.status().self() + " is no longer the leader");
    leader.term().end();
    leader = null;
    latencyMillis.reset(); // a follower serves few requests, so the old average would persist
    var failure = notLeader();
    for (var reply : pendingReplies.values()) {
      loop.execute(() -> reply.completeExceptionally(failure));
    }
    pendingReplies.clear();
  }

  private static ClusterException redirectError(String follower, String leaderAddress) {
    return new ClusterException(
        Code.NOT_LEADER,
        "master " + follower + " is not the leader; try " + leaderAddress,
        leaderAddress);
  }

  private ClusterException notLeader() {
    var status = log.status();
    for (var member : status.members()) {
      if (member.node().equals(status.leader())) {
        return redirectError(status.self(), member.address());
      }
    }
    return quorum
        .explain()
        .orElseGet(() ->
            new ClusterException(
                Code.NOT_LEADER,
                "no quorum: master %s knows no leader".formatted(status.self()),
                Remedy.manual(
                    "a majority of the masters must be running and able to reach each other")));
  }
}
