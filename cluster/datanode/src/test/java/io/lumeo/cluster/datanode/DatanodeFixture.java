package io.lumeo.cluster.datanode;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.DatanodeRequest.InspectReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareEntry;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareReplicas;
import io.lumeo.cluster.protocol.DatanodeRequest.PrepareResult;
import io.lumeo.cluster.protocol.DatanodeRequest.Read;
import io.lumeo.cluster.protocol.DatanodeRequest.ReplicaReport;
import io.lumeo.cluster.protocol.DatanodeRequest.Resync;
import io.lumeo.cluster.protocol.DatanodeRequest.ResyncMode;
import io.lumeo.cluster.protocol.DatanodeRequest.SessionMode;
import io.lumeo.cluster.protocol.DatanodeRequest.Write;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.MasterRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.testing.SimulatedClock;
import io.lumeo.testing.SimulatedEventLoop;
import io.lumeo.testing.SimulatedNetwork;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Datanodes without a cluster: the test plays master and gateway, and time passes while it waits.
final class DatanodeFixture {
  static final int BLOCK = 512;
  static final ExtentGeometry GEOMETRY = new ExtentGeometry(BLOCK, 16);
  static final int EXTENT = (int) GEOMETRY.extentBytes();

  final Random random;
  final SimulatedClock clock = new SimulatedClock();
  final SimulatedNetwork network;
  final List<DatanodeStatus> heartbeats = new ArrayList<>();
  private final RpcTransport caller;

  DatanodeFixture(Random random) {
    this.random = random;
    network = new SimulatedNetwork(clock, random);
    var loop = new SimulatedEventLoop(clock, random);
    caller = network.from("master", new PeerIdentity(PeerIdentity.Role.MASTER, "master"), loop);
    network.listen(
        "master",
        loop,
        (_, request) -> {
          heartbeats.add(((MasterRequest.Heartbeat) request).status());
          return completedFuture(new MasterRequest.HeartbeatReply(List.of("master")));
        });
  }

  DatanodeFixture() {
    this(new Random(1));
  }

  /// A datanode with one disk of the capacity tier.
  Node node(String name) {
    return node(name, disk("disk", false, 64));
  }

  Node node(String name, Datanode.Disk... disks) {
    return new Node(name, List.of(disks));
  }

  static Datanode.Disk disk(String name, boolean performance, int extents) {
    return new Datanode.Disk(
        name, performance, new MemoryExtentStore(GEOMETRY, (long) extents * EXTENT));
  }

  static PrepareEntry first(long pid, long generation) {
    return new PrepareEntry(pid, generation, 0, 0, 0, true, false, SessionMode.FRESH);
  }

  static PrepareEntry child(long pid, long generation, long origin) {
    return new PrepareEntry(pid, generation, 0, origin, 1, true, false, SessionMode.FRESH);
  }

  static PrepareEntry next(long pid, long generation, SessionMode session) {
    return new PrepareEntry(pid, generation, 1, 0, 0, true, false, session);
  }

  /// Fills a block with one byte.
  static Write fill(long pid, long generation, long sequence, int block, int value, boolean flush) {
    var data = MemorySegment.ofArray(new byte[BLOCK]).fill((byte) value);
    return new Write(pid, generation, sequence, (long) block * BLOCK, data, flush);
  }

  static Resync sync(long pid, long decision, long round, ResyncMode mode, String... sources) {
    return new Resync(pid, decision, round, mode, 1, 0, true, false, List.of(sources), 0);
  }

  /// Plays a datanode.
  void listen(String name, RpcHandler handler) {
    network.listen(name, new SimulatedEventLoop(clock, random), handler);
  }

  void pass(Duration time) {
    clock.advance(time);
  }

  <R> R await(CompletableFuture<R> future) {
    settle(future);
    return future.join();
  }

  /// Null if it succeeds.
  @Nullable Code outcome(CompletableFuture<?> future) {
    settle(future);
    return future.isCompletedExceptionally()
        ? ClusterException.of(future.exceptionNow()).code()
        : null;
  }

  private void settle(CompletableFuture<?> future) {
    for (int i = 0; i < 100_000 && !future.isDone(); i++) {
      clock.advance(Duration.ofMillis(1));
    }
    assertThat(future).isDone();
  }

  /// A datanode and its disks, through its restarts.
  final class Node {
    final String name;
    private final List<Datanode.Disk> disks;
    private SimulatedEventLoop loop;
    private Datanode datanode;
    private int callsUntilHang = -1;
    private Callable<?> hungCall = () -> Ack.OK;
    private UnaryOperator<Datanode.Settings> tuning = UnaryOperator.identity();

    private Node(String name, List<Datanode.Disk> disks) {
      this.name = name;
      this.disks = disks;
      loop = new SimulatedEventLoop(clock, random);
      datanode = start();
    }

