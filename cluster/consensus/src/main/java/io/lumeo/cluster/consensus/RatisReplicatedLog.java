package io.lumeo.cluster.consensus;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.consensus.workaround.CacheEvictionStopper;
import io.lumeo.cluster.consensus.workaround.JoiningMemberInterceptor;
import io.lumeo.cluster.consensus.workaround.RaftConfigurationFile;
import io.lumeo.cluster.consensus.workaround.RaftVoteFile;
import io.lumeo.cluster.consensus.workaround.SnapshotStagingDirectory;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.RaftVoters;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.ChecksumException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.ExitUtils;
import org.jspecify.annotations.Nullable;

/// The masters' replicated log, backed by an embedded Apache Ratis server. Confined to the event
/// loop, except for opening and closing.
final class RatisReplicatedLog implements ConsensusProvider.Log {
  private static final System.Logger LOG = System.getLogger(RatisReplicatedLog.class.getName());
  private static final byte[] NO_COMMAND = {};
  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration SHUTDOWN_LOOP_TIMEOUT = Duration.ofSeconds(10);

  /// A member counts as unresponsive after this many election timeouts.
  private static final int UNRESPONSIVE_TIMEOUTS = 4;

  /// A leader hands over when its disk has held up the group for this many election timeouts.
  private static final int STALL_TIMEOUTS = 10;

  /// The retry interval for proposals that the [RaftLogSizeLimiter] defers.
  private static final Duration RETRY_DELAY = Duration.ofMillis(10);

  private static final Duration COMMIT_INDEX_FLUSH_INTERVAL = Duration.ofSeconds(1);
  private static final Duration ADDRESS_REFRESH_INTERVAL = Duration.ofMillis(500);

  private static final Duration VERIFICATION_POLL_INTERVAL = Duration.ofMinutes(10);

  static {
    ExitUtils.disableSystemExit(); // otherwise Ratis exits if its port is in use
  }

  private final EventLoop loop;
  private final ConsensusProvider.Settings settings;
  private final RaftPeerId self;
  private final RaftGroupId group;
  private final ClientId client = ClientId.randomId();
  private final AtomicLong callIds = new AtomicLong();
  private final ExecutorService handoffExecutor;
  private final ExecutorService appendExecutor;
  private final ApplyThread applier;
  private final CheckpointVerifier verifier;
  private final RaftVoteFile voteFile;
  private final FollowerCatchUpTracker catchUp;
  private final RatisStateMachineAdapter machine;
  private final RaftLogSizeLimiter limiter;
  private final RaftServer server;
  private final RaftServer.Division division;
  private final RaftPeerRouter router;
  private final CommitIndexFile commitIndex;
  private final LeaderLogStallDetector stallDetector;
  private final LeaderLogStallDetector applyStallDetector;
  private final Map<String, Long> appliedIndexes = new HashMap<>();

  /// The last entry that the apply thread has begun.
  private volatile long applyingIndex = RaftLog.INVALID_LOG_INDEX;

  /// The entry that the disk held up at the last handover.
  private long stalledIndex = RaftLog.INVALID_LOG_INDEX;

  private volatile boolean running;

  private final Map<Long, CompletableFuture<Object>> proposals = new HashMap<>();
  private final List<CompletableFuture<Ack>> unconfirmed = new ArrayList<>();
  private final ArrayDeque<Proposal> deferred = new ArrayDeque<>();
  private boolean retrying;
  private boolean reclaiming;
  private boolean confirming;
  private long bytesSinceSnapshot;

  @SuppressWarnings("ArrayRecordComponent") // it is never compared
  private record Proposal(byte[] command, CompletableFuture<Object> result) {}

