package io.lumeo.compatibility.lvm;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.agent.AgentFixture;
import io.lumeo.agent.JobRunRecord;
import io.lumeo.agent.runs.AutoExtendRun;
import io.lumeo.agent.runs.ResolvedPolicy;
import io.lumeo.agent.runs.SnapshotScheduler;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.compatibility.HostShell;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.storage.SpaceUsage;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.VolumeTags;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The policy of a new user on a linear volume of real LVM, with a clock that skips the days.
@Tag("lvm")
@Tag("agent")
@Tag("policies")
class ClassicSnapshotRotationIT {
  private static final int KEPT = 7;
  private static final int ROTATIONS = 10;

  @Test
  void sevenDailySnapshotsRotateAndGrowAndYieldToTheirOrigin(@TempDir Path directory)
      throws Exception {
    try (var guest = LvmGuest.boot(directory, 400);
        var agent = new AgentFixture(Files.createDirectories(directory.resolve("agent")))) {
      guest.shell(
          "vgremove -q vg; vgcreate -q -s 1m vg %s; lvcreate -q -y -L 50M -n x vg",
          guest.rig.disk(0));
      // Lazy initialization would write 3 MiB at a random moment, and overflow a store.
      guest.shell("mkfs.ext4 -q -E lazy_itable_init=0,lazy_journal_init=0 /dev/vg/x; mkdir /mnt/x");
      guest.mount("x");
      guest.shell("dd if=/dev/zero of=/mnt/x/file bs=1M count=2 conv=fsync");
      Files.writeString(
          directory.resolve("lumeo.yaml"),
          "state: %1$s/state\naudit: {file: %1$s/audit.jsonl}\nhosts: [{name: host, kind: lvm}]\n"
              .formatted(directory));
      var shell = new HostShell(guest.rig, directory);
      assertThat(shell.run("! lumeo policy add vg/x --hourly", "too many"))
          .contains("snapshot.perOrigin is 7");
      assertThat(shell.run("lumeo policy add vg/x --daily --keep 7", "the policy"))
          .contains("keeps the last 7", "up to 8 writes");
      assertThat(shell.run("! lumeo volume set vg/x --auto-extend", "the conflict"))
          .contains("--on-origin-growth");
      shell.run(
          "lumeo policy set x --on-origin-growth delete\nlumeo volume set vg/x --auto-extend",
          "the choice");

      var files = new StringBuilder();
      try (var written = Files.list(directory.resolve("conf.d"))) {
        for (var file : written.toList()) {
          files.append(Files.readString(file));
        }
      }
      var policies =
          agent.configure(files.toString()).policies().stream().map(ResolvedPolicy::of).toList();
      agent.time.set(Instant.now().plus(Duration.ofDays(1)));
      var system =
          new LvmStorageSystem(
              "host",
              guest.rig.commands(),
              directory,
              LvmDriverConfig.forStateDirectory(directory),
              agent.time,
              new Random(1));
      var context = agent.on(AgentFixture.host(system));
      var scheduler = new SnapshotScheduler(context);
      var growth = new AutoExtendRun(context);
      var next = scheduler.round(policies);
      for (var day = 1; day <= KEPT + ROTATIONS; day++) {
        agent.time.passUntil(next);
        next = scheduler.round(policies);
        assertThat(snapshots(system)).hasSize(Math.min(day, KEPT));
        // A week of these would overflow a store of 20 %, which is 10 MiB.
        guest.shell(
            "yes %d | dd of=/mnt/x/file bs=1536K count=1 seek=%d iflag=fullblock conv=notrunc,fsync",
            day, day % 8);
        assertThat(growth.run(system.inventory()).result()).isEqualTo(JobRunRecord.Result.DONE);
        assertThat(snapshots(system)).allMatch(it -> it.health().isOk());
      }
      assertThat(agent.results("snapshot.create"))
          .hasSize(KEPT + ROTATIONS)
          .containsOnly(AuditResult.DONE);
      assertThat(agent.results("snapshot.delete"))
          .hasSize(ROTATIONS)
          .containsOnly(AuditResult.DONE);
      assertThat(agent.results("grow.snapshot-store"))
          .hasSizeGreaterThan(ROTATIONS)
          .containsOnly(AuditResult.DONE);
      var kept = snapshots(system);
      assertThat(kept.getLast().data())
          .extracting(SpaceUsage::sizeBytes)
          .isEqualTo(10 * LvmGuest.MIB);
      assertThat(kept.getFirst().data().usedBytes()).isGreaterThan(10 * LvmGuest.MIB);
      // The oldest was taken before the write of day 11, so it has that of day 3 in its place.
      assertThat(
              guest.output(
                  "mkdir /mnt/old; mount -o ro,noload %s /mnt/old; dd if=/mnt/old/file bs=1536K skip=3 count=1 status=none | head -n 1; umount /mnt/old",
                  kept.getFirst().path()))
          .isEqualTo("3");

      guest.shell("fallocate -l 22M /mnt/x/more; sync");
      agent.time.pass(Duration.ofHours(1));
      assertThat(growth.run(system.inventory()).result()).isEqualTo(JobRunRecord.Result.DONE);
      assertThat(guest.mib("x")).isGreaterThan(50);
      assertThat(snapshots(system)).singleElement().matches(it -> it.health().isOk());
    }
  }

  private static List<Volume> snapshots(StorageSystem system) throws StorageException {
    return system.basicInventory().volumes().stream()
        .filter(it -> it.isSnapshot() && !VolumeTags.isInTrash(it.tags()))
        .sorted(Comparator.comparing(Volume::name))
        .toList();
  }
}
