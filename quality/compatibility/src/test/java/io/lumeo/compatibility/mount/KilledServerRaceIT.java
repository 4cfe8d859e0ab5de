package io.lumeo.compatibility.mount;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.compatibility.LumeoUpProcess;
import io.lumeo.testing.ExternalTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Races unaligned writes, trims, snapshots and kills of the server below an attached device, which
/// must notice none of them. Needs root.
@Tag("thin")
@Tag("nbd")
@Tag("host")
class KilledServerRaceIT {
  /// Each round writes new contents, and the trimmed range shares a data block with them.
  private static final String WORKLOAD =
      """
      until [ -e "$1" ]; do
        fio --name=race --filename="$0" --ioengine=libaio --direct=1 --iodepth=32 --rw=randwrite \
          --offset=1000k --size=16M --bsrange=512-96k --verify=crc32c --randrepeat=0 \
          --verify_state_save=0 >/dev/null &
        yes | dd of="$0" bs=1000k count=1 iflag=fullblock oflag=direct status=none
        blkdiscard --force --length=1000KiB "$0" 2>/dev/null
        dd if="$0" bs=1000k count=1 iflag=direct status=none | cmp --bytes=1000KiB - /dev/zero
        wait $!
        echo verified
      done
      """;

  @TempDir private Path scratch;

  @ParameterizedTest
  @CsvSource({"ext4, 512", "xfs, 4096"})
  void everyReadReturnsTheLastWrite(String type, int sectorBytes) throws IOException {
    var image = scratch.resolve("image");
    var disk = Files.createDirectory(scratch.resolve("disk"));
    run("truncate", "--size=1G", image);
    var loop = run("losetup", "--find", "--show", "--sector-size=" + sectorBytes, image);
    try {
      run("mkfs." + type, "-q", loop);
      run("mount", loop, disk);
      try {
        race(disk.resolve("pool"));
      } finally {
        run("umount", "--lazy", disk);
      }
    } finally {
      run("losetup", "--detach", loop);
    }
  }

  private void race(Path pool) throws IOException {
    var server = LumeoUpProcess.in(pool);
    var stop = scratch.resolve("stop");
    try {
      var device = server.run("volume", "attach", "vol0").expectSuccess().stdout().strip();
      try (var workload = ExternalTool.named("sh").start("-ec", WORKLOAD, device, stop)) {
        for (int round = 0; round < 3; round++) {
          server.run("snapshot", "create", "vol0", "s" + round).expectSuccess();
          long verified = workload.output().lines().count();
          workload.await(() -> workload.output().lines().count() > verified);
          workload.await(() -> isWriting(device));
          server.kill();
          server = server.restart();
        }
        Files.createFile(stop);
        assertThat(workload.awaitEnd()).as(workload::output).isZero();
      }
      server.run("volume", "detach", "vol0").expectSuccess();
      assertThat(server.run("pool", "scrub").expectSuccess().stdout()).contains("no damage found");
    } finally {
      server.run("volume", "detach", "vol0", "--force", "--yes");
      server.close();
    }
  }

  private static boolean isWriting(String device) {
    var counts = run("cat", "/sys/block/%s/inflight".formatted(Path.of(device).getFileName()));
    return Integer.parseInt(counts.split(" +", -1)[1]) > 1;
  }

  private static String run(String program, Object... arguments) {
    return ExternalTool.named(program).run(arguments).expectSuccess().stdout().strip();
  }
}