  private RatisReplicatedLog(
      EventLoop loop,
      NodeCredentials credentials,
      ConsensusProvider.Settings settings,
      StateMachine state)
      throws IOException {
    this.loop = loop;
    this.settings = settings;
    self = RaftPeerId.valueOf(credentials.peer().id());
    group = RaftGroupId.valueOf(UUID.fromString(credentials.clusterUuid()));
    var groupDirectory = settings.directory().resolve(credentials.clusterUuid());
    voteFile = new RaftVoteFile(groupDirectory);
    voteFile.verify();
    var configurationFile = new RaftConfigurationFile(groupDirectory);
    configurationFile.repair();
    commitIndex = new CommitIndexFile(groupDirectory);
    var stallTimeout = settings.electionTimeout().multipliedBy(STALL_TIMEOUTS);
    stallDetector = new LeaderLogStallDetector(stallTimeout);
    applyStallDetector = new LeaderLogStallDetector(stallTimeout);
    handoffExecutor = singleThread(self + "-raft");
    appendExecutor = singleThread(self + "-append");
    applier = new ApplyThread(self + "-apply", loop, settings.onFailure());
    var staging = new SnapshotStagingDirectory(groupDirectory);
    staging.recover();
    catchUp =
        new FollowerCatchUpTracker(
            RatisSettings.retainedEntries(settings.maxLogBytes()), System::nanoTime);
    machine =
        new RatisStateMachineAdapter(
            applier, state, staging, configurationFile, new RaftEventHandler());
    verifier =
        new CheckpointVerifier(
            groupDirectory, machine::latestCheckpoint, state, InstantSource.system());
    limiter =
        new RaftLogSizeLimiter(
            settings.maxLogBytes(),
            this::division,
            catchUp,
            () -> runOnLoop(this::reclaimLogSpace));
    server =
        RaftServer.newBuilder()
            .setServerId(self)
            .setGroup(
                RaftGroup.valueOf(
                    group,
                    RaftMembership.toPeers(RaftMembership.readInitial(settings.directory()))))
            .setStateMachine(machine)
            .setProperties(RatisSettings.properties(settings))
            .setParameters(
                RatisSettings.parameters(
                    credentials,
                    this::division,
                    limiter,
                    catchUp,
                    this::verifyBeforeSending,
                    this::addressOf,
                    staging))
            .setOption(RaftStorage.StartupOption.RECOVER)
            .build();
    division = server.getDivision(group);
    router = new RaftPeerRouter(division, settings.directory(), credentials.clusterUuid());
  }

  /// See [ConsensusProvider#open].
  static RatisReplicatedLog open(
      EventLoop loop,
      NodeCredentials credentials,
      ConsensusProvider.Settings settings,
      StateMachine state)
      throws IOException {
    var manifest = new RaftDirectoryManifest(settings.directory());
    manifest.verify();
    Files.createDirectories(settings.directory());
    manifest.recordRunning(credentials.clusterUuid());
    var log = new RatisReplicatedLog(loop, credentials, settings, state);
    try {
      log.server.start();
      log.voteFile.reserve();
      log.restoreCommitIndex();
      manifest.recordRunning(
          credentials.clusterUuid()); // on the first start, the files exist only now
    } catch (IOException | RuntimeException e) {
      log.close();
      throw startupError(settings, e);
    }
    log.running = true;
    log.runOnLoop(log::flushCommitIndex);
    log.runOnLoop(log::refreshAddresses);
    // Damage is most likely after a power failure, or after work on a stopped machine.
    var _ = log.verifyInBackground(log.verifier::verifyLatest);
    log.runOnLoop(log::scheduleVerification);
    log.runOnLoop(log::checkForStall);
    return log;
  }

  @Override
  public CompletableFuture<Object> propose(byte[] command) {
    if (command.length > MAX_COMMAND_BYTES) {
      throw new IllegalArgumentException(
          "command of %d bytes exceeds the limit of %d bytes"
              .formatted(command.length, MAX_COMMAND_BYTES));
    }
    var proposal = new Proposal(command, new CompletableFuture<>());
    deferred.add(proposal);
    if (!retrying) {
      submitDeferred();
    }
    return proposal.result();
  }

  /// Commits an empty entry; callers that arrive while one is in flight share the next. Ratis's
  /// linearizable reads are not sufficient: they skip the heartbeat round if one has already
  /// succeeded at the same commit index, so an idle, partitioned leader would keep confirming.
  @Override
  public CompletableFuture<Ack> confirmLeadership() {
    var result = new CompletableFuture<Ack>();
    unconfirmed.add(result);
    confirmWaiting();
    return result;
  }

