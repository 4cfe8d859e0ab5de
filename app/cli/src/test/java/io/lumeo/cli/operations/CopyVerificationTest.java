package io.lumeo.cli.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.lvm.HostFixture;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Incomplete and diverged copies between two pools, on the command line.
class CopyVerificationTest {
  @TempDir Path directory;
  private HostFixture lumeo;
  private Path backup;

  @BeforeEach
  void copyASnapshot() throws IOException {
    lumeo = new HostFixture(directory, HostFixture.example());
    lumeo.now = Instant.now();
    lumeo.hasLvm = false;
    lumeo.environment.put("PWD", directory.toString());
    var home = directory.resolve("lumeo-data");
    backup = directory.resolve("backup");
    lumeo.ok("pool create --data-size 64M --dir " + home);
    lumeo.ok("pool create --data-size 64M --dir " + backup);
    lumeo.ok("volume create photos 4M");
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(home), null);
        var device = volumes.open("photos")) {
      device.write(0, MemorySegment.ofArray(new byte[65536]).fill((byte) 7));
      device.flush();
    }
    lumeo.ok("snapshot create photos@monday");
    lumeo.ok("snapshot copy photos@monday " + backup);
  }

  @Test
  void aComparisonFindsDamageThatCopiesShareAndTheNextCopyIsClean() throws IOException {
    lumeo.ok("snapshot create photos@tuesday");
    lumeo.fails(
        3, "no complete copy of photos@tuesday", "snapshot verify --copies tuesday " + backup);
    lumeo.ok("snapshot copy tuesday " + backup);
    assertThat(lumeo.ok("snapshot verify --copies photos " + backup)).contains("2 compared");
    Files.write(backup.resolve("pool.data"), new byte[] {1}, StandardOpenOption.WRITE);

    lumeo.fails(14, "pool/monday, pool/tuesday", "snapshot verify --copies tuesday " + backup);

    assertThat(lumeo.ok("snapshot list --dir " + backup)).containsPattern("monday +diverged");
    assertThat(lumeo.run("volume", "clone", "monday", "rescued", "--dir", backup.toString()).err())
        .contains("differs from its source");
    assertThat(lumeo.ok("snapshot copy tuesday " + backup))
        .contains("64 KiB transferred, a full copy");
    assertThat(lumeo.ok("snapshot show photos@latest --dir " + backup)).contains("tuesday.2");
    lumeo.ok("snapshot delete monday tuesday --dir " + backup);
    assertThat(lumeo.ok("snapshot verify --copies photos " + backup)).contains("1 compared");
  }

  @Test
  void anIncompleteCopyCanOnlyBeListedAndDeleted() throws IOException {
    try (var volumes = ThinVolumeManager.open(PoolFiles.in(backup), null)) {
      volumes.createVolume("half", 4 << 20, Set.of(VolumeTags.incompleteCopy(null)), null, null);
    }
    var there = " --dir " + backup;

    for (var list : List.of("volume list", "snapshot list")) {
      assertThat(lumeo.ok(list + there)).containsPattern("half +incomplete");
    }
    for (var use :
        List.of(
            "volume clone half other",
            "snapshot create half other",
            "snapshot restore half --to other",
            "snapshot verify half",
            "snapshot copy half " + directory.resolve("lumeo-data"),
            "volume resize half 8M --volume-only",
            "volume rename half other",
            "volume trim half",
            "volume export half",
            "volume mount half " + directory)) {
      lumeo.fails(4, "is an incomplete copy", use + there);
    }
    lumeo.ok("snapshot delete half" + there);
  }
}
