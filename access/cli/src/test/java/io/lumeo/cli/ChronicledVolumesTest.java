package io.lumeo.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.pools.LocalVolumes;
import io.lumeo.pools.SnapshotRequest;
import io.lumeo.pools.VolumeChange;
import io.lumeo.pools.VolumeRequest;
import io.lumeo.thin.PoolFiles;
import io.lumeo.thin.PoolOptions;
import io.lumeo.thin.Progress;
import io.lumeo.thin.Volumes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChronicledVolumesTest {
  private static final long MIB = 1 << 20;

  @Test
  void everyChangeIsWrittenDownAndWhatFailedWithWhy(@TempDir Path directory) throws Exception {
    var files = PoolFiles.in(directory);
    Volumes.create(files, new Volumes.Format(64 << 10, 32 * MIB, 0, PoolOptions.DEFAULT)).close();
    var seen = new ArrayList<Chronicle.Doing>();
    try (var pool =
        new ChronicledVolumes(LocalVolumes.open(files), directory, (_, _, _) -> seen::addAll)) {
      pool.create(VolumeRequest.empty("a", MIB));
      assertThatThrownBy(() -> pool.create(VolumeRequest.empty("a", MIB)))
          .isInstanceOf(StorageException.AlreadyExists.class);
      pool.snapshot(List.of(new SnapshotRequest("s", "a", List.of())));
      assertThatThrownBy(() -> pool.snapshot(List.of(new SnapshotRequest("t", "x", List.of()))))
          .isInstanceOf(StorageException.NotFound.class);
      pool.change("a", VolumeChange.name("b"));
      pool.rollback("b", "s", Progress.NONE);
      pool.trim("b", Progress.NONE);
      pool.message("set_transaction_id 0 1");
      pool.delete("s", Progress.NONE);
    }

    assertThat(seen)
        .extracting(doing -> doing.verb() + " " + doing.object())
        .containsExactly(
            "volume.create volumes/a",
            "volume.create volumes/a",
            "snapshot.create snapshots/s",
            "snapshot.create snapshots/t",
            "volume.change volumes/a",
            "volume.rollback volumes/b",
            "volume.trim volumes/b",
            "pool.message pools/pool",
            "snapshot.delete snapshots/s");
    assertThat(seen.get(1).failure()).contains("'a'");
    assertThat(seen.get(1).difference().after()).isEmpty();
    assertThat(seen.remove(3).failure()).contains("'x'");
    assertThat(seen.get(3).difference().before()).containsEntry("name", "a");
    assertThat(seen.get(3).difference().after()).containsEntry("name", "b");
    assertThat(seen).extracting(Chronicle.Doing::uuid).doesNotContain("");
  }
}