  @Override
  public <T> CompletableFuture<T> betweenEntries(StateTask<T> task) {
    return applier.submit(task).whenCompleteAsync((_, _) -> {}, this::runOnLoop);
  }

  @Override
  public long leaderTerm() {
    // Order matters: the term can only have increased since the role was read.
    boolean isLeader = running && division.getInfo().isLeaderReady();
    long term = division.getInfo().getCurrentTerm();
    return isLeader && machine.getLastAppliedTermIndex().getTerm() == term ? term : 0;
  }

  @Override
  public RaftStatus status() {
    var info = division.getInfo();
    var leader = info.getLeaderId();
    return new RaftStatus(
        self.toString(),
        leader == null ? null : leader.toString(),
        info.getCurrentTerm(),
        Math.max(0, machine.getLastAppliedTermIndex().getIndex()),
        members(),
        unresponsiveMembers());
  }

  @Override
  public RaftVoters voters() {
    return router.voters();
  }

  @Override
  public CompletableFuture<Ack> reconfigure(List<RaftMember> members) {
    var known = members();
    return loop.runBlocking(() -> {
      for (var member : members) {
        if (!known.contains(member)) {
          RaftMembership.validate(member);
        }
      }
      router.refresh();
      router.connect(members);
      var request =
          new SetConfigurationRequest(
              client, self, group, callIds.incrementAndGet(), RaftMembership.toPeers(members));
      try {
        var reply = server.setConfiguration(request);
        if (reply.isSuccess()) {
          return Ack.OK;
        }
        throw reply.getException();
      } catch (ReconfigurationInProgressException _) {
        throw new ClusterException(
            Code.BUSY,
            "another master membership change is in progress; try again when it has finished");
      } catch (ReconfigurationTimeoutException _) {
        throw new ClusterException(
            Code.REFUSED,
            "the new master has not caught up with the leader; check that it is running"
                + " and that its Raft port is reachable");
      } catch (IOException e) {
        throw notLeader(e);
      }
    });
  }

  @Override
  public Path snapshots() {
    return machine.snapshotDirectory();
  }

  @Override
  public void recordAppliedIndex(String node, long index) {
    appliedIndexes.put(node, index);
  }

  @Override
  public boolean isDiskStalled() {
    return machine.getLastAppliedTermIndex().getIndex() < stalledIndex;
  }

  @Override
  public void close() throws IOException {
    boolean wasRunning = running;
    running = false;
    applier.limitLoopWait(SHUTDOWN_LOOP_TIMEOUT);
    try (commitIndex;
        var _ = (Closeable) this::repairVoteFile;
        server) {
      if (wasRunning) {
        CacheEvictionStopper.stop(division.getRaftLog());
      }
      transferLeadership();
    } finally {
      appendExecutor.shutdown();
      handoffExecutor.shutdown();
      applier.close();
    }
    if (wasRunning) {
      new RaftDirectoryManifest(settings.directory()).recordShutdown();
    }
  }

  private void repairVoteFile() throws IOException {
    long term = division.getInfo().getCurrentTerm();
    if (term > 0) { // otherwise Ratis may not have opened its storage
      voteFile.repair(division.getRaftStorage().getMetadataFile().getMetadata(), term);
    }
  }

  /// Returns an executor that runs its tasks in order, and discards them after its shutdown.
  private static ExecutorService singleThread(String name) {
    return new ThreadPoolExecutor(
        1,
        1,
        0,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(),
        Thread.ofPlatform().daemon().name(name).factory(),
        new ThreadPoolExecutor.DiscardPolicy());
  }

  /// The loop may run a task on the submitting thread, but Ratis threads hold locks and get
  /// interrupted. They therefore submit through a dedicated thread, which preserves the order.
  private void runOnLoop(Runnable task) {
    handoffExecutor.execute(() -> loop.execute(task));
  }

  /// Lets the replay begin without a leader.
  private void restoreCommitIndex() {
    var log = division.getRaftLog();
    commitIndex
        .last()
        .filter(log::contains)
        .ifPresent(last -> log.updateCommitIndex(last.getIndex(), last.getTerm(), false));
  }

