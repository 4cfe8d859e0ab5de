package io.lumeo.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.node.Interceptor;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.Service;
import io.lumeo.testing.Repetitions;
import io.lumeo.testing.Timeouts;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/// Stops a datanode and the leading master in the middle of a client's work, and starts them again
/// when the work has gone on without them.
///
/// The datanode is one that has just been sent a write, which it never answers. So however the
/// machine is loaded, the work cannot be over before the outage begins.
final class Outages implements Interceptor, Closeable {
  /// Counted over all replicas, before an outage and during it.
  private static final int WRITES = 60;

  private final AtomicLong writes = new AtomicLong();
  private final AtomicLong fatalWrite = new AtomicLong(WRITES);
  private final Queue<String> victims = new ConcurrentLinkedQueue<>();
  private final CompletableFuture<Integer> count = new CompletableFuture<>();
  private volatile boolean workHasEnded;

  private Outages() {}

  /// A cluster of three masters and three datanodes that has one outage, and more at night.
  static ServedCluster inCluster(Path folder) throws IOException {
    var outages = new Outages();
    var cluster = ServedCluster.in(folder, 3, 3, outages);
    cluster.own(outages);
    outages.count.completeAsync(() -> outages.cause(cluster), Thread.ofPlatform().daemon()::start);
    return cluster;
  }

  @Override
  public Service around(String node, EventLoop loop, Service service) {
    return (from, request) -> {
      if (request instanceof DatanodeRequest.Write
          && writes.incrementAndGet() == fatalWrite.get()) {
        victims.add(node);
        return new CompletableFuture<Done>();
      }
      return service.handle(from, request);
    };
  }

  /// Waits until the cluster is whole again.
  @Override
  public void close() {
    workHasEnded = true;
    assertThat(count.join()).as("outages").isPositive();
  }

  private int cause(ServedCluster cluster) {
    int caused = 0;
    while (true) {
      awaitWork(() -> !victims.isEmpty());
      var datanode = victims.poll();
      if (datanode == null) {
        return caused;
      }
      try {
        restart(cluster, List.of(cluster.leader(), datanode));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      if (++caused < Repetitions.of(1, 5)) {
        fatalWrite.set(writes.get() + WRITES);
      }
    }
  }

  private void restart(ServedCluster cluster, List<String> nodes) throws IOException {
    for (var node : nodes) {
      cluster.nodes().stop(node);
    }
    long before = writes.get();
    awaitWork(() -> writes.get() >= before + WRITES);
    for (var node : nodes) {
      cluster.nodes().start(node);
    }
    cluster.awaitWhole();
  }

  private void awaitWork(BooleanSupplier enough) {
    await()
        .atMost(Timeouts.LONG_JOB)
        .dontCatchUncaughtExceptions()
        .until(() -> workHasEnded || enough.getAsBoolean());
  }
}
