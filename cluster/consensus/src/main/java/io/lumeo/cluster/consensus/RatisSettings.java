package io.lumeo.cluster.consensus;

import io.lumeo.cluster.consensus.workaround.AppendBackpressureInterceptor;
import io.lumeo.cluster.consensus.workaround.JoiningMemberInterceptor;
import io.lumeo.cluster.consensus.workaround.NettyProviderInitializer;
import io.lumeo.cluster.consensus.workaround.RaftRecipientInterceptor;
import io.lumeo.cluster.consensus.workaround.RaftSnapshotSender;
import io.lumeo.cluster.consensus.workaround.SnapshotReceiveInterceptor;
import io.lumeo.cluster.consensus.workaround.SnapshotStagingDirectory;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys.Log;
import org.apache.ratis.server.RaftServerConfigKeys.Rpc;
import org.apache.ratis.server.RaftServerConfigKeys.Snapshot;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/// The Ratis configuration of a master, with the reasons for overriding the defaults.
final class RatisSettings {
  /// The maximum size of one append request to a follower.
  private static final int BATCH_BYTES = 4 * ReplicatedLog.MAX_COMMAND_BYTES;

  /// Bounds the restart time when entries are small.
  private static final int MAX_ENTRIES_BETWEEN_SNAPSHOTS = 20_000;

  /// Roughly the longest time that a returning follower waits for the leader.
  private static final long MAX_RETRY_DELAY_MILLIS = 250;

  static {
    NettyProviderInitializer.skipBouncyCastle();
  }

  private RatisSettings() {}

  static RaftProperties properties(ConsensusProvider.Settings settings) {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(settings.directory().toFile()));
    configureTransport(properties, settings.listen());
    configureElections(properties, settings.electionTimeout(), settings.firstElectionTimeout());
    configureLog(properties, settings.maxLogBytes());
    return properties;
  }

  /// Returns how many entries to retain after a snapshot; they fill at most a quarter of the log.
  static long retainedEntries(long maxLogBytes) {
    return maxLogBytes / 4 / ReplicatedLog.MAX_COMMAND_BYTES;
  }

  /// Configures mutual TLS that accepts only master certificates.
  static Parameters parameters(
      NodeCredentials credentials,
      Supplier<RaftServer.Division> division,
      RaftLogSizeLimiter limiter,
      FollowerCatchUpTracker catchUp,
      CheckpointLogAppender.Verifier verifier,
      Function<RaftPeer, String> addresses,
      SnapshotStagingDirectory staging) {
    var parameters = new Parameters();
    parameters.put(CheckpointLogAppender.TRACKER_PARAMETER, catchUp, FollowerCatchUpTracker.class);
    parameters.put(
        CheckpointLogAppender.VERIFIER_PARAMETER, verifier, CheckpointLogAppender.Verifier.class);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (server, _) ->
            server
                .intercept(new AppendBackpressureInterceptor(limiter::admit))
                .intercept(new JoiningMemberInterceptor(division))
                .intercept(new SnapshotReceiveInterceptor(staging))
                .intercept(new RaftRecipientInterceptor(credentials.peer().id())));
    var tls =
        GrpcTlsConfig.newBuilder()
            .setKeyManager(credentials.keyManager())
            .setTrustManager(credentials.trustManager(PeerIdentity.Role.MASTER))
            .setMutualTls(true)
            .setSslProvider(SslProvider.JDK) // OpenSSL unpacks a native library on every start
            .setProtocols("TLSv1.3")
            .build();
    GrpcConfigKeys.TLS.setConf(parameters, tls);
    parameters.put(
        CheckpointLogAppender.SENDER_PARAMETER,
        new RaftSnapshotSender(
            peer -> connect(addresses.apply(peer), tls), FollowerCatchUpTracker.SILENCE_TIMEOUT),
        RaftSnapshotSender.class);
    return parameters;
  }

  /// Ignores HTTP proxies, as Ratis does. Retries would buffer the requests.
  private static ManagedChannel connect(String address, GrpcTlsConfig tls) {
    return NettyChannelBuilder.forTarget(address)
        .sslContext(GrpcUtil.buildSslContextForClient(tls))
        .proxyDetector(_ -> null)
        .disableRetry()
        .build();
  }

  private static void configureTransport(RaftProperties properties, InetSocketAddress listen) {
    RaftConfigKeys.Rpc.setType(properties, new CheckpointLogAppender.Transport());

    GrpcConfigKeys.Server.setHost(properties, listen.getAddress().getHostAddress());
    GrpcConfigKeys.Server.setPort(properties, listen.getPort());
    // Batches are too small to hold up a heartbeat, and a second channel costs a handshake.
    GrpcConfigKeys.Server.setHeartbeatChannel(properties, false);
    RaftServerConfigKeys.ThreadPool.setClientCached(properties, false);
    RaftServerConfigKeys.ThreadPool.setClientSize(properties, 1);
    // No request is ever sent twice.
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, time(Duration.ofSeconds(5)));
    RaftServerConfigKeys.setStagingTimeout(properties, time(Duration.ofSeconds(30)));
  }

  private static void configureElections(
      RaftProperties properties, Duration timeout, Duration first) {
    Rpc.setFirstElectionTimeoutMin(properties, time(first));
    Rpc.setFirstElectionTimeoutMax(properties, time(first.multipliedBy(2)));
    Rpc.setTimeoutMin(properties, time(timeout));
    Rpc.setTimeoutMax(properties, time(timeout.multipliedBy(2)));
    // After a rejection the leader backs off, by default for up to 5 s, and sends no heartbeats.
    long pauseMillis = Math.min(MAX_RETRY_DELAY_MILLIS, timeout.toMillis() / 4);
    Log.Appender.setRetryPolicy(
        properties, "10ms,5, " + pauseMillis + "ms," + Integer.MAX_VALUE / 2);
    // By default a leader that lost its majority stays out of elections for 10 s,
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, time(timeout.multipliedBy(4)));
    // and a process that was paused for a minute shuts its server down permanently.
    RaftServerConfigKeys.setCloseThreshold(properties, time(Duration.ofDays(3650)));
  }

  private static void configureLog(RaftProperties properties, long maxBytes) {
    long segmentBytes = Math.max(maxBytes / 8, BATCH_BYTES);
    Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(segmentBytes));
    Log.setPreallocatedSize(properties, SizeInBytes.valueOf(BATCH_BYTES));
    Log.setLogMetadataEnabled(properties, false); // see CommitIndexFile
    Log.setSegmentCacheNumMax(properties, 2);
    Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf(2 * segmentBytes));
    Log.setWriteBufferSize(properties, SizeInBytes.valueOf(2L * BATCH_BYTES));
    Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf(BATCH_BYTES));
    Log.Appender.setSnapshotChunkSizeMax(properties, SizeInBytes.valueOf(4L * BATCH_BYTES));

    // An offline follower must not make the log grow, but a slightly lagging one should not need a
    // snapshot.
    Log.setPurgeUptoSnapshotIndex(properties, true);
    Log.setPurgeGap(properties, 1);
    Log.setPurgePreservationLogNum(properties, retainedEntries(maxBytes));
    Snapshot.setAutoTriggerEnabled(properties, true);
    Snapshot.setAutoTriggerThreshold(properties, MAX_ENTRIES_BETWEEN_SNAPSHOTS);
    Snapshot.setCreationGap(properties, 1);
    Snapshot.setRetentionFileNum(properties, 2);
  }

  private static TimeDuration time(Duration duration) {
    return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
  }
}
