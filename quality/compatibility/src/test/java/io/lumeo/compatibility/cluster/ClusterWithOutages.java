package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.compatibility.ServedVolumes;
import io.lumeo.compatibility.UnixSocketRelay;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.TestTimeouts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// A cluster of real processes shared by a test class. A datanode and the leader get `kill -9`
/// during a client's work and are restarted after the client has made progress without them.
///
/// Progress is measured in NBD bytes, and a [UnixSocketRelay] pauses the client during the kill, so
/// the work cannot finish before the outage regardless of load.
final class ClusterWithOutages implements AfterAllCallback {
  private static final int MASTERS = 3;
  private static final long NEVER = Long.MAX_VALUE;

  private final int mostInATest;
  private final long spacingBytes;
  private Path directory;
  private ProcessCluster processes;
  private final AtomicInteger caused = new AtomicInteger();

  /// @param spacingBytes the bytes transferred before an outage, and again during it
  ClusterWithOutages(int mostInATest, long spacingBytes) {
    this.mostInATest = mostInATest;
    this.spacingBytes = spacingBytes;
  }

  /// Returns the cluster for one test, starting it on first use. Closing waits until it is healthy
  /// and deletes all volumes.
  ServedVolumes serve() throws IOException {
    if (directory == null) {
      directory = Files.createTempDirectory("lumeo-outages-");
      var layout = ClusterVolumes.layOut(directory, MASTERS, ClusterVolumes.REPLICAS);
      processes = ProcessCluster.start(layout, _ -> List.of());
    }
    return new Served();
  }

  @Override
  public void afterAll(ExtensionContext context) {
    if (directory == null) {
      return;
    }
    try (var _ = processes) {
      assertThat(caused).as("outages").hasPositiveValue();
    } finally {
      ExternalTool.named("rm").run("-rf", directory).expectSuccess();
    }
  }

  private final class Served extends ClusterVolumes {
    private final AtomicLong work = new AtomicLong();
    private final AtomicLong nextOutage = new AtomicLong(spacingBytes);
    private final int causedBefore = caused.get();
    private final UnixSocketRelay relay;
    private volatile CompletableFuture<?> outage = CompletableFuture.completedFuture(null);
    private volatile boolean isAwaited;

    Served() throws IOException {
      relay =
          new UnixSocketRelay(
              directory.resolve("nbd.sock"), processes.nbdSocket("gateway-1"), this::at);
    }

    @Override
    ClusterAdminClient admin() {
      return processes.admin();
    }

    @Override
    public Path socket() {
      return relay.socket();
    }

    /// Three replicas need three datanodes.
    @Override
    public void createVolume(String name, long sizeBytes) throws IOException {
      awaitEndOfOutage();
      super.createVolume(name, sizeBytes);
    }

    /// The reported value covers all replicas.
    @Override
    public long exclusiveBytes(String volume) throws IOException {
      awaitEndOfOutage();
      return super.exclusiveBytes(volume);
    }

    @Override
    public void close() throws IOException {
      relay.close();
      awaitEndOfOutage();
      processes.assertAllRun();
      for (var volume : call(new ClusterAdminRequest.ListVolumes(null, 100, false)).volumes()) {
        submit(new ClusterVolumeChange.Delete(volume.uuid()));
      }
    }

    private void at(int bytes, Runnable pass) {
      long due = nextOutage.get();
      if (work.addAndGet(bytes) < due || due == NEVER || !nextOutage.compareAndSet(due, NEVER)) {
        pass.run();
        return;
      }
      var killed = new CompletableFuture<List<String>>();
      outage = killed.thenAcceptAsync(this::restart, Thread.ofPlatform().daemon()::start);
      killed.completeAsync(() -> kill(pass), Runnable::run).join();
    }

    /// Freezes the datanode first, so that it dies with requests in flight.
    private List<String> kill(Runnable pass) {
      var datanode = "datanode-" + (1 + caused.get() % REPLICAS);
      var victims = List.of(datanode, leader());
      processes.signal(datanode, "STOP");
      pass.run();
      processes.kill(victims);
      return victims;
    }

    private void restart(List<String> victims) {
      long enough = work.get() + spacingBytes;
      await().atMost(TestTimeouts.LONG_JOB).until(() -> isAwaited || work.get() >= enough);
      victims.forEach(processes::start);
      for (var victim : victims) {
        var process = processes.process(victim);
        process.await(() -> process.output().contains("has started"));
      }
      await().untilAsserted(processes::awaitReady);
      awaitHealed();
      if (caused.incrementAndGet() - causedBefore < mostInATest) {
        nextOutage.set(work.get() + spacingBytes);
      }
    }

    private void awaitEndOfOutage() {
      isAwaited = true;
      outage.join();
      isAwaited = false;
    }
  }
}
