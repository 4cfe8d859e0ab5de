package io.lumeo.benchmarks.scale;

import io.lumeo.benchmarks.BenchmarkSubprocess;
import io.lumeo.benchmarks.DirectoryCleaner;
import io.lumeo.benchmarks.ProcessStats;
import io.lumeo.cluster.master.MasterStateMachine;
import io.lumeo.cluster.metadata.ClusterState;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.network.NodeRestClient;
import io.lumeo.cluster.network.SerialEventLoop;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.cluster.node.ClusterNode;
import io.lumeo.cluster.node.LocalCluster;
import io.lumeo.cluster.node.NodeConfiguration;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// The only master of a new cluster, in a JVM of its own with a master's options. It uses real TLS
/// and Raft, but no AOT cache.
final class MasterProcess implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(20);
  private static final Duration POLL = Duration.ofMillis(50);
  private static final Path JAVA_TOOLS = Path.of(System.getProperty("java.home"), "bin");

  private final Path jvmOptions;
  private final LocalCluster layout;
  private final NodeConfiguration node;
  private final ClusterAdminClient admin;
  private @Nullable BenchmarkSubprocess process;

  /// Creates the cluster in a new subdirectory of `scratch`, without starting it.
  MasterProcess(Path root, Path scratch) throws IOException {
    jvmOptions = root.resolve("app/server/src/main/lumeo/jvm");
    var directory = new ClusterAdminDirectory(Files.createTempDirectory(scratch, "cluster"));
    layout =
        LocalCluster.create(
            directory, new LocalCluster.ClusterTopology(1, 0, 0, LocalCluster.randomLoopback()));
    node = layout.nodes().getFirst();
    admin = ClusterAdminClient.open(directory.credentials());
  }

  /// Runs the master of the cluster directory in the first argument, until the process is killed.
  static void main(String[] arguments) throws IOException {
    var layout = LocalCluster.open(new ClusterAdminDirectory(Path.of(arguments[0])));
    var failure = new CompletableFuture<Throwable>();
    try (var _ = ClusterNode.start(layout.nodes().getFirst(), failure::complete)) {
      throw new IOException("the master has failed", failure.join());
    }
  }

  NodeConfiguration node() {
    return node;
  }

  ClusterAdminClient admin() {
    return admin;
  }

  /// Stores a state as the master's Raft snapshot. Call before [#start].
  void seed(ClusterState state) throws IOException {
    seed(node, new MasterStateMachine(state));
  }

  static void seed(NodeConfiguration node, ReplicatedLog.StateMachine state) throws IOException {
    var role = (NodeConfiguration.MasterConfig) node.role();
    var settings =
        new ConsensusProvider.Settings(
            node.dataDirectory().resolve("raft"),
            new InetSocketAddress(node.address(), role.raftPort()),
            role.electionTimeout(),
            role.firstElectionTimeout(),
            role.maxLogBytes(),
            MasterProcess::abort);
    var consensus = ServiceLoader.load(ConsensusProvider.class).findFirst().orElseThrow();
    var credentials = NodeCredentials.load(node.certificates());
    try (var loop = new SerialEventLoop("seed", MasterProcess::abort);
        var log = consensus.open(loop, credentials, settings, state)) {
      while (!CompletableFuture.supplyAsync(() -> log.leaderTerm() > 0, loop).join()) {
        LockSupport.parkNanos(POLL.toNanos());
      }
      CompletableFuture.completedFuture(log)
          .thenComposeAsync(ConsensusProvider.Log::compact, loop)
          .join();
    } finally {
      // Ratis installs a handler that would end the benchmark without a message.
      Thread.setDefaultUncaughtExceptionHandler(null);
    }
  }

  /// Starts the master and waits until it answers as the leader.
  ///
  /// @param options JVM options that override the defaults
  void start(String... options) throws IOException, InterruptedException {
    var command = new ArrayList<String>();
    command.add(JAVA_TOOLS.resolve("java").toString());
    command.add("@" + jvmOptions.resolve("common.options"));
    command.add("@" + jvmOptions.resolve("master.options"));
    command.addAll(List.of(options));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(MasterProcess.class.getName(), layout.directory().path().toString()));
    process = BenchmarkSubprocess.launch(layout.directory().path().resolve("master.log"), command);
    while (!isLeader()) {
      runFor(POLL);
    }
  }

  /// Waits, and fails if the master exits meanwhile.
  void runFor(Duration time) throws IOException, InterruptedException {
    Objects.requireNonNull(process).runFor(time);
  }

  /// Takes a Raft snapshot and returns its size in bytes.
  long snapshot() throws IOException {
    new NodeRestClient(admin.credentials(), PeerIdentity.Role.MASTER, node.endpoint(), TIMEOUT)
        .post("/api/v1/raft/compact");
    try (var files = Files.list(node.dataDirectory().resolve("metadata"))) {
      return files.mapToLong(file -> file.toFile().length()).max().orElseThrow();
    }
  }

  /// Returns the size of all live objects, after a full garbage collection.
  long liveHeapBytes() throws IOException, InterruptedException {
    var histogram =
        BenchmarkSubprocess.run(
            JAVA_TOOLS.resolve("jcmd").toString(), Long.toString(pid()), "GC.class_histogram");
    return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ')).strip());
  }

  /// Returns the CPU time since the start, including garbage collection but not the JIT compiler.
  Duration cpuTime() throws IOException {
    var time = ProcessStats.times(pid()).own();
    try (var threads = Files.list(Path.of("/proc/" + pid() + "/task"))) {
      for (var thread : threads.toList()) {
        time = time.minusNanos(compilerNanos(thread));
      }
    }
    return time;
  }

  @Override
  public void close() throws IOException {
    admin.close();
    if (process != null) {
      process.close();
    }
    DirectoryCleaner.delete(layout.directory().path());
  }

  /// Ends the benchmark after a failure on an event loop.
  static void abort(Throwable failure) {
    System.getLogger(MasterProcess.class.getName())
        .log(System.Logger.Level.ERROR, "the benchmark has failed", failure);
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroy);
    System.exit(1);
  }

  private boolean isLeader() throws IOException {
    try {
      admin.call(node.endpoint(), new ClusterAdminRequest.ListVolumes(null, 0, false), TIMEOUT);
      return true;
    } catch (ClusterException _) {
      return false;
    }
  }

  private static long compilerNanos(Path thread) throws IOException {
    try {
      return Files.readString(thread.resolve("comm")).contains("Compiler")
          ? Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ", -1)[0])
          : 0;
    } catch (NoSuchFileException _) {
      return 0; // the thread has exited
    }
  }

  private long pid() {
    return Objects.requireNonNull(process).pid();
  }
}
