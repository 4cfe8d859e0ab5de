package io.lumeo.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.IoRecorder;
import io.lumeo.pools.NbdExportController;
import io.lumeo.pools.NbdExportView;
import io.lumeo.pools.PoolHandle;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PoolMetricsExporterTest {
  /// Has counters for every volume and snapshot.
  private record AllUsed(ThinVolumeManager volumes) implements NbdExportController {
    @Override
    public List<NbdExportView> exports() {
      return List.of();
    }

    @Override
    public Optional<Map<String, IoCounters>> ioCounters() {
      return Optional.of(
          volumes.list().stream()
              .collect(Collectors.toMap(volumes::uuid, _ -> new IoRecorder().counters())));
    }
  }

  @Test
  void snapshotsHaveNoHistograms(@TempDir Path directory) throws IOException {
    var format =
        new ThinVolumeManager.FormatOptions(64 << 10, 16 << 20, 4 << 20, PoolOptions.DEFAULT);
    var volumes = ThinVolumeManager.create(PoolFiles.in(directory), format);
    var page = new ByteArrayOutputStream();
    try (var pool = new PoolHandle(volumes, new AllUsed(volumes))) {
      volumes.createVolume("db", 1 << 20, Set.of(), null, null);
      volumes.createSnapshot("nightly", "db", Set.of());
      new PoolMetricsExporter(pool, "1").page().writeTo(page);
    }

    assertThat(page.toString(UTF_8)).contains("export=\"db\"").doesNotContain("export=\"nightly\"");
  }
}
