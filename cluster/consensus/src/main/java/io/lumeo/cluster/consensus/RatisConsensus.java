package io.lumeo.cluster.consensus;

import io.lumeo.cluster.network.Consensus;
import io.lumeo.cluster.network.Credentials;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.server.RaftServerConfigKeys.Log;

/// The [Consensus] provider based on [RatisLog].
public final class RatisConsensus implements Consensus {
  /// Called by the service loader.
  public RatisConsensus() {}

  @Override
  public void bootstrap(Path directory, List<ReplicatedLog.Member> members) throws IOException {
    Files.createDirectories(directory);
    new Seal(directory).clear();
    Members.writeInitial(directory, members);
  }

  @Override
  public List<ReplicatedLog.Member> readOffline(
      Path directory, String cluster, ReplicatedLog.StateMachine state) throws IOException {
    return new OfflineLogReader(directory, cluster, state).read();
  }

  @Override
  public Path setAside(Path directory) throws IOException {
    return new Seal(directory).setAside();
  }

  @Override
  public Log open(
      EventLoop loop, Credentials credentials, Settings settings, ReplicatedLog.StateMachine state)
      throws IOException {
    return RatisLog.open(loop, credentials, settings, state);
  }
}
