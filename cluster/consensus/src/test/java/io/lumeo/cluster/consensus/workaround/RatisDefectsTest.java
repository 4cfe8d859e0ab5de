package io.lumeo.cluster.consensus.workaround;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.testing.RepositoryPaths;
import io.lumeo.testing.Slow;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.StringReader;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.util.StreamObserverWithTimeout;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.util.BouncyCastleUtil;
import org.apache.ratis.util.AwaitToRun;
import org.apache.ratis.util.PeerProxyMap;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Shows on unmodified Ratis that each workaround is still needed. If a test fails after an
/// upgrade, delete it together with the classes that it names.
@Slow
class RatisDefectsTest {
  private static final RaftPeerId SELF = RaftPeerId.valueOf("self");
  private static final RaftGroupId GROUP = RaftGroupId.randomId();
  private static final TimeDuration NEVER = TimeDuration.ONE_DAY;

  @TempDir Path directory;

  /// Names the workarounds for the defect that a test shows.
  @Retention(RetentionPolicy.RUNTIME)
  @interface Justifies {
    Class<?>[] value();
  }

  @Test
  void everyWorkaroundHasATest() throws IOException {
    var sources =
        RepositoryPaths.root()
            .resolve(
                "cluster/consensus/src/main/java", getClass().getPackageName().replace('.', '/'));
    var justified =
        Stream.of(getClass().getDeclaredMethods())
            .flatMap(test -> Stream.ofNullable(test.getAnnotation(Justifies.class)))
            .flatMap(it -> Stream.of(it.value()))
            .map(type -> type.getSimpleName() + ".java")
            .toList();

    try (var files = Files.list(sources)) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .filteredOn(name -> !name.equals("package-info.java"))
          .hasSameElementsAs(justified);
    }
  }

  @Test
  @Justifies(PeerAddressReplacer.class)
  void peerKeepsItsFirstAddress() throws IOException {
    try (var proxies = new PeerProxyMap<>("test", peer -> new StringReader(peer.getAddress()))) {
      for (var address : List.of("old:1", "new:1")) {
        proxies.addRaftPeers(RaftPeer.newBuilder().setId(SELF).setAddress(address).build());
        proxies.resetProxy(SELF);
      }

      assertThat(proxies.getProxy(SELF).readAllAsString()).isEqualTo("old:1");
      assertThat(PeerProxyMap.class.getMethods())
          .noneMatch(method -> method.getName().matches("(remove|replace|update|put|set).*"));
    }
  }

  /// Before deleting the sender, also check the race that its comment describes.
  @Test
  @Justifies(RaftSnapshotSender.class)
  void chunkStaysOnTheHeapAfterItsReply() throws Exception {
    try (var server = new PlainServer()) {
      var chunk = server.sendFirstChunk();

      System.gc();

      assertThat(chunk.get()).isNotNull();
    }
  }

  /// Before deleting these, also check that Ratis syncs the files that it receives.
  @Test
  @Justifies({SnapshotReceiveInterceptor.class, SnapshotStagingDirectory.class})
  void abandonedTransferSurvivesARestart() throws Exception {
    try (var server = new PlainServer()) {
      var _ = server.sendFirstChunk();
    }

    try (var _ = new PlainServer()) {
      assertThat(directory).isDirectoryRecursivelyContaining("glob:**/tmp/*/table");
    }
  }

  @Test
  @Justifies(RaftRecipientInterceptor.class)
  void requestForAnotherMemberIsAccepted() throws Exception {
    try (var server = new PlainServer()) {
      assertThat(server.heartbeat("another").getResult())
          .isEqualTo(AppendEntriesReplyProto.AppendResult.SUCCESS);
    }
  }

  @Test
  @Justifies(JoiningMemberInterceptor.class)
  void joiningEndsBeforeTheServerIsAMember() throws Exception {
    try (var server = new PlainServer()) {
      var division = server.raft.getDivision(GROUP);
      assertThat(JoiningMemberInterceptor.isJoining(division)).isTrue();

      var _ = server.heartbeat("self");

      assertThat(JoiningMemberInterceptor.isJoining(division)).isFalse();
      assertThat(division.getRaftConf().getPeer(SELF)).isNull();
    }
  }

  @Test
  @Justifies(AppendBackpressureInterceptor.class)
  void followerCannotReplyThatItIsBusy() {
    assertThat(AppendEntriesReplyProto.AppendResult.values())
        .extracting(Enum::name)
        .containsExactly("SUCCESS", "NOT_LEADER", "INCONSISTENCY", "UNRECOGNIZED");
  }

  @Test
  @Justifies(ObsoleteLogCleaner.class)
  void logThatEndsBeforeTheSnapshotRejectsTheNextEntry() throws IOException {
    try (var log = openLog(-1)) {
      log.appendEntry(entry(0)).join();
    }

    try (var log = openLog(10)) {
      assertThatThrownBy(() -> log.appendEntry(entry(11)).join()).hasMessageContaining("gap");
    }
  }

  @Test
  @Justifies(CacheEvictionStopper.class)
  void logJoinsItsEvictionThreadUnderItsWriteLock() throws Exception {
    var heldLock = new AtomicBoolean();
    try (var log = openLog(-1)) {
      CacheEvictionStopper.stop(log);
      var field = SegmentedRaftLog.class.getDeclaredField("cacheEviction");
      field.setAccessible(true);
      field.set(
          log,
          new AwaitToRun("probe", () -> {}) {
            @Override
            public void close() {
              heldLock.set(log.hasWriteLock());
            }
          });
    }

    assertThat(heldLock).isTrue();
  }

  @Test
  @Justifies({RaftVoteFile.class, RaftConfigurationFile.class})
  void failedWriteEmptiesTheVoteAndTheConfiguration() throws Exception {
    var process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                FailingWriter.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .start();
    try (var reader = process.inputReader()) {
      var output = reader.readAllAsString();
      assertThat(process.waitFor()).as(output).isZero();
    }

    assertThat(directory.resolve("current/raft-meta")).isEmptyFile();
    assertThat(directory.resolve("current/raft-meta.conf")).isEmptyFile();
  }

  @Test
  @Justifies(NettyProviderInitializer.class)
  void nettyLoadsBouncyCastleForTheTlsOfTheJdk() throws Exception {
    var requested = ConcurrentHashMap.<String>newKeySet();
    var netty = new URL[] {SslContext.class.getProtectionDomain().getCodeSource().getLocation()};
    try (var loader =
        new URLClassLoader(netty, ClassLoader.getPlatformClassLoader()) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            requested.add(name);
            return super.findClass(name);
          }
        }) {
      loader
          .loadClass(BouncyCastleUtil.class.getName())
          .getMethod("isBcJsseInUse", SSLEngine.class)
          .invoke(null, SSLContext.getDefault().createSSLEngine());
    }

    assertThat(requested).contains("org.bouncycastle.jce.provider.BouncyCastleProvider");
  }

  private SegmentedRaftLog openLog(long snapshotIndex) throws IOException {
    var log =
        SegmentedRaftLog.newBuilder()
            .setMemberId(RaftGroupMemberId.valueOf(SELF, GROUP))
            .setStorage(openStorage(directory))
            .setSnapshotIndexSupplier(() -> snapshotIndex)
            .setProperties(new RaftProperties())
            .build();
    log.open(snapshotIndex, _ -> {});
    return log;
  }

  private static RaftStorageImpl openStorage(Path directory) throws IOException {
    var storage =
        RaftStorage.newBuilder()
            .setDirectory(directory.toFile())
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setStorageFreeSpaceMin(SizeInBytes.ZERO)
            .build();
    storage.initialize();
    return (RaftStorageImpl) storage;
  }

  private static LogEntryProto entry(long index) {
    return LogEntryProto.newBuilder()
        .setTerm(1)
        .setIndex(index)
        .setConfigurationEntry(RaftConfigurationProto.getDefaultInstance())
        .build();
  }

  private static RaftRpcRequestProto.Builder requestTo(String recipient) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(ByteString.copyFromUtf8("leader"))
        .setReplyId(ByteString.copyFromUtf8(recipient))
        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(GROUP.toByteString()));
  }

  /// A process that can create files but not write to them, as on a full disk.
  static final class FailingWriter {
    private FailingWriter() {}

    static void main(String[] arguments) throws Exception {
      try (var storage = openStorage(Path.of(arguments[0]))) {
        storage.writeRaftConfiguration(entry(1));
        var limit =
            new ProcessBuilder("prlimit", "--fsize=0", "--pid=" + ProcessHandle.current().pid());
        assertThat(limit.start().waitFor()).isZero();
        storage.writeRaftConfiguration(entry(2));
        assertThatThrownBy(
                () -> storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(2, SELF)))
            .isInstanceOf(IOException.class);
      }
    }
  }

  /// A server that is not a member yet, and a connection to it.
  private final class PlainServer implements Closeable {
    private final RaftServer raft;
    private final ManagedChannel channel;

    PlainServer() throws IOException {
      var loopback = InetAddress.getLoopbackAddress();
      var properties = new RaftProperties();
      RaftServerConfigKeys.setStorageDir(properties, List.of(directory.toFile()));
      RaftServerConfigKeys.Rpc.setTimeoutMin(properties, NEVER);
      RaftServerConfigKeys.Rpc.setTimeoutMax(properties, NEVER.multiply(2));
      GrpcConfigKeys.Server.setHost(properties, loopback.getHostAddress());
      raft =
          RaftServer.newBuilder()
              .setServerId(SELF)
              .setGroup(RaftGroup.valueOf(GROUP))
              .setStateMachine(new BaseStateMachine())
              .setProperties(properties)
              .setOption(RaftStorage.StartupOption.RECOVER)
              .build();
      raft.start();
      int port = raft.getServerRpc().getInetSocketAddress().getPort();
      channel =
          NettyChannelBuilder.forAddress(new InetSocketAddress(loopback, port))
              .usePlaintext()
              .disableRetry()
              .build();
    }

    AppendEntriesReplyProto heartbeat(String recipient) {
      var reply = new FirstReply<AppendEntriesReplyProto>();
      RaftServerProtocolServiceGrpc.newStub(channel)
          .appendEntries(reply)
          .onNext(
              AppendEntriesRequestProto.newBuilder()
                  .setServerRequest(requestTo(recipient))
                  .setLeaderTerm(1)
                  .setLeaderCommit(-1)
                  .build());
      return reply.value.join();
    }

    /// Uses the stream of Ratis's own sender, and waits for the reply.
    WeakReference<?> sendFirstChunk() {
      var request =
          InstallSnapshotRequestProto.newBuilder()
              .setServerRequest(requestTo("self"))
              .setLeaderTerm(1);
      request
          .getSnapshotChunkBuilder()
          .setRequestId(UUID.randomUUID().toString())
          .setTermIndex(TermIndex.valueOf(1, 10).toProto())
          .addFileChunksBuilder()
          .setFilename("sm/table")
          .setData(ByteString.copyFromUtf8("rows"));
      var chunk = request.build();
      var reply = new FirstReply<InstallSnapshotReplyProto>();
      StreamObserverWithTimeout.<InstallSnapshotRequestProto>newInstance(
              "test",
              _ -> "chunk",
              () -> NEVER,
              1,
              counter ->
                  RaftServerProtocolServiceGrpc.newStub(channel)
                      .withInterceptors(counter)
                      .installSnapshot(reply))
          .onNext(chunk);
      assertThat(reply.value.join().getResult()).isEqualTo(InstallSnapshotResult.SUCCESS);
      return new WeakReference<>(chunk);
    }

    @Override
    public void close() throws IOException {
      channel.shutdownNow();
      raft.close();
    }
  }

  private static final class FirstReply<T> implements StreamObserver<T> {
    private final CompletableFuture<T> value = new CompletableFuture<>();

    @Override
    public void onNext(T reply) {
      value.complete(reply);
    }

    @Override
    public void onError(Throwable failure) {
      value.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      onError(new EOFException("no reply"));
    }
  }
}
