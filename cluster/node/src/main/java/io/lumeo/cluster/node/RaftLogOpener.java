package io.lumeo.cluster.node;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.node.rocksdb.RocksDbStateMachine;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.MasterClient;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.common.RetryWindow;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Opens a master's Raft log, recreating it if it is damaged or missing.
///
/// A member that has lost entries or a vote could help elect a leader that lacks committed entries.
/// Before it starts empty, a quorum of the other masters must therefore remove it from the group.
/// It then rejoins like a new master, after catching up.
record RaftLogOpener(
    NodeConfiguration configuration,
    ConsensusProvider.Settings settings,
    NodeCredentials credentials,
    EventLoop loop,
    RpcTransport network) {
  private static final System.Logger LOG = System.getLogger(RaftLogOpener.class.getName());
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration REMOVAL_TIMEOUT = Duration.ofMinutes(2);

  /// A log and its state machine.
  record OpenedLog(ConsensusProvider.Log log, RocksDbStateMachine stored) {
    MasterStateMachine state() {
      return stored.machine();
    }
  }

  /// Must not be called on the loop.
  ///
  /// @throws StorageException.Damaged if the log is damaged and no other master leads
  OpenedLog open(ConsensusProvider consensus) throws IOException {
    if (Files.notExists(settings.directory()) && !others().isEmpty()) {
      leaveGroup(); // a new master may have the name of one whose disk was lost
    }
    try {
      return openLog(consensus);
    } catch (StorageException.Damaged damage) {
      LOG.log(Level.ERROR, "the Raft state is damaged: {0}", damage.getMessage());
      if (others().isEmpty()) {
        throw recoveryFailed(damage, "'peers' lists no other master");
      }
      try {
        leaveGroup();
      } catch (ClusterException e) {
        throw recoveryFailed(damage, String.valueOf(e.getMessage()));
      }
      LOG.log(
          Level.WARNING,
          "{0} is rejoining the Raft group; delete {1} once this master is a member",
          configuration.id(),
          consensus.quarantine(settings.directory()));
      return openLog(consensus);
    }
  }

  private OpenedLog openLog(ConsensusProvider consensus) throws IOException {
    var state =
        RocksDbStateMachine.create(
            settings.directory(), credentials.clusterUuid(), settings.onFailure());
    try {
      return openLog(consensus, state);
    } catch (IOException e) {
      try (state) {
        throw e;
      }
    }
  }

  private OpenedLog openLog(ConsensusProvider consensus, RocksDbStateMachine state)
      throws IOException {
    var log = consensus.open(loop, credentials, settings, state);
    try {
      new MasterAddressUpdater(configuration)
          .checkOwnAddress(
              consensus, CompletableFuture.supplyAsync(() -> log.status().members(), loop).join());
    } catch (IOException e) {
      try (log) {
        throw e;
      }
    }
    linkMetadata(log.snapshots());
    return new OpenedLog(log, state);
  }

  /// Operators expect the state in `metadata`, next to `raft`; Ratis stores it deep inside `raft`.
  private void linkMetadata(Path snapshots) {
    var directory = configuration.dataDirectory().toAbsolutePath();
    var link = directory.resolve("metadata");
    try {
      if (Files.notExists(link)) {
        Files.deleteIfExists(link); // dangling link
        Files.createSymbolicLink(link, directory.relativize(snapshots.toAbsolutePath()));
      }
    } catch (IOException e) {
      LOG.log(
          Level.WARNING,
          "cannot link " + link + " to the snapshot directory; continuing without the link",
          e);
    }
  }

  private List<String> others() {
    return configuration.masters().stream()
        .filter(address -> !address.equals(configuration.endpoint()))
        .toList();
  }

  private void leaveGroup() throws IOException {
    LOG.log(
        Level.INFO,
        "{0} has no usable Raft state and is waiting for a leader to admit it; if most"
            + " masters have lost their state, see: {1}",
        configuration.id(),
        RemedyAction.EXPLAIN_MASTER_EXPORT.of().command());
    var masters = new MasterClient(loop, network, others());
    var removal = new ClusterAdminRequest.RemoveMaster(configuration.id());
    var retries = new RetryWindow(REMOVAL_TIMEOUT, Duration.ofMillis(500));
    while (true) {
      try {
        CompletableFuture.completedFuture(removal)
            .thenComposeAsync(
                request -> masters.call(request, REQUEST_TIMEOUT, REQUEST_TIMEOUT), loop)
            .join();
        return;
      } catch (CompletionException e) {
        if (!retries.awaitNextAttempt()) {
          throw ClusterException.of(e);
        }
      }
    }
  }

  private StorageException recoveryFailed(StorageException damage, String reason) {
    return new StorageException.Damaged(
        ("%s, and %s cannot recover its state from other masters: %s; restart it when the"
                + " other masters have a quorum")
            .formatted(damage.getMessage(), configuration.id(), reason),
        RemedyAction.EXPLAIN_MASTER_EXPORT
            .of()
            .withInstruction(
                "if most masters have lost their state, recover from a remaining master:"
                    + " {command}"));
  }
}
