package io.lumeo.host.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.ExtentVisitor;
import io.lumeo.block.MemoryDevice;
import io.lumeo.block.ReadOnlyDevice;
import io.lumeo.block.WriteZeroesMode;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.host.kernel.LinuxKernelDevices;
import io.lumeo.nbd.client.LocalNbdExport;
import io.lumeo.nbd.server.TemporaryNbdServer;
import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A real bridge below a loop device, and a slow server. Needs root and `/dev/fuse`.
class LoopBridgeIT {
  private static final long SIZE_BYTES = 128 << 20;

  private final ExternalToolRunner tools = new ExternalToolRunner();
  private final SlowDevice volume = new SlowDevice();

  @TempDir private Path directory;
  private BridgeProcess bridge;
  private TemporaryNbdServer server;
  private Path device;

  @BeforeEach
  void serve() throws IOException {
    bridge = new BridgeProcess(directory, tools);
    server = TemporaryNbdServer.start(volume, directory.resolve("first"));
  }

  @AfterEach
  void stop() throws IOException {
    if (device != null) {
      ExternalTool.named("losetup").run("--detach", device).expectSuccess();
    }
    bridge.stop();
    server.close();
    assertThat(bridge.isRunning()).isFalse();
    assertThat(bridge.file()).isEmptyFile();
  }

  @Test
  void concurrentWritesOfMixedSizesSurviveRestartsOfASlowServer() throws IOException {
    attach(true);
    try (var fio =
        ExternalTool.named("fio")
            .start(
                "--name=mixed",
                "--filename=" + device,
                "--ioengine=libaio",
                "--direct=1",
                "--iodepth=32",
                "--rw=randwrite",
                "--bssplit=512/20:4k/40:64k/10:256k/20:1m/10",
                "--verify=crc32c",
                "--verify_state_save=0")) {
      for (int round = 1; round <= 3; round++) {
        int writes = 100 * round;
        fio.await(() -> volume.writes.get() > writes);
        server.close();
        server = TemporaryNbdServer.start(volume, directory.resolve("first"));
      }
      assertThat(fio.awaitEnd()).as(fio::output).isZero();
    }
    assertThat(volume.mostInFlight.get()).isGreaterThan(4);
  }

  @Test
  void ioWaitsForAMovedServerWhileTheFileStillAnswers() throws IOException {
    attach(true);
    server.close();
    try (var writer = shell().start("echo kept | dd of=%s conv=fsync".formatted(device))) {
      writer.await(() -> run("cat %s/bridge.log").contains("cannot reconnect"));
      assertThat(run("stat --file-system --format=%%s %s/disk")).isEqualTo("4096\n");

      server = TemporaryNbdServer.start(volume, directory.resolve("second"));
      bridge.redirect(export("second"));
      assertThat(writer.awaitEnd()).as(writer::output).isZero();
    }
    assertThat(run("dd if=%2$s bs=512 count=1 iflag=direct status=none")).startsWith("kept");
  }

  @Test
  void onlyAFlushAfterAChangeReachesTheServer() throws IOException {
    attach(true);
    run("sync %2$s; echo data | dd of=%2$s conv=fsync; sync %2$s");
    assertThat(volume.flushes.get()).isEqualTo(1);

    run("fallocate -z -l 4K %2$s; sync %2$s");
    assertThat(volume.flushes.get()).isEqualTo(2);
  }