    Datanode datanode() {
      return datanode;
    }

    MemoryExtentStore store() {
      return store(0);
    }

    MemoryExtentStore store(int disk) {
      return (MemoryExtentStore) disks.get(disk).store();
    }

    void hangNextCall() {
      hangCallAfter(0);
    }

    void hangCallAfter(int calls) {
      callsUntilHang = calls;
    }

    /// Runs the call that has hung, as its worker would if the disk answered at last.
    void resumeHungCall() throws Exception {
      hungCall.call();
    }

    /// Starts it again with these limits.
    void limit(int writes, int reads) {
      tuning = settings -> settings.withLimits(writes, reads);
      crash();
    }

    void kill() {
      loop.kill();
    }

    /// Cuts the power, and starts it again.
    void crash() {
      kill();
      IntStream.range(0, disks.size()).forEach(disk -> store(disk).crash(random));
      loop = new SimulatedEventLoop(clock, random);
      datanode = start();
    }

    <R extends Record> CompletableFuture<R> send(ClusterRequest<R> request) {
      return caller.call(name, request, Duration.ofSeconds(20));
    }

    <R extends Record> R call(ClusterRequest<R> request) {
      return await(send(request));
    }

    void tell(ClusterRequest<?> request) {
      assertThat(refusal(request)).isNull();
    }

    @Nullable Code refusal(ClusterRequest<?> request) {
      return outcome(send(request));
    }

    PrepareResult prepare(PrepareEntry preparation) {
      return call(new PrepareReplicas(List.of(preparation))).extents().getFirst();
    }

    /// Prepares a replica, fills its first blocks with `values`, except for 0, and flushes.
    void write(PrepareEntry preparation, int... values) {
      assertThat(prepare(preparation).failure()).isNull();
      long sequence = 0;
      for (int block = 0; block < values.length; block++) {
        if (values[block] != 0) {
          tell(
              fill(
                  preparation.pid(),
                  preparation.generation(),
                  ++sequence,
                  block,
                  values[block],
                  true));
        }
      }
    }

    /// Asks until it is done; returns the blocks that were copied.
    long finish(Resync sync) {
      var progress = call(sync);
      while (!progress.done()) {
        progress = call(sync);
      }
      return progress.copiedBytes() / BLOCK;
    }

    byte[] bytes(long pid) {
      return call(new Read(pid, 1, DatanodeRequest.CLOSED, 0, EXTENT))
          .bytes()
          .segment()
          .toArray(ValueLayout.JAVA_BYTE);
    }

    /// The fill byte of each block, up to the last nonzero block; -1 if mixed.
    List<Integer> blocks(long pid) {
      var bytes = bytes(pid);
      var values = new ArrayList<Integer>();
      for (int at = 0; at < EXTENT; at += BLOCK) {
        boolean even = Arrays.equals(bytes, at, at + BLOCK - 1, bytes, at + 1, at + BLOCK);
        values.add(even ? (int) bytes[at] : -1);
      }
      while (!values.isEmpty() && values.getLast() == 0) {
        values.removeLast();
      }
      return values;
    }

    ReplicaReport report(long pid) {
      return call(new InspectReplicas(List.of(pid))).replicas().getFirst();
    }

    DatanodeStatus status() {
      return call(new InspectReplicas(List.of())).status();
    }

    private Datanode start() {
      var settings =
          new Datanode.Settings(
              name, name, name, "zone", List.of("master"), GEOMETRY, ClusterTimeouts.STANDARD);
      var started =
          new Datanode(
              new HangingLoop(loop),
              network.from(name, new PeerIdentity(PeerIdentity.Role.DATANODE, name), loop),
              tuning.apply(settings),
              new MemoryMarkerStore(),
              disks);
      network.listen(name, loop, started);
      started.start();
      return started;
    }

    /// A loop on which a call to a disk may never return.
    private final class HangingLoop implements EventLoop {
      private final EventLoop real;

      HangingLoop(EventLoop real) {
        this.real = real;
      }

      @Override
      public <T> CompletableFuture<T> runBlocking(Callable<T> task) {
        if (callsUntilHang < 0 || callsUntilHang-- > 0) {
          return real.runBlocking(task);
        }
        hungCall = task;
        return new CompletableFuture<>();
      }

      @Override
      public void execute(Runnable task) {
        real.execute(task);
      }

      @Override
      public long nanos() {
        return real.nanos();
      }

      @Override
      public Instant now() {
        return real.now();
      }

      @Override
      public RandomGenerator random() {
        return real.random();
      }

      @Override
      public Timer schedule(Duration delay, Runnable task) {
        return real.schedule(delay, task);
      }

      @Override
      public void fatal(Throwable bug) {
        real.fatal(bug);
      }
    }
  }
}
