package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.pools.NbdExportController;
import io.lumeo.pools.NbdExportView;
import io.lumeo.pools.PoolHandle;
import io.lumeo.storage.plan.Change;
import io.lumeo.thin.volume.ThinVolume;
import io.lumeo.thin.volume.ThinVolumeManager.SnapshotRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Counts the volumes whose state a server reads.
class RequestCostTest extends RestServerTestBase {
  private final AtomicInteger volumesRead = new AtomicInteger();

  @Test
  void theChangesOfAPolicyRunDoNotReadEarlierSnapshots() throws IOException {
    serve(new PoolHandle(local.volumes(), new CountingExports()).nonClosingView());
    var volume = local.volumes().createVolume("v", GIB, Set.of(), null, null);
    int withNone = takeAndDelete(volume, "first");

    local
        .volumes()
        .createSnapshots(
            IntStream.range(0, 100)
                .mapToObj(i -> new SnapshotRequest("old" + i, volume.id(), Set.of()))
                .toList());

    assertThat(takeAndDelete(volume, "second")).isPositive().isEqualTo(withNone);
  }

  private int takeAndDelete(ThinVolume volume, String name) throws IOException {
    volumesRead.set(0);
    var pool = local.volumes();
    apply(new Change.CreateSnapshot(pool.uuid(volume), name, null, true, true, new TreeSet<>()));
    apply(new Change.Trash(pool.uuid(pool.get(name)), Duration.ofDays(1)));
    return volumesRead.get();
  }

  private void apply(Change change) throws IOException {
    remote.apply(remote.plan(change), ProgressMonitor.none());
  }

  /// The driver asks for the clients of each volume that it reads.
  private final class CountingExports implements NbdExportController {
    @Override
    public List<NbdExportView> exports() {
      return List.of();
    }

    @Override
    public List<NbdExportView> exports(List<ThinVolume> among) {
      volumesRead.addAndGet(among.size());
      return List.of();
    }
  }
}
