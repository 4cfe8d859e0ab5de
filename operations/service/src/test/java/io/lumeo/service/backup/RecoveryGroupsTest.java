package io.lumeo.service.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.copies.backup.BackupVersion;
import io.lumeo.copies.backup.RecoveryManifest;
import io.lumeo.copies.backup.VolumeBackup;
import io.lumeo.storage.property.PropertyValues;
import io.lumeo.testing.SeededTest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// The backups of 0.2.0 do not name their groups. `RandomMachineRecoveryIT` covers those that do.
class RecoveryGroupsTest {
  private static final String CONFIGURATION =
      """
      hosts: [{name: local, kind: pool, directory: /srv/pool}]
      repositories: [{name: vault, address: /srv/vault, passwordFile: /srv/password}]
      policies: [{id: db, volumes: [{name: "*"}], together: true, schedule: "@daily", backups: [{name: vault}]}]
      """;
  private static final List<String> VOLUMES = List.of("data", "index", "wal");

  @SeededTest(seeds = 20)
  void theNewestRunWithAllUploadsIsSelected(Random random) throws StorageException {
    var backups = new ArrayList<VolumeBackup>();
    int newestComplete = 0;
    for (int run = 0; run < 6; run++) {
      int before = backups.size();
      for (var volume : VOLUMES) {
        if (run == 0 || random.nextInt(4) > 0) {
          backups.add(backup(volume, run, backups.size()));
        }
      }
      newestComplete = backups.size() - before == VOLUMES.size() ? run : newestComplete;
    }

    var selection = select(backups);

    assertThat(selection.volumes().values())
        .hasSameSizeAs(VOLUMES)
        .extracting(VolumeBackup::snapshot)
        .containsOnly("run" + newestComplete);
    assertThat(selection.inconsistent()).isEmpty();
  }

  @Test
  void volumesWithoutACommonRunAreReported() throws StorageException {
    assertThat(select(List.of(backup("data", 0, 0), backup("wal", 1, 1))).inconsistent())
        .hasSize(2);
  }

  private static RecoverySelection select(List<VolumeBackup> backups) throws StorageException {
    var newest = new TreeMap<String, VolumeBackup>();
    var properties = new HashMap<String, RecoveryManifest.VolumeProperties>();
    for (var backup : backups) {
      var name = backup.volume();
      newest.put(name, backup);
      properties.put(
          name,
          new RecoveryManifest.VolumeProperties(
              name, name, new TreeSet<>(), PropertyValues.NONE, List.of(), null));
    }
    var manifest =
        Optional.of(
            new RecoveryManifest(
                "local",
                "vault",
                List.copyOf(properties.values()),
                null,
                List.of(CONFIGURATION),
                null));
    var selection =
        new RecoverySelection(
            manifest,
            newest,
            properties,
            backups,
            List.of(),
            List.of(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>());
    new RecoveryGroups(manifest, backups, Instant.ofEpochSecond(100)).apply(selection, _ -> false);
    return selection;
  }

  private static VolumeBackup backup(String volume, int run, long upload) {
    var id = "%064x".formatted(upload);
    return new VolumeBackup(
        id,
        "local",
        volume,
        "run" + run,
        volume,
        volume + run,
        Instant.ofEpochSecond(run),
        1,
        1,
        "db.to.vault",
        id,
        volume,
        (long) run,
        new BackupVersion("a", "b", Map.of("a", upload + 1)),
        null,
        false,
        false,
        null);
  }
}
