package io.lumeo.lvm.execution;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.testing.SeededTest;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Tests backup names, driver settings and LVM error classification.
class BackupNameAndErrorTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

  @Test
  void backupNamesRoundTrip() {
    var name =
        new LvmMetadataBackupName(
            "vg-1.x", 12, "extend-volume", PlanId.generate(NOW, new Random(1)));
    assertThat(name.fileName()).startsWith("vg-1.x.00000012.extend-volume.").endsWith(".vg");
    assertThat(LvmMetadataBackupName.parse(name.fileName())).contains(name);
    assertThat(LvmMetadataBackupName.parse("notes.txt")).isEmpty();
  }

  @SeededTest(seeds = 100)
  void theNewestBackupsAndThoseOfTheLastDaysAreKept(Random random) {
    int kept = 1 + random.nextInt(10);
    int days = random.nextInt(40);
    var names = new ArrayList<String>();
    for (int i = 0; i < 30; i++) {
      var age = Duration.ofHours(random.nextInt(24 * 60));
      var id = PlanId.generate(NOW.minus(age), random);
      names.add(
          new LvmMetadataBackupName(random.nextBoolean() ? "vg" : "vg2", i, "trash", id)
              .fileName());
    }
    names.add("mine.vg");
    var expired = LvmMetadataBackupName.expired(names, "vg", kept, days, NOW);
    var left = new ArrayList<>(names);
    left.removeAll(expired);
    assertThat(expired).allMatch(name -> name.startsWith("vg."));
    assertThat(left).contains("mine.vg");
    var ours = left.stream().filter(name -> name.startsWith("vg.")).toList();
    assertThat(expired.isEmpty() || ours.size() >= kept).isTrue();
    var horizon = NOW.minus(Duration.ofDays(days));
    assertThat(expired)
        .allMatch(name ->
            LvmMetadataBackupName.parse(name).orElseThrow().plan().timestamp().isBefore(horizon));
  }

  @Test
  void rejectsInvalidSettings() {
    var path = Path.of("/x");
    assertThatThrownBy(() -> new LvmDriverConfig(51, path, 1, 1, path))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> new LvmDriverConfig(5, Path.of("x"), 1, 1, path))
        .isInstanceOf(IllegalArgumentException.class);
  }

  /// As lvm2 2.03.16 wrote them.
  @Test
  void classifiesLvmErrors() {
    check(
        "  Insufficient free space: 30 extents needed, but only 9 available",
        StorageException.OutOfSpace.class,
        "84 MiB");
    check(
        "  Cannot create new thin volume, free space in thin pool vg/p reached threshold.",
        StorageException.OutOfSpace.class,
        "extend the thin pool");
    check("  Volume group \"x\" not found", StorageException.NotFound.class, "rescan the host");
    check(
        "  Snapshot origin volumes can be resized only while inactive: try lvchange -an.",
        StorageException.Refused.class,
        "remove its snapshots");
    check(
        "  Unable to merge invalidated snapshot LV vg/s.", StorageException.Refused.class, "lost");
    check(
        "  Logical volume vg/a contains a filesystem in use.",
        StorageException.Busy.class,
        "close");
    check(
        "Do you really want to? [y/n]: [n]\n  Aborted.",
        StorageException.CommandFailed.class,
        "prompt was declined");
    check(
        "  Logical Volume \"a\" already exists in volume group \"vg\"",
        StorageException.CommandFailed.class,
        "already exists");
    check(
        "  New size given (5 extents) not larger than existing size (9 extents)",
        StorageException.CommandFailed.class,
        "not larger");
    check(
        "  device-mapper: suspend ioctl on  (254:5) failed: Device or resource busy\n  Aborting. Manual intervention required.",
        StorageException.Busy.class,
        "is already frozen");
    check(
        "No key available with this passphrase.",
        StorageException.CommandFailed.class,
        RemedyAction.UNLOCK_VOLUME.of("GROUP/NAME", "FILE").command());
    check("  Oops.", StorageException.CommandFailed.class, "Oops");
    for (var said :
        List.of(
            "Insufficient free space: 30 extents needed, but only 9 available",
            "Volume group \"vg\" has insufficient free space (9 extents): 30 required.")) {
      var space = LvmErrorClassifier.failure(said, "x", "y", 4 << 20);
      assertThat(((StorageException.OutOfSpace) space).missingBytes()).isEqualTo(84L << 20);
    }
  }

  private static void check(String said, Class<? extends StorageException> type, String message) {
    var failure = LvmErrorClassifier.failure(said, "extend vg/a", said.strip(), 4 << 20);
    assertThat(failure).isInstanceOf(type);
    assertThat(failure.getMessage()).contains("extend vg/a").doesNotContain("\n");
    if (!message.equals("84 MiB")) {
      assertThat(failure.getMessage()).contains(message);
    }
  }
}