  private void flushCommitIndex() {
    if (running) {
      loop.onComplete(
          loop.runBlocking(() -> {
            commitIndex.flush();
            return Ack.OK;
          }),
          _ -> loop.schedule(COMMIT_INDEX_FLUSH_INTERVAL, this::flushCommitIndex),
          failure -> {
            LOG.log(Level.WARNING, "cannot flush the commit index: {0}", failure.getMessage());
            loop.schedule(COMMIT_INDEX_FLUSH_INTERVAL, this::flushCommitIndex);
          });
    }
  }

  private void refreshAddresses() {
    if (running) {
      loop.onComplete(
          loop.runBlocking(() -> {
            router.refresh();
            return Ack.OK;
          }),
          _ -> loop.schedule(ADDRESS_REFRESH_INTERVAL, this::refreshAddresses),
          failure -> {
            LOG.log(
                Level.WARNING,
                "cannot update the addresses of the masters: {0}",
                failure.getMessage());
            loop.schedule(ADDRESS_REFRESH_INTERVAL.multipliedBy(20), this::refreshAddresses);
          });
    }
  }

  private void checkForStall() {
    if (!running) {
      return;
    }
    var matchIndexes =
        Objects.requireNonNullElse(division.getInfo().getFollowerMatchIndices(), new long[0]);
    Runnable checkAgain = () -> loop.schedule(settings.electionTimeout(), this::checkForStall);
    long flushIndex = division.getRaftLog().getFlushIndex();
    boolean isLogStalled = stallDetector.isStalled(flushIndex, matchIndexes, loop.nanos());
    if (!isLogStalled && !isApplyStalled()) {
      boolean hasProposals = !proposals.isEmpty() || !deferred.isEmpty();
      if (stallDetector.needsProbe(flushIndex, hasProposals, loop.nanos())) {
        appendProbe();
      }
      checkAgain.run();
      return;
    }
    stalledIndex = isLogStalled ? flushIndex + 1 : applyingIndex;
    LOG.log(
        Level.WARNING,
        "reads or writes in {0} have stalled; transferring leadership; check that disk",
        settings.directory());
    loop.onComplete(
        loop.runBlocking(() -> {
          transferLeadership();
          stepDownIfReplaceable();
          return Ack.OK;
        }),
        _ -> checkAgain.run(),
        loop::fatal);
  }

  /// The database may hang while the log is still writable. Only the time within one entry counts,
  /// because a checkpoint between entries may take long on a healthy disk.
  private boolean isApplyStalled() {
    long applied = machine.getLastAppliedTermIndex().getIndex();
    var others = new long[0];
    if (applyingIndex > applied && division.getInfo().isLeader()) {
      appliedIndexes.keySet().removeAll(unresponsiveMembers());
      others =
          members().stream()
              .map(RaftMember::node)
              .filter(node -> !node.equals(self.toString()))
              .mapToLong(node -> appliedIndexes.getOrDefault(node, RaftLog.INVALID_LOG_INDEX))
              .toArray();
    }
    return applyStallDetector.isStalled(applied, others, loop.nanos());
  }

  /// Bypasses the limiter, which may be waiting for the same disk. Only the entry's flush matters,
  /// so nobody awaits its result.
  private void appendProbe() {
    long term = division.getInfo().getCurrentTerm();
    appendExecutor.execute(() -> {
      var _ = append(term, callIds.incrementAndGet(), NO_COMMAND);
    });
  }

  /// Ratis refuses a transfer while a configuration is uncommitted, as during a membership change
  /// and after an election. If the others cannot elect a leader, this one keeps renewing leases.
  private void stepDownIfReplaceable() {
    var unavailable = new ArrayList<>(unresponsiveMembers());
    unavailable.add(self.toString());
    if (division.getInfo().isLeader()
        && voters().isQuorum(member -> !unavailable.contains(member.node()))) {
      transferLeadershipTo(null);
    }
  }

  private CompletableFuture<Long> verifyBeforeSending() {
    LOG.log(
        Level.INFO,
        "verifying and sending a checkpoint to another master; the Raft log grows until it has caught up");
    return verifyInBackground(verifier::verifyLatest);
  }

