package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.create;
import static io.lumeo.cluster.metadata.ModelCluster.image;
import static io.lumeo.cluster.metadata.ModelCluster.options;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.VolumeChange;
import io.lumeo.testing.Nightly;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ScaleTest {
  private static final System.Logger LOG = System.getLogger(ScaleTest.class.getName());
  private static final int SLOTS = 100;

  private final ModelCluster cluster = ModelCluster.of(Geometry.STANDARD, 12, 1_000_000);
  private final ClusterState state = cluster.state;

  @Test
  void aLargeScanGoesInStepsAndALargeStateIsSavedInFrames() throws IOException {
    fill(100);
    for (int volume = 0; volume < 90; volume++) {
      apply(cluster.command(new VolumeChange.Delete("#v" + volume)));
    }
    assertEquals(List.of(), state.violations());

    apply(new Command.Scan());
    assertTrue(state.scanIsUnfinished());
    cluster.scan();
    assertEquals(1000, state.extentCount());
    assertFalse(state.scanIsDue());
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
      timed("scan step", () -> state.apply(new Command.Scan()));
    } while (state.scanIsUnfinished());
    timed("datanode down", () -> state.apply(new Command.SetLiveness("d1", false)));
    timed("all volumes", () -> state.volumes(null, 10_000));
    var image = timed("save", () -> image(state));
    var loaded = new ClusterState(Geometry.STANDARD);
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
              create("v" + volume, SLOTS * Geometry.STANDARD.extentBytes(), options(3, true))));
      long epoch = apply(new Command.GrantLease(uuid, "g", "g:1", 1, 1)).decision();
      for (int slot = 0; slot < SLOTS; slot++) {
        var begun = apply(new Command.BeginOpen(uuid, epoch, slot));
        var located = cluster.extent(begun.pid()).located();
        apply(new Command.CommitOpen(uuid, epoch, slot, begun.pid(), begun.decision(), located));
        apply(new Command.CloseExtents(uuid, epoch, begun.pids(), List.of(begun.decision())));
      }
      apply(new Command.EndLease(uuid, epoch));
    }
  }

  private Outcome.Applied apply(Command command) {
    return assertInstanceOf(Outcome.Applied.class, state.apply(command));
  }

  interface Step<T> {
    T run() throws IOException;
  }

  static <T> T timed(String what, Step<T> step) throws IOException {
    var start = processorTime();
    var result = step.run();
    LOG.log(
        System.Logger.Level.INFO, what + ": " + processorTime().minus(start).toMillis() + " ms");
    return result;
  }

  private static Duration processorTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }

  static long liveBytes() {
    System.gc();
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
