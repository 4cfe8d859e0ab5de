package io.lumeo.cluster.consensus;

import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.server.RaftServerConfigKeys.Log;

/// The [ConsensusProvider] provider based on [RatisReplicatedLog].
public final class RatisConsensus implements ConsensusProvider {
  /// Called by the service loader.
  public RatisConsensus() {}

  @Override
  public void bootstrap(Path directory, List<ReplicatedLog.RaftMember> members) throws IOException {
    Files.createDirectories(directory);
    new RaftDirectoryManifest(directory).clear();
    new MovedMembersFile(directory).clear();
    RaftMembership.writeInitial(directory, members);
  }

  @Override
  public OfflineLog readOffline(
      Path directory, String cluster, ReplicatedLog.StateMachine state, boolean includeUnconfirmed)
      throws IOException {
    long unconfirmed = new OfflineRaftLogReader(directory, cluster, state).read(includeUnconfirmed);
    return new OfflineLog(readMembers(directory, cluster), unconfirmed);
  }

  @Override
  public List<ReplicatedLog.RaftMember> readMembers(Path directory, String cluster)
      throws IOException {
    return MovedMembersFile.apply(
        new MovedMembersFile(directory).read(), RaftMembership.readLatest(directory, cluster));
  }

  @Override
  public void moveMembers(Path directory, List<ReplicatedLog.RaftMember> moved) throws IOException {
    for (var member : moved) {
      RaftMembership.validate(member);
    }
    new MovedMembersFile(directory).add(moved);
  }

  @Override
  public Path quarantine(Path directory) throws IOException {
    return new RaftDirectoryManifest(directory).quarantine();
  }

  @Override
  public List<String> listQuarantined(Path directory) throws IOException {
    return new RaftDirectoryManifest(directory).listQuarantined();
  }

  @Override
  public Log open(
      EventLoop loop,
      NodeCredentials credentials,
      Settings settings,
      ReplicatedLog.StateMachine state)
      throws IOException {
    return RatisReplicatedLog.open(loop, credentials, settings, state);
  }
}
