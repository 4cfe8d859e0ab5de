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

/// Provides [RatisLog] as a service.
public final class RatisConsensus implements Consensus {
  /// Made by the service loader.
  public RatisConsensus() {}

  @Override
  public void bootstrap(Path folder, List<ReplicatedLog.Member> members) throws IOException {
    Files.createDirectories(folder);
    new Seal(folder).clear();
    Members.writeInitial(folder, members);
  }

  @Override
  public List<ReplicatedLog.Member> readOffline(
      Path folder, String cluster, ReplicatedLog.StateMachine state) throws IOException {
    return new OfflineLogReader(folder, cluster, state).read();
  }

  @Override
  public Path setAside(Path folder) throws IOException {
    return new Seal(folder).setAside();
  }

  @Override
  public Log open(
      EventLoop loop, Credentials credentials, Settings settings, ReplicatedLog.StateMachine state)
      throws IOException {
    return RatisLog.open(loop, credentials, settings, state);
  }
}
