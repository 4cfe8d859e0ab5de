package io.lumeo.compatibility.lvm;

import static io.lumeo.storage.content.SnapshotInspectionReport.Verdict.FAILED;
import static io.lumeo.storage.content.SnapshotInspectionReport.Verdict.NOT_VERIFIABLE;
import static io.lumeo.storage.content.SnapshotInspectionReport.Verdict.PASSED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionReport.CheckOutcome;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.testing.ExternalTool;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// The disk of a virtual machine in 16 MiB: a GPT with a boot loader, a root file system, and swap.
public final class PartitionedDisk {
  private static final String SUM =
      "458417e207076307e3f131d19bf5f67c6423a3298beb4af6a196f61849ae0157";

  private PartitionedDisk() {}

  /// Creates the disk image in a directory.
  public static Path image(Path directory) {
    var script =
        """
        cd "$1"; PATH=$PATH:/usr/sbin:/sbin
        mkdir -p guest-root/etc
        echo was here >guest-root/etc/sentinel
        ln -s /etc guest-root/settings
        truncate -s 16M guest.img
        printf 'label: gpt\\n1M,1M\\n2M,10M\\n12M,1M,S\\n' | sfdisk -q --no-tell-kernel guest.img
        mkfs.ext4 -q -F -b 1024 -E offset=2097152,nodiscard -d guest-root guest.img 10M
        rm guest-root/settings
        truncate -s 1M guest.swap
        mkswap guest.swap
        dd if=guest.swap of=guest.img bs=1M seek=12 conv=notrunc
        """;
    ExternalTool.named("sh").run("-ec", script, "sh", directory).expectSuccess();
    return directory.resolve("guest.img");
  }

  /// Requests every check, through a link that would resolve to the host's `/etc` on the host.
  public static SnapshotInspectionRequest request(String snapshot, Path out) {
    return new SnapshotInspectionRequest(
        snapshot,
        true,
        List.of("/settings/passwd"),
        Map.of("/settings/sentinel", SUM),
        List.of("2:/etc/sentinel"),
        out);
  }

  /// Asserts the expected result of [#request].
  public static void expect(SnapshotInspectionReport found, Path out) {
    assertThat(found.checks())
        .as(found.toString())
        .extracting(CheckOutcome::check, CheckOutcome::verdict)
        .containsExactly(
            tuple("partition 1: check the file system", NOT_VERIFIABLE),
            tuple("partition 2: check the file system", PASSED),
            tuple("partition 3: check the file system", NOT_VERIFIABLE),
            tuple("find /settings/passwd", FAILED),
            tuple("checksum of /settings/sentinel", PASSED),
            tuple("copy 2:/etc/sentinel", PASSED));
    assertThat(out.resolve("sentinel")).hasContent("was here");
  }
}
