package io.lumeo.compatibility.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.compatibility.OperationsSuite;
import io.lumeo.pools.NbdExportController;
import io.lumeo.pools.PoolConnector;
import io.lumeo.pools.PoolHandle;
import io.lumeo.pools.PoolStorageSystem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs the operations suite on an in-process native pool. Each of the suite's files maps to a
/// block.
@Tag("pools")
@Tag("policies")
class OperationsOnOwnPoolIT extends OperationsSuite {
  private static final int BLOCK = 64 << 10;
  private static final long MIB = 1 << 20;

  @Override
  public Fixture open(Path directory) throws Exception {
    var format =
        new ThinVolumeManager.FormatOptions(BLOCK, 256 * MIB, 4 * MIB, PoolOptions.DEFAULT);
    var volumes = ThinVolumeManager.create(PoolFiles.in(directory), format);
    for (var name : List.of("busy", "quiet", "foreign")) {
      volumes.createVolume(name, 64 * MIB, Set.of(), null, null);
    }
    return new InProcess(directory, volumes, Writer.start(volumes));
  }

  @Test
  void aPlanThatWasCutIsFoundAndFinished() throws StorageException {
    expectACutPlanIsFoundAndFinished(((InProcess) place()).dyingHalfway());
  }

  private record InProcess(Path directory, ThinVolumeManager volumes, Writer writer)
      implements Fixture {
    @Override
    public StorageSystem system() {
      return system(() -> new PoolHandle(volumes, NbdExportController.NONE).nonClosingView());
    }

    /// Dies at the second step of completing a copy.
    StorageSystem dyingHalfway() {
      return system(() ->
          new PoolHandle(volumes, NbdExportController.NONE) {
            @Override
            public void relabel(
                io.lumeo.thin.volume.ThinVolume volume, String name, Set<String> tags) {
              throw new Died();
            }

            @Override
            public void close() {}
          });
    }

    private interface Connection {
      PoolHandle open() throws IOException;
    }

    private StorageSystem system(Connection connection) {
      var access =
          new PoolConnector() {
            @Override
            public PoolHandle connect() throws IOException {
              return connection.open();
            }

            @Override
            public List<String> options() {
              return List.of("--dir", directory.toString());
            }
          };
      return new PoolStorageSystem(
          "own", access, directory.resolve("state"), InstantSource.system(), new Random());
    }

    @Override
    public String pool() {
      return "pool";
    }

    @Override
    public void write(String name) throws IOException {
      try (var device = volumes.open("quiet")) {
        device.write(place(name), MemorySegment.ofArray(new byte[BLOCK]).fill((byte) 7));
        device.flush();
      }
    }

    /// Maps a file name to a block.
    private static long place(String name) {
      return Math.floorMod(name.hashCode(), 100) * (long) BLOCK;
    }

    @Override
    public boolean holds(String uuid, String name) throws IOException {
      var volume = system().inventory().volume(uuid).orElseThrow();
      try (var device = volumes.open(volume.name())) {
        var one = MemorySegment.ofArray(new byte[1]);
        device.read(place(name), one);
        return one.get(ValueLayout.JAVA_BYTE, 0) == 7;
      }
    }

    @Override
    public void writeAndDelete(long bytes) throws IOException {
      try (var device = volumes.open("quiet")) {
        device.write(16 * MIB, MemorySegment.ofArray(new byte[(int) bytes]));
        device.flush();
      }
    }

    @Override
    public void rest() {}

    @Override
    public boolean isLookedInto() {
      return false;
    }

    @Override
    public void expectWritten() throws Exception {
      writer.stop();
    }

    @Override
    public void close() throws IOException {
      volumes.close();
    }
  }

  /// Writes continuously to `busy`.
  private static final class Writer {
    private static final int BLOCKS = 48;

    private final ThinVolumeManager volumes;
    private final Thread thread;
    private final byte[] written = new byte[BLOCKS];
    private final AtomicReference<Throwable> fault = new AtomicReference<>();
    private volatile boolean stopped;

    private Writer(ThinVolumeManager volumes) {
      this.volumes = volumes;
      this.thread = Thread.ofVirtual().unstarted(this::write);
    }

    static Writer start(ThinVolumeManager volumes) {
      var writer = new Writer(volumes);
      writer.thread.start();
      return writer;
    }

    private void write() {
      try (var device = volumes.open("busy")) {
        for (int i = 0; !stopped; i++) {
          byte value = (byte) (1 + i % 100);
          device.write(
              (long) (i % BLOCKS) * BLOCK, MemorySegment.ofArray(new byte[BLOCK]).fill(value));
          device.flush();
          written[i % BLOCKS] = value;
        }
      } catch (IOException e) {
        fault.set(e);
      }
    }

    void stop() throws Exception {
      stopped = true;
      thread.join();
      assertThat(fault.get()).isNull();
      try (var device = volumes.open("busy")) {
        var block = MemorySegment.ofArray(new byte[BLOCK]);
        for (int i = 0; i < BLOCKS; i++) {
          device.read((long) i * BLOCK, block);
          assertThat(block.get(ValueLayout.JAVA_BYTE, BLOCK - 1)).isEqualTo(written[i]);
        }
      }
    }
  }
}
