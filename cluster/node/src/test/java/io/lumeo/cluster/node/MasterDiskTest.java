package io.lumeo.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.master.MasterSettings;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.master.server.Master;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandCodec;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.metadata.MetadataLimits;
import io.lumeo.cluster.metadata.kv.KeyValueStore;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.network.SerialEventLoop;
import io.lumeo.cluster.network.TlsRpcTransport;
import io.lumeo.cluster.node.rocksdb.RocksDbStateMachine;
import io.lumeo.cluster.node.rocksdb.RocksDbStore;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.VolumeLease;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.status.ClusterStatus;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.testing.TestTimeouts;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A master with real Raft and RocksDB, whose disk stalls or fills up. Its clock moves only when
/// the test says so.
class MasterDiskTest {
  /// Allows 3 MiB of metadata, or about 15,000 extents.
  private static final long HEAP_BYTES = 8 << 20;

  private static final PeerIdentity CLIENT = new PeerIdentity(PeerIdentity.Role.ADMIN, "admin");
  private static final MasterRequest.GatewayStatus GATEWAY =
      new MasterRequest.GatewayStatus("gateway", "", "host", 1, "");
  private static final ClusterFileRequest.ListFiles LIST =
      new ClusterFileRequest.ListFiles(
          FileListingQuery.of(FileListingQuery.Scope.CURRENT, "", ""), false);

  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private final AtomicLong nanos = new AtomicLong();
  private final SerialEventLoop loop =
      new SerialEventLoop("master", nanos::get, InstantSource.system(), failures::add);
  private final CompletableFuture<Ack> stalled = new CompletableFuture<>();
  private final CompletableFuture<Ack> resumed = new CompletableFuture<>();
  private volatile String stallingCall = "";
  private volatile boolean isNearlyFull;
  private RocksDbStore store;
  private TlsRpcTransport network;
  private ConsensusProvider.Log log;
  private Master master;
  private VolumeLease lease;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    var node =
        LocalCluster.create(
                new ClusterAdminDirectory(directory.resolve("c")),
                new LocalCluster.ClusterTopology(1, 0, 0, LocalCluster.randomLoopback()))
            .node("master-1");
    var role = (NodeConfiguration.MasterConfig) node.role();
    var credentials = NodeCredentials.load(node.certificates());
    store = new RocksDbStore(directory.resolve("store"), failures::add);
    var machine =
        new MasterStateMachine(
            new ClusterState(
                ExtentGeometry.STANDARD,
                MetadataLimits.STANDARD,
                withFaults(KeyValueStore.class, store)));
    lease = attachVolume(machine.state());
    network = new TlsRpcTransport(loop, credentials);
    // Ratis steps down after a pause of several election timeouts.
    var raft =
        new ConsensusProvider.Settings(
            node.raftDirectory(),
            new InetSocketAddress(node.address(), role.raftPort()),
            TestTimeouts.HANG,
            Duration.ofMillis(10),
            role.maxLogBytes(),
            failures::add);
    log =
        MasterBootstrap.consensus()
            .open(
                loop,
                credentials,
                raft,
                withFaults(
                    ReplicatedLog.StateMachine.class,
                    new RocksDbStateMachine(machine, store, credentials.clusterUuid())));
    master =
        new Master(
            loop,
            network,
            log,
            machine,
            new MasterSettings(
                credentials.clusterUuid(),
                ClusterTimeouts.STANDARD,
                () -> ProtocolVersion.CURRENT,
                ClusterMetadataCommandCodec::requiredVersion,
                HEAP_BYTES));
    await()
        .atMost(TestTimeouts.HANG)
        .ignoreExceptions()
        .untilAsserted(() -> put("bucket/first").join());
  }

  @AfterEach
  void stop() throws IOException {
    resumed.complete(Ack.OK);
    log.close();
    network.close();
    loop.close();
    store.close();
    assertThat(failures).isEmpty();
  }

  @Test
  void stalledWriteDelaysNoRenewal() {
    assertRenewsDuring("put", () -> put("bucket/second"));
  }

  @Test
  void stalledListingsDelayNoRenewal() {
    assertRenewsDuring(
        "scan",
        () ->
            CompletableFuture.allOf(
                Stream.generate(() -> call(LIST)).limit(20).toArray(CompletableFuture<?>[]::new)));
  }

  @Test
  void stalledSnapshotDelaysNoRenewal() {
    assertRenewsDuring("writeImage", () -> onLoop(log::compact));
  }

  @Test
  void nearlyFullDiskRefusesOnlyNewFilesUntilSpaceIsFreed() {
    isNearlyFull = true;
    await()
        .atMost(TestTimeouts.HANG)
        .untilAsserted(() ->
            assertThatThrownBy(this::putAfterNextScan)
                .hasMessageContaining("the metadata disk of master master-1 is nearly full"));
    assertThat(call(LIST)).succeedsWithin(TestTimeouts.HANG);
    assertThat(change(new ClusterFileChange.Delete("bucket/first", FilePrecondition.NONE)))
        .succeedsWithin(TestTimeouts.HANG);

    isNearlyFull = false;
    await().atMost(TestTimeouts.HANG).ignoreExceptions().untilAsserted(this::putAfterNextScan);
  }

  @Test
  void statusWarnsBeforeTheMemoryLimitRefusesChanges() {
    assertThat(problems()).doesNotContain(ProblemCode.MASTER_MEMORY_FULL);
    for (int count = 0; !problems().contains(ProblemCode.MASTER_MEMORY_FULL); count++) {
      var uuid = new UUID(2, count).toString();
      var create =
          new ClusterVolumeChange.Create(
              uuid,
              "large-" + count,
              1000 * ExtentGeometry.STANDARD.extentBytes(),
              ClusterVolumeChange.Options.thin(1),
              new TreeSet<>());
      assertThat(call(new ClusterAdminRequest.Submit(uuid, create)))
          .succeedsWithin(TestTimeouts.HANG);
    }
  }

  private List<ProblemCode> problems() {
    var status = (ClusterStatus) call(new ClusterAdminRequest.GetStatus(false)).join();
    return status.actionRequired().stream().map(Problem::code).toList();
  }

  private void putAfterNextScan() {
    nanos.addAndGet(ClusterTimeouts.STANDARD.scan().toNanos());
    put("bucket/second").join();
  }

  private void assertRenewsDuring(String call, Supplier<CompletableFuture<?>> work) {
    stallingCall = call;
    var pending = work.get();
    assertThat(stalled).succeedsWithin(TestTimeouts.HANG);

    var renewal = call(new MasterRequest.RenewLeases(GATEWAY, List.of(lease), List.of()));

    assertThat(renewal).succeedsWithin(TestTimeouts.HANG);
    assertThat(((MasterRequest.RenewLeasesReply) renewal.join()).leases()).hasSize(1);
    assertThat(pending).isNotDone();
    resumed.complete(Ack.OK);
    assertThat(pending).succeedsWithin(TestTimeouts.HANG);
  }

  private <T> T withFaults(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              stallIfSelected(method.getName());
              if (method.isDefault() && type == KeyValueStore.Snapshot.class) {
                return InvocationHandler.invokeDefault(proxy, method, arguments);
              }
              return switch (method.getName()) {
                case "isNearlyFull" -> isNearlyFull;
                case "snapshot" -> withFaults(KeyValueStore.Snapshot.class, store.snapshot());
                case "saveCheckpoint" ->
                    method.invoke(
                        target,
                        stallingImage((OutputStream) arguments[0]),
                        arguments[1],
                        arguments[2]);
                default -> method.invoke(target, arguments);
              };
            }));
  }

  /// Stalls after the header, while the heap is being serialized.
  private OutputStream stallingImage(OutputStream image) {
    return new FilterOutputStream(image) {
      private long writtenBytes;

      @Override
      public void write(int next) throws IOException {
        if (++writtenBytes > 100) {
          stallIfSelected("writeImage");
        }
        super.write(next);
      }
    };
  }

  private void stallIfSelected(String call) {
    if (call.equals(stallingCall)) {
      stalled.complete(Ack.OK);
      resumed.join();
    }
  }

  private static VolumeLease attachVolume(ClusterState state) {
    var uuid = new UUID(1, 1).toString();

    List.of(
            new ClusterMetadataCommand.ChangeVolumes(
                uuid,
                new ClusterVolumeChange.Create(
                    uuid, "v", 1 << 20, ClusterVolumeChange.Options.thin(1), new TreeSet<>()),
                Instant.EPOCH),
            new ClusterMetadataCommand.GrantLease(uuid, GATEWAY.node(), GATEWAY.address(), 1, 1))
        .forEach(command ->
            assertThat(state.apply(command))
                .isInstanceOf(ClusterMetadataCommandResult.Applied.class));
    return state.lease(uuid).orElseThrow().lease();
  }

  private CompletableFuture<?> put(String path) {
    return change(
        new ClusterFileChange.Put(
            path,
            new ClusterFileChange.UploadContent(0, 0, null, ""),
            new TreeMap<>(),
            FilePrecondition.NONE));
  }

  private CompletableFuture<?> change(ClusterFileChange change) {
    return call(new ClusterFileRequest.ApplyChange(0, change));
  }

  private CompletableFuture<?> call(ClusterRequest<?> request) {
    return onLoop(() -> master.handle(CLIENT, request));
  }

  /// Uses another thread, because the loop runs on its caller's.
  private CompletableFuture<?> onLoop(Supplier<CompletableFuture<?>> task) {
    return CompletableFuture.supplyAsync(
            task, work -> Thread.ofPlatform().daemon().start(() -> loop.execute(work)))
        .thenCompose(result -> result);
  }
}
