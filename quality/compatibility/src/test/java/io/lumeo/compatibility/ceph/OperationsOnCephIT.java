package io.lumeo.compatibility.ceph;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.ceph.CephDriver;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.compatibility.OperationsSuite;
import io.lumeo.nbd.client.NbdClient;
import io.lumeo.service.local.NbdVolumeInspector;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.CephTestCluster;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The operations suite on a real Ceph. `quiet` holds an ext4; `busy` is written by QEMU.
@Nightly
@Tag("ceph")
@Tag("policies")
class OperationsOnCephIT extends OperationsSuite {
  private static final long MIB = 1 << 20;

  CephTestCluster.Release release() {
    return CephTestCluster.Release.INSTALLED;
  }

  @Override
  public Fixture open(Path directory) throws Exception {
    var rig = CephTestCluster.start(directory.resolve("c"), release());
    try {
      return new Cluster(rig, directory);
    } catch (Exception | AssertionError e) {
      rig.close();
      throw e;
    }
  }

  @Test
  void aPlanThatWasCutIsFoundAndFinished() throws StorageException {
    var cluster = (Cluster) place();
    var commands = cluster.rig.commands();
    expectACutPlanIsFoundAndFinished(
        cluster.system(
            new CommandRunner() {
              @Override
              public String host() {
                return commands.host();
              }

              @Override
              public CommandResult run(HostCommand command)
                  throws HostCommandException, InterruptedException {
                if (command.arguments().contains("rename")) {
                  throw new Died();
                }
                return commands.run(command);
              }
            }));
  }

  private static final class Cluster implements Fixture {
    private static final int BLOCK = 64 << 10;
    private static final int BUSY_BLOCKS = 48;

    /// Leaves CPU time for the suite.
    private static final Duration BETWEEN_WRITES = Duration.ofMillis(200);

    private final CephTestCluster rig;
    private final Path directory;
    private final StorageSystem system;
    private final ExternalTool.Background server;
    private final FutureTask<byte[]> writer = new FutureTask<>(this::keepWriting);
    private final CountDownLatch stopped = new CountDownLatch(1);

    Cluster(CephTestCluster rig, Path directory) throws Exception {
      this.rig = rig;
      this.directory = directory;
      system = system(rig.commands());
      rig.ceph("osd", "pool", "set-quota", CephTestCluster.POOL, "max_bytes", 512 * MIB);
      rig.rbd("create", "foreign", "--size", "16M");
      // No policy extends a pool that is less than 1% full.
      qemuIo("rbd/foreign", "write -P 1 0 8M");
      var pool = system.inventory().pool(CephTestCluster.POOL).orElseThrow().uuid();
      for (var name : List.of("busy", "quiet")) {
        system.apply(
            system.plan(new Change.CreateVolume(pool, name, 256 * MIB, new TreeSet<>())),
            ProgressMonitor.none());
      }
      ExternalTool.named("mkfs.ext4")
          .run("-q", "-O", "^has_journal", "-b", 4096, image(), "8M")
          .expectSuccess();
      store();
      var socket = directory.resolve("busy.sock");
      server =
          ExternalTool.named("qemu-nbd")
              .start(
                  "--persistent", "--format=raw", "--socket=" + socket, rig.qemuAddress("rbd/busy"))
              .await(() -> Files.exists(socket));
      Thread.ofPlatform().daemon().start(writer);
    }

    StorageSystem system(CommandRunner commands) throws StorageException {
      return CephDriver.openOnHost(
          commands,
          "ceph",
          rig.options(),
          directory.resolve("state"),
          InstantSource.system(),
          NbdVolumeInspector.create(LocalCommandRunner.direct(), false));
    }

    private void qemuIo(String spec, String command) {
      ExternalTool.named("qemu-io")
          .run("-f", "raw", "-c", command, rig.qemuAddress(spec))
          .expectSuccess();
    }

    /// The file system of `quiet`, which is edited here.
    private Path image() {
      return directory.resolve("quiet.img");
    }

    private void store() {
      qemuIo("rbd/quiet", "write -s %s 0 8M".formatted(image()));
    }

    private void fetch(String spec) {
      ExternalTool.named("qemu-img")
          .run(
              "dd", "-f", "raw", "bs=4M", "count=2", "if=" + rig.qemuAddress(spec), "of=" + image())
          .expectSuccess();
    }

    /// Returns the final content of each block.
    private byte[] keepWriting() throws IOException, InterruptedException {
      var written = new byte[BUSY_BLOCKS];
      try (var device =
          NbdClient.connect(UnixDomainSocketAddress.of(directory.resolve("busy.sock")), "")) {
        for (int i = 0; !stopped.await(BETWEEN_WRITES.toMillis(), TimeUnit.MILLISECONDS); i++) {
          byte value = (byte) (1 + i % 100);
          device.writeThrough(
              (long) (i % BUSY_BLOCKS) * BLOCK, MemorySegment.ofArray(new byte[BLOCK]).fill(value));
          written[i % BUSY_BLOCKS] = value;
        }
      }
      return written;
    }

    @Override
    public StorageSystem system() {
      return system;
    }

    @Override
    public String pool() {
      return CephTestCluster.POOL;
    }

    @Override
    public void write(String name) throws IOException {
      fetch("rbd/quiet");
      var file = Files.writeString(directory.resolve("file"), name + "\n");
      ExternalTool.named("debugfs")
          .run("-w", "-R", "write %s %s".formatted(file, name), image())
          .expectSuccess();
      store();
    }

    @Override
    public boolean holds(String uuid, String name) throws StorageException {
      fetch(String.valueOf(system.monitoring().details(uuid).get("rbd")));
      return ExternalTool.named("debugfs")
          .run("-R", "cat " + name, image())
          .stdout()
          .equals(name + "\n");
    }

    @Override
    public void writeAndDelete(long bytes) {
      qemuIo("rbd/quiet", "write -P 0 64M " + bytes);
    }

    /// Each writer has closed the image by the time it returns.
    @Override
    public void rest() {}

    @Override
    public boolean isLookedInto() {
      return true;
    }

    @Override
    public void expectWritten() throws Exception {
      stopped.countDown();
      var written = writer.get();
      fetch("rbd/busy");
      var stored = MemorySegment.ofArray(Files.readAllBytes(image()));
      for (int i = 0; i < BUSY_BLOCKS; i++) {
        assertThat(stored.get(ValueLayout.JAVA_BYTE, (i + 1L) * BLOCK - 1)).isEqualTo(written[i]);
      }
    }

    @Override
    public void close() {
      stopped.countDown();
      server.close();
      rig.close();
    }
  }
}
