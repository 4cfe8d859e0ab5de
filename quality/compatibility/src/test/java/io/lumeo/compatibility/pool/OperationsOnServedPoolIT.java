package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.compatibility.OperationsSuite;
import io.lumeo.compatibility.lvm.PartitionedDisk;
import io.lumeo.server.InProcessCli;
import io.lumeo.service.client.DirectoryPoolStorageSystem;
import io.lumeo.service.local.NbdVolumeInspector;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the operations suite on a pool served by `lumeo up`, with ext4 volumes, one under write
/// load. Needs root and `/dev/fuse`.
@Tag("pools")
@Tag("server")
class OperationsOnServedPoolIT extends OperationsSuite {
  private Served served;

  @Override
  public Fixture open(Path dir) throws Exception {
    var directory = dir.resolve("pool");
    InProcessCli.run("pool", "create", "--data-size", "512M", "--dir", directory).expectSuccess();
    var lumeo = LumeoUpProcess.in(directory);
    for (var name : List.of("busy", "quiet", "foreign")) {
      lumeo.run("volume", "create", name, "128M").expectSuccess();
    }
    var points = Files.createDirectory(dir.resolve("points"));
    for (var point : List.of("busy", "quiet", "look")) {
      Files.createDirectory(points.resolve(point));
    }
    lumeo.mount("quiet", points.resolve("quiet"), "--fs", "ext4");
    lumeo.umount("quiet");
    lumeo.mount("busy", points.resolve("busy"), "--fs", "ext4");
    served = new Served(dir, lumeo, points, Writer.start(points.resolve("busy")));
    return served;
  }

  @Test
  void vmDiskPartitionsAreVerifiedAndFilesRestored(@TempDir Path out) throws Exception {
    served.lumeo().run("volume", "create", "machine", "16M").expectSuccess();
    var machine = served.system().inventory().volume("pool/machine").orElseThrow();
    ExternalTool.named("nbdcopy")
        .run(PartitionedDisk.image(out), machine.attributes().address())
        .expectSuccess();
    var system = served.system();
    var disk = system.inventory().volume("pool/machine").orElseThrow();
    var change =
        new Change.CreateSnapshot(disk.uuid(), "machine-night", null, true, true, new TreeSet<>());
    var snapshot = system.apply(system.plan(change), ProgressMonitor.none()).volumes().getFirst();
    PartitionedDisk.expect(
        system.data().inspect(PartitionedDisk.request(snapshot, out), ProgressMonitor.none()), out);
  }

  private record Served(Path dir, LumeoUpProcess lumeo, Path points, Writer writer)
      implements Fixture {
    @Override
    public StorageSystem system() {
      return new DirectoryPoolStorageSystem(
          "own",
          dir.resolve("pool"),
          NbdVolumeInspector.create(LocalCommandRunner.direct(), false),
          dir.resolve("state"),
          InstantSource.system(),
          new Random());
    }

    @Override
    public String pool() {
      return "pool";
    }

    @Override
    public void write(String name) throws IOException {
      lumeo.mount("quiet", points.resolve("quiet"));
      Files.writeString(points.resolve("quiet").resolve(name), name + "\n");
      lumeo.umount("quiet");
    }

    @Override
    public boolean holds(String uuid, String name) throws StorageException {
      var volume = system().inventory().volume(uuid).orElseThrow();
      lumeo.mount(volume.name(), points.resolve("look"));
      try {
        return Files.exists(points.resolve("look").resolve(name));
      } finally {
        lumeo.umount(volume.name());
      }
    }

    /// Writes zeroes, because the pool reclaims only those itself; other data needs fstrim.
    @Override
    public void writeAndDelete(long bytes) throws IOException {
      lumeo.mount("quiet", points.resolve("quiet"));
      var file = points.resolve("quiet/much");
      Files.write(file, new byte[(int) bytes]);
      ExternalTool.named("sync").run("-f", file).expectSuccess();
      Files.delete(file);
      lumeo.umount("quiet");
    }

    @Override
    public void rest() {}

    @Override
    public boolean isLookedInto() {
      return true;
    }

    @Override
    public void expectWritten() throws Exception {
      writer.stop();
    }

    @Override
    public void close() {
      lumeo.close();
    }
  }

  /// Writes files continuously, syncing each one.
  private static final class Writer {
    private static final int FILES = 12;

    private final Path dir;
    private final Thread thread;
    private final int[] written = new int[FILES];
    private final AtomicReference<Throwable> fault = new AtomicReference<>();
    private volatile boolean stopped;

    private Writer(Path dir) {
      this.dir = dir;
      this.thread = Thread.ofPlatform().unstarted(this::write);
    }

    static Writer start(Path dir) {
      var writer = new Writer(dir);
      writer.thread.start();
      return writer;
    }

    private void write() {
      try {
        for (int i = 1; !stopped; i++) {
          write(dir.resolve("file" + i % FILES), i);
          written[i % FILES] = i;
        }
      } catch (IOException e) {
        fault.set(e);
      }
    }

    private static void write(Path file, int seed) throws IOException {
      try (var channel =
          FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        channel.write(ByteBuffer.wrap(content(seed)));
        channel.force(true);
      }
    }

    private static byte[] content(int seed) {
      var content = new byte[1 << 20];
      new Random(seed).nextBytes(content);
      return content;
    }

    void stop() throws Exception {
      stopped = true;
      thread.join();
      assertThat(fault.get()).isNull();
      for (int i = 0; i < FILES; i++) {
        if (written[i] > 0) {
          assertThat(Files.readAllBytes(dir.resolve("file" + i))).isEqualTo(content(written[i]));
        }
      }
    }
  }
}
