package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.create;
import static io.lumeo.cluster.metadata.ModelCluster.image;
import static io.lumeo.cluster.metadata.ModelCluster.options;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.testing.Nightly;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetadataScaleTest {
  private static final System.Logger LOG = System.getLogger(MetadataScaleTest.class.getName());
  private static final int SLOTS = 100;

  private final ModelCluster cluster = ModelCluster.of(ExtentGeometry.STANDARD, 12, 1_000_000);
  private final ClusterState state = cluster.state;

  @Test
  void largeScanIsIncrementalAndLargeSnapshotIsFramed() throws IOException {
    fill(100);
    for (int volume = 0; volume < 90; volume++) {
      apply(cluster.command(new ClusterVolumeChange.Delete("#v" + volume)));
    }
    assertEquals(List.of(), state.invariantViolations());

    apply(new ClusterMetadataCommand.ScanSpace());
    assertTrue(state.isScanUnfinished());
    cluster.scan();
    assertEquals(1000, state.extentCount());
    assertFalse(state.isScanDue());
  }

  /// Logs the CPU times quoted in docs/design/cluster-space.md.
  @Test
  @Nightly
  void aMillionExtentsTakeLessThan256BytesEach() throws IOException {
    long before = liveBytes();
    fill(10_000);
    long bytesEach = (liveBytes() - before) / state.extentCount();
    LOG.log(System.Logger.Level.INFO, state.extentCount() + " extents of " + bytesEach + " bytes");
    assertTrue(bytesEach < 256, bytesEach + " bytes");

    do {
      timed("scan step", () -> state.apply(new ClusterMetadataCommand.ScanSpace()));
    } while (state.isScanUnfinished());
    timed("datanode down", () -> state.apply(new ClusterMetadataCommand.SetLiveness("d1", false)));
    timed("all volumes", () -> state.volumes(null, 10_000));
    var image = timed("save", () -> image(state));
    var loaded = new ClusterState(ExtentGeometry.STANDARD);
    timed(
        "load of " + image.length + " bytes",
        () -> {
          loaded.load(new ByteArrayInputStream(image));
          return loaded;
        });
    assertEquals(state.datanodes(), loaded.datanodes());
  }

  /// Thick volumes of three replicas, each extent written once.
  private void fill(int volumes) {
    for (int volume = 0; volume < volumes; volume++) {
      var uuid = "#v" + volume;
      apply(
          cluster.command(
              create(
                  "v" + volume, SLOTS * ExtentGeometry.STANDARD.extentBytes(), options(3, true))));
      long epoch =
          apply(new ClusterMetadataCommand.GrantLease(uuid, "g", "g:1", 1, 1)).commandIndex();
      for (int slot = 0; slot < SLOTS; slot++) {
        var begun = apply(new ClusterMetadataCommand.BeginOpen(uuid, epoch, slot));
        var located = cluster.extent(begun.pid()).located();
        apply(
            new ClusterMetadataCommand.CommitOpen(
                uuid, epoch, slot, begun.pid(), begun.commandIndex(), located));
        apply(
            new ClusterMetadataCommand.CloseExtents(
                uuid, epoch, begun.pids(), List.of(begun.commandIndex())));
      }
      apply(new ClusterMetadataCommand.EndLease(uuid, epoch));
    }
  }

  private ClusterMetadataCommandResult.Applied apply(ClusterMetadataCommand command) {
    return assertInstanceOf(ClusterMetadataCommandResult.Applied.class, state.apply(command));
  }

  interface Step<T> {
    T run() throws IOException;
  }

  static <T> T timed(String what, Step<T> step) throws IOException {
    var start = cpuTime();
    var result = step.run();
    LOG.log(System.Logger.Level.INFO, what + ": " + cpuTime().minus(start).toMillis() + " ms");
    return result;
  }

  private static Duration cpuTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }

  static long liveBytes() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