  private void scheduleVerification() {
    loop.schedule(
        VERIFICATION_POLL_INTERVAL,
        () ->
            loop.onComplete(
                verifyInBackground(() ->
                    running && verifier.isDue()
                        ? verifier.verifyLatest()
                        : RaftLog.INVALID_LOG_INDEX),
                _ -> scheduleVerification(),
                _ -> scheduleVerification()));
  }

  /// Logs a failure. May be called on any thread, and completes on the loop.
  private CompletableFuture<Long> verifyInBackground(Callable<Long> verification) {
    var result = new CompletableFuture<Long>();
    runOnLoop(() ->
        loop.onComplete(
            loop.runBlocking(verification),
            result::complete,
            failure -> {
              LOG.log(
                  Level.WARNING,
                  "cannot verify the checkpoint, and will try again: {0}",
                  failure.getMessage());
              result.completeExceptionally(failure);
            }));
    return result;
  }

  private RaftServer.Division division() {
    return division;
  }

  private String addressOf(RaftPeer peer) {
    return router.addressOf(peer);
  }

  private void submitDeferred() {
    retrying = false;
    while (!deferred.isEmpty() && !retrying) {
      if (!running || !division.getInfo().isLeader()) {
        var refused = deferred.remove();
        runOnLoop(() -> refused.result().completeExceptionally(notLeader(null)));
      } else if (limiter.admitWithoutBlocking(deferred.element().command())) {
        submit(deferred.remove());
      } else {
        retrying = true;
        measureLogAndSubmit(deferred.element().command());
      }
    }
  }

  private void measureLogAndSubmit(byte[] command) {
    loop.onComplete(
        loop.runBlocking(() -> admit(command)),
        isAdmitted -> {
          if (isAdmitted) {
            submit(deferred.remove());
            submitDeferred();
          } else {
            loop.schedule(RETRY_DELAY, this::submitDeferred);
          }
        },
        loop::fatal);
  }

  private boolean admit(byte[] command) {
    try {
      return limiter.admit(command);
    } catch (IllegalArgumentException | IllegalStateException e) {
      if (running) {
        throw e;
      }
      return false; // Ratis has closed its log meanwhile
    }
  }

  /// The proposal succeeds when its entry is applied. Ratis reports success only after that, so the
  /// loop needs only its failures.
  private void submit(Proposal proposal) {
    long callId = callIds.incrementAndGet();
    long term = division.getInfo().getCurrentTerm();
    proposals.put(callId, proposal.result());
    var _ =
        CompletableFuture.completedFuture(proposal.command())
            .thenComposeAsync(command -> append(term, callId, command), appendExecutor)
            .whenComplete((reply, thrown) -> {
              limiter.release(proposal.command());
              if (thrown != null || !reply.isSuccess()) {
                runOnLoop(() -> fail(callId, thrown == null ? reply.getException() : thrown));
              }
            });
  }

  private void fail(long callId, @Nullable Throwable cause) {
    var proposal = proposals.remove(callId);
    if (proposal != null) {
      proposal.completeExceptionally(notLeader(cause));
    }
  }