  @Test
  void killFailsTheWaitingIo() throws IOException {
    attach(true);
    server.close();
    try (var writer = shell().start("echo lost | dd of=%s conv=fsync".formatted(device))) {
      writer.await(() -> run("cat /sys/block/$(basename %2$s)/inflight").matches("(?s).*[1-9].*"));
      bridge.kill();
      assertThat(writer.awaitEnd()).isNotZero();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void zeroedRangeReadsAsZeroes(boolean canZero) throws IOException {
    attach(canZero);
    run(
        """
        cd %s; yes | head -c 1M >expected
        dd if=expected of=%2$s bs=1M conv=fsync
        fallocate -z -o 4608 -l 200K %2$s
        dd if=/dev/zero of=expected bs=512 seek=9 count=400 conv=notrunc
        dd if=%2$s bs=1M count=1 iflag=direct | cmp expected
        """);
    assertThat(volume.zeroings.get()).isEqualTo(canZero ? 1 : 0);
  }

  @Test
  void fileGrowsWithItsExport() throws IOException {
    attach(true);
    volume.memory.extend(2 * SIZE_BYTES);

    bridge.grow();

    assertThat(Files.size(bridge.file())).isEqualTo(2 * SIZE_BYTES);
    run("losetup --set-capacity %2$s; echo end | dd of=%2$s bs=1M seek=255 conv=fsync");
  }

  @Test
  void readOnlyExportIsKnownAsSuch() throws IOException {
    server.close();
    server =
        TemporaryNbdServer.start(new ReadOnlyDevice(volume, "v"), directory.resolve("read-only"));

    bridge.start(export("read-only"), true);

    assertThat(bridge.isWritable()).isFalse();
  }

  @Test
  void failedStartNamesItsCause() {
    var foreign = new LocalNbdExport(directory.resolve("first"), "", "nobody");

    assertThatThrownBy(() -> bridge.start(foreign, true))
        .hasMessageContaining("the pool belongs to user nobody");
  }

  private void attach(boolean canZero) throws IOException {
    bridge.start(export("first"), canZero);
    assertThat(bridge.isWritable()).isTrue();
    device = new LinuxKernelDevices(tools).createLoop(bridge.file(), false, false);
    assertThat(run("losetup --noheadings --output DIO %2$s").strip()).isEqualTo("1");
  }

  private LocalNbdExport export(String socket) {
    return new LocalNbdExport(directory.resolve(socket), "", null);
  }

  /// @param script a format whose arguments are the directory and the device
  private String run(String script) {
    return shell().run(script.formatted(directory, device)).expectSuccess().stdout();
  }

  private static ExternalTool shell() {
    return ExternalTool.of(List.of("sh", "-ec"));
  }

  /// Delays each write, so that the socket fills up and writes complete in any order.
  private static final class SlowDevice implements BlockDevice {
    final MemoryDevice memory = new MemoryDevice(SIZE_BYTES);
    final AtomicInteger writes = new AtomicInteger();
    final AtomicInteger flushes = new AtomicInteger();
    final AtomicInteger zeroings = new AtomicInteger();
    final AtomicInteger mostInFlight = new AtomicInteger();
    private final AtomicInteger inFlight = new AtomicInteger();

    @Override
    public long sizeBytes() {
      return memory.sizeBytes();
    }

    @Override
    public void read(long offset, MemorySegment target) throws IOException {
      memory.read(offset, target);
    }

    @Override
    public void write(long offset, MemorySegment source) throws IOException {
      mostInFlight.accumulateAndGet(inFlight.incrementAndGet(), Math::max);
      LockSupport.parkNanos(Duration.ofMillis(writes.incrementAndGet() % 20).toNanos());
      memory.write(offset, source);
      inFlight.decrementAndGet();
    }

    @Override
    public void writeZeroes(long offset, long lengthBytes, WriteZeroesMode mode)
        throws IOException {
      zeroings.incrementAndGet();
      memory.writeZeroes(offset, lengthBytes, mode);
    }

    @Override
    public void extents(long offset, long lengthBytes, ExtentVisitor visitor) throws IOException {
      memory.extents(offset, lengthBytes, visitor);
    }

    /// Leaves the old data, as a trim may.
    @Override
    public void discard(long offset, long lengthBytes) {}

    @Override
    public void flush() {
      flushes.incrementAndGet();
    }

    @Override
    public void close() {}
  }
}
