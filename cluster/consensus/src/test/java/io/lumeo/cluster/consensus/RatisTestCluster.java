package io.lumeo.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.network.CertificateAuthority;
import io.lumeo.cluster.network.ConsensusProvider;
import io.lumeo.cluster.network.NodeCredentials;
import io.lumeo.cluster.network.SerialEventLoop;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.cluster.protocol.ReplicatedLog.RaftMember;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Real Ratis servers in one process, called `a`, `b`, `c` and so on, whose state is the list of
/// their commands.
final class RatisTestCluster implements AutoCloseable {
  static final long MAX_LOG_BYTES = 2 << 20;

  private final Path directory;
  private final CertificateAuthority authority;
  private final String address =
      "127.%d.%d.1".formatted(new Random().nextInt(1, 255), new Random().nextInt(256));
  private final Map<String, Integer> ports = new TreeMap<>();
  private final Map<String, Server> servers = new TreeMap<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();

  /// Records each command without its padding, and returns the command count.
  static final class RecordingStateMachine implements ReplicatedLog.StateMachine {
    final List<String> commands = new CopyOnWriteArrayList<>();
    volatile int loads;
    final AtomicInteger verifications = new AtomicInteger();

    /// The content of the checkpoint's file; if empty, there is no checkpoint.
    volatile byte[] table = {};

    /// Verifications wait for this future, and fail if it completes with false.
    volatile CompletableFuture<Boolean> intact = CompletableFuture.completedFuture(true);

    /// Commands wait for this future, off the loop.
    volatile CompletableFuture<Boolean> disk = CompletableFuture.completedFuture(true);

    /// Snapshots wait for this future, and fail if it completes with false.
    volatile CompletableFuture<Boolean> saving = CompletableFuture.completedFuture(true);

    @Override
    public Object apply(byte[] command) {
      commands.add(new String(command, StandardCharsets.UTF_8).strip());
      return commands.size();
    }

    @Override
    public void save(OutputStream snapshot) throws IOException {
      if (!saving.join()) {
        throw new IOException("no room for a snapshot");
      }
      snapshot.write(String.join("\n", commands).getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void load(InputStream snapshot) throws IOException {
      commands.clear();
      commands.addAll(new String(snapshot.readAllBytes(), StandardCharsets.UTF_8).lines().toList());
      loads++;
    }

    @Override
    public Supplier<Object> prepare(byte[] command, LoopCaller loop) {
      disk.join();
      return () -> apply(command);
    }

    @Override
    public void saveCheckpoint(OutputStream snapshot, Path checkpoint, LoopCaller loop)
        throws IOException {
      loop.run(() -> save(snapshot));
      if (table.length > 0) {
        Files.write(Files.createDirectory(checkpoint).resolve("table"), table);
        Files.createFile(checkpoint.resolve("empty"));
      }
    }

    @Override
    public void loadCheckpoint(InputStream snapshot, Path checkpoint, LoopCaller loop)
        throws IOException {
      if (Files.exists(checkpoint)) {
        table = Files.readAllBytes(checkpoint.resolve("table"));
      }
      loop.run(() -> load(snapshot));
    }

    @Override
    public void verifyCheckpoint(Path checkpoint) throws IOException {
      verifications.incrementAndGet();
      if (!intact.join()
          || !Arrays.equals(Files.readAllBytes(checkpoint.resolve("table")), table)) {
        throw new IOException("damaged table");
      }
    }
  }

  record Server(
      String name, SerialEventLoop loop, ConsensusProvider.Log log, RecordingStateMachine state) {
    <T> T ask(Function<ReplicatedLog, T> question) {
      return CompletableFuture.supplyAsync(() -> question.apply(log), loop).join();
    }
  }

  /// Starts the initial members.
  RatisTestCluster(Path directory, String... names) throws IOException {
    this.directory = directory;
    authority = CertificateAuthority.create(directory.resolve("authority"));
    for (var name : names) {
      new RatisConsensus().bootstrap(directory(name), members(names));
      start(name);
    }
  }

  String uuid() throws IOException {
    return credentials(new PeerIdentity(PeerIdentity.Role.ADMIN, "admin")).clusterUuid();
  }

  Path directory(String name) {
    return directory.resolve(name);
  }

  List<RaftMember> members(String... names) {
    return Stream.of(names)
        .map(name -> new RaftMember(name, name + ".example:9000", address + ":" + port(name)))
        .toList();
  }

  Server start(String name) throws IOException {
    return start(name, Duration.ofMillis(500));
  }

  Server start(String name, Duration electionTimeout) throws IOException {
    var credentials = credentials(new PeerIdentity(PeerIdentity.Role.MASTER, name));
    var loop = new SerialEventLoop(name, failures::add);
    var state = new RecordingStateMachine();
    var settings =
        new ConsensusProvider.Settings(
            directory(name),
            socketAddress(name),
            electionTimeout,
            electionTimeout,
            MAX_LOG_BYTES,
            loop::fatal);
    try {
      var log = new RatisConsensus().open(loop, credentials, settings, state);
      servers.put(name, new Server(name, loop, log, state));
      return servers.get(name);
    } catch (IOException e) {
      loop.close();
      throw e;
    }
  }

  NodeCredentials credentials(PeerIdentity peer) throws IOException {
    return authority.enroll(peer, directory.resolve("certificates-" + peer.id()));
  }

  InetSocketAddress socketAddress(String name) {
    return new InetSocketAddress(address, port(name));
  }

  /// Changes the port on which a server next starts.
  void setPort(String name, int port) {
    ports.put(name, port);
  }

  void stop(String name) throws IOException {
    var server = servers.remove(name);
    server.log().close();
    server.loop().close();
  }

  List<Server> running() {
    return List.copyOf(servers.values());
  }

  /// Returns the leader. A server with a blocked snapshot cannot be queried.
  Server leader() {
    return until(() ->
        running().stream()
            .filter(it -> it.state().saving.isDone())
            .filter(it -> it.ask(ReplicatedLog::leaderTerm) > 0)
            .findFirst());
  }

  /// Retries on the current leader until it succeeds: on a busy machine an election may happen at
  /// any time.
  <T> T callLeader(Function<ReplicatedLog, CompletableFuture<T>> request) {
    return until(
        () -> leader().ask(request).handle((value, _) -> Optional.ofNullable(value)).join());
  }

  /// Commits a command at least once, padded to the given size.
  Object commit(String word, int sizeBytes) {
    var command = (word + " ".repeat(sizeBytes - word.length())).getBytes(StandardCharsets.UTF_8);
    return callLeader(log -> log.propose(command));
  }

  /// Waits until all running servers have the same commands, ending with the given one, and returns
  /// them.
  List<String> awaitConvergence(String last) {
    return until(() -> {
      var states =
          running().stream().map(it -> List.copyOf(it.state().commands)).distinct().toList();
      return Optional.of(states.getFirst())
          .filter(commands -> states.size() == 1 && commands.contains(last));
    });
  }

  static <T> T until(Callable<Optional<T>> look) {
    return await()
        .atMost(TestTimeouts.HANG)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(20))
        .until(look, Optional::isPresent)
        .orElseThrow();
  }

  @Override
  public void close() throws IOException {
    assertThat(failures).isEmpty();
    for (var server : running()) {
      stop(server.name());
    }
  }

  private int port(String name) {
    return ports.getOrDefault(name, 19_100 + name.charAt(0) - 'a');
  }
}