  /// Blocks until Ratis has queued the entry for its disk, so the loop must not call it. A command
  /// that has waited beyond the end of its term is rejected.
  private CompletableFuture<RaftClientReply> append(long term, long callId, byte[] command) {
    if (division.getInfo().getCurrentTerm() != term) {
      return CompletableFuture.failedFuture(new IOException("term " + term + " has ended"));
    }
    try {
      return server.submitClientRequestAsync(
          RaftClientRequest.newBuilder()
              .setClientId(client)
              .setServerId(self)
              .setGroupId(group)
              .setCallId(callId)
              .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(command)))
              .setType(RaftClientRequest.writeRequestType())
              .build());
    } catch (IOException | RejectedExecutionException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private void confirmWaiting() {
    if (confirming || unconfirmed.isEmpty()) {
      return;
    }
    confirming = true;
    var batch = List.copyOf(unconfirmed);
    unconfirmed.clear();
    loop.onComplete(
        propose(NO_COMMAND),
        _ -> finishConfirmation(batch, waiter -> waiter.complete(Ack.OK)),
        failure -> finishConfirmation(batch, waiter -> waiter.completeExceptionally(failure)));
  }

  private void finishConfirmation(
      List<CompletableFuture<Ack>> batch, Consumer<CompletableFuture<Ack>> completion) {
    confirming = false;
    batch.forEach(completion);
    confirmWaiting();
  }

  private List<RaftMember> members() {
    return router.voters().current();
  }

  private List<String> unresponsiveMembers() {
    if (!division.getInfo().isLeader()) {
      return List.of();
    }
    long limitMillis = UNRESPONSIVE_TIMEOUTS * settings.electionTimeout().toMillis();
    return division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
        .filter(follower -> follower.getLastRpcElapsedTimeMs() > limitMillis)
        .map(follower -> follower.getId().getId().toStringUtf8())
        .sorted()
        .toList();
  }

  private ClusterException notLeader(@Nullable Throwable cause) {
    LOG.log(Level.DEBUG, "Ratis rejected a request", cause);
    var leader = division.getInfo().getLeaderId();
    var peer =
        leader == null || leader.equals(self) ? null : division.getRaftConf().getPeer(leader);
    return peer == null
        ? new ClusterException(
            Code.NOT_LEADER,
            ("%s is not the leader and cannot find one; check that a majority of the"
                    + " masters is running")
                .formatted(self))
        : new ClusterException(
            Code.NOT_LEADER,
            "%s is not the leader; the leader is %s".formatted(self, leader),
            router.members(List.of(peer)).getFirst().address());
  }

  /// Saves the followers an election timeout. If the transfer fails, they hold a normal election.
  private void transferLeadership() {
    if (!division.getInfo().isLeader()) {
      return;
    }
    var successor =
        division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
            .filter(each -> each.getLastRpcElapsedTimeMs() < settings.electionTimeout().toMillis())
            .min(Comparator.comparingLong(each -> each.getLastRpcElapsedTimeMs()))
            .map(follower -> RaftPeerId.valueOf(follower.getId().getId()));
    successor.ifPresent(this::transferLeadershipTo);
  }

  /// @param successor null to step down and let the others hold an election
  private void transferLeadershipTo(@Nullable RaftPeerId successor) {
    try {
      var reply =
          server.transferLeadership(
              new TransferLeadershipRequest(
                  client,
                  self,
                  group,
                  callIds.incrementAndGet(),
                  successor,
                  2 * settings.firstElectionTimeout().toMillis()));
      if (!reply.isSuccess()) {
        throw reply.getException();
      }
      LOG.log(
          Level.INFO,
          successor == null ? "stepped down" : "transferred leadership to " + successor);
    } catch (IOException e) {
      LOG.log(Level.INFO, "cannot transfer leadership: {0}", e.getMessage());
    }
  }

  @Override
  public CompletableFuture<Long> compact() {
    if (catchUp.isAnyCatchingUp()) {
      return ClusterException.failure(
          Code.BUSY,
          "another master is copying the latest snapshot; try again when it has caught up");
    }
    bytesSinceSnapshot = 0;
    var request =
        SnapshotManagementRequest.newCreate(
            client, self, group, callIds.incrementAndGet(), SNAPSHOT_TIMEOUT.toMillis());
    return loop.runBlocking(() -> {
      var reply = server.snapshotManagement(request);
      if (!reply.isSuccess()) {
        throw new ClusterException(
            ClusterException.Code.BUSY,
            "cannot take a snapshot of the Raft state (%s); try again later"
                .formatted(reply.getException()));
      }
      if (reply.getLogIndex() < 0) {
        throw new ClusterException(
            ClusterException.Code.FAILED,
            "cannot write the snapshot; see the master's log for details");
      }
      return reply.getLogIndex();
    });
  }

  private void snapshotIfDue() {
    if (running
        && !catchUp.isAnyCatchingUp()
        && !JoiningMemberInterceptor.isJoining(division)
        && bytesSinceSnapshot >= settings.maxLogBytes() / 4) {
      loop.onComplete(
          compact(),
          _ -> {},
          failure ->
              LOG.log(Level.WARNING, "cannot compact the Raft log: {0}", failure.getMessage()));
    }
  }

  /// Ratis purges the log only after a new snapshot, but the previous one may already cover enough.
  private void reclaimLogSpace() {
    if (running && !reclaiming) {
      reclaiming = true;
      loop.onComplete(
          compact().thenCompose(index -> loop.runBlocking(() -> purge(index))),
          _ -> reclaiming = false,
          failure -> {
            reclaiming = false;
            LOG.log(
                Level.WARNING,
                "the Raft log is full and is waiting for a snapshot: {0}",
                failure.getMessage());
          });
    }
  }

  /// @param snapshotIndex 0 if there is no snapshot yet
  private Ack purge(long snapshotIndex) {
    if (running && snapshotIndex > 0) {
      var _ = division.getRaftLog().purge(snapshotIndex); // Ratis logs a failure
    }
    return Ack.OK;
  }

  private static IOException startupError(ConsensusProvider.Settings settings, Exception failure) {
    Throwable cause = failure;
    while (!(cause instanceof StorageException) && cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (cause instanceof ChecksumException) {
      return new StorageException.Damaged(
          "the log in %s is damaged: %s".formatted(settings.directory(), cause.getMessage()));
    }
    return cause instanceof StorageException known
        ? known
        : new IOException(
            "cannot start Raft in %s on port %d: %s"
                .formatted(settings.directory(), settings.listen().getPort(), cause.getMessage()),
            failure);
  }

  private final class RaftEventHandler implements RatisStateMachineAdapter.RaftEventListener {
    @Override
    public void onCommitted(TermIndex entry) {
      applyingIndex = entry.getIndex();
      try {
        commitIndex.advance(entry);
      } catch (IOException e) {
        throw new UncheckedIOException(e); // after a checked one, Ratis would skip the entry
      }
    }

    @Override
    public void onApplied(ClientId proposer, long callId, Object result, int sizeBytes) {
      var proposal = proposer.equals(client) ? proposals.remove(callId) : null;
      if (proposal != null) {
        proposal.complete(result);
      }
      bytesSinceSnapshot += sizeBytes;
      snapshotIfDue();
    }

    /// A leader that has applied all earlier terms knows every acknowledged change.
    @Override
    public void onEmptyEntryCommitted(ClientId proposer, long callId) {
      if (proposer.equals(client)) {
        runOnLoop(() -> {
          var proposal = leaderTerm() > 0 ? proposals.remove(callId) : null;
          if (proposal != null) {
            proposal.complete(Ack.OK);
          }
        });
      }
    }

    /// Verifies in the background, because the leader may already count on this master.
    @Override
    public void onSnapshotInstalled() {
      LOG.log(Level.INFO, "installed the snapshot from the leader");
      var _ = verifyInBackground(verifier::verifyLatest);
    }

    @Override
    public boolean isFollowerCatchingUp() {
      return catchUp.isAnyCatchingUp();
    }

    /// Operators also search the log for the Chinese phrase.
    @Override
    public void onLeaderChanged(String leader) {
      if (!leader.equals(self.toString())) {
        LOG.log(Level.INFO, "heartbeat from the leader {0} (收到心跳)", leader);
      }
    }

    @Override
    public void onSnapshotFinished(@Nullable IOException failure) {
      limiter.setSnapshotsFailing(failure != null);
      if (failure != null) {
        LOG.log(
            Level.ERROR,
            "cannot write a snapshot, so the Raft log will keep growing: {0}",
            failure.toString());
      }
    }

    @Override
    public void onLogFailed(Throwable cause) {
      if (running) {
        settings
            .onFailure()
            .accept(new IOException("cannot write the Raft log: " + cause.getMessage(), cause));
      }
    }

    /// Ratis shuts down when it learns, as a candidate or leader, that it is no longer a member.
    @Override
    public void onStopped() {
      if (!running) {
        return;
      }
      running = false;
      if (division.getInfo().isCandidate() || division.getRaftConf().getPeer(self) == null) {
        LOG.log(Level.WARNING, "{0} was removed from the masters; it can be stopped", self);
      } else {
        settings.onFailure().accept(new IllegalStateException("the Raft server has shut down"));
      }
    }
  }
}
