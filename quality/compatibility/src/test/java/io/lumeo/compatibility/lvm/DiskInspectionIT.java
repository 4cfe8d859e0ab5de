package io.lumeo.compatibility.lvm;

import static io.lumeo.storage.content.SnapshotInspectionReport.Verdict.FAILED;
import static io.lumeo.storage.content.SnapshotInspectionReport.Verdict.NOT_VERIFIABLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.DeviceFileSystemInspector;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionReport.CheckOutcome;
import io.lumeo.storage.content.SnapshotInspectionReport.Verdict;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.testing.ExternalTool;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests inspection of a partitioned disk with this machine's kernel. Needs root and loop devices.
@Tag("lvm")
@Tag("commands")
class DiskInspectionIT {
  private static final long SUPERBLOCK = (2 << 20) + 1024;

  @TempDir Path directory;

  /// Some kernels allocate namespace IDs per CPU. In one of the two rounds the inspection's ID is
  /// then lower than the container's, so the namespace could not be bound to a file.
  @Test
  void itWorksInAMountNamespaceThatIsNotTheHosts() throws Exception {
    var image = PartitionedDisk.image(directory);
    var processors = processors();
    for (var order : List.of(processors, processors.reversed())) {
      var container =
          ScriptedCommandRunner.answering(command -> {
            var words = new ArrayList<>(List.of("taskset", "-c", order.getFirst()));
            words.addAll(List.of("unshare", "--mount", "taskset", "-c", order.getLast()));
            assertThat(command.arguments())
                .as("no file holds a namespace, also where this kernel would allow it")
                .noneMatch(word -> word.equals("nsenter") || word.startsWith("--mount="));
            words.addAll(command.arguments());
            return LocalCommandRunner.direct()
                .run(HostCommand.of(words).withTimeout(command.timeout()));
          });
      var out = Files.createTempDirectory(directory, "out");
      PartitionedDisk.expect(inspect(container, image, out), out);
    }
    assertThat(directory.resolve("look")).doesNotExist();
  }

  private static List<String> processors() throws IOException {
    var status = Files.readString(Path.of("/proc/self/status"));
    return List.of(status.replaceFirst("(?s).*Cpus_allowed_list:\\s*(\\S+).*", "$1").split("[-,]"));
  }

  @Test
  void aDestroyedSuperblockIsDamageAndAnUnknownFeatureIsNot() throws Exception {
    var image = PartitionedDisk.image(directory);
    ExternalTool.named("debugfs")
        .run("-w", "-R", "feature FEATURE_I30", image + "?offset=2097152")
        .expectSuccess();
    var tooNew = inspect(LocalCommandRunner.direct(), image, directory);
    assertThat(tooNew.verdict()).as(tooNew.toString()).isEqualTo(NOT_VERIFIABLE);

    image = PartitionedDisk.image(Files.createDirectory(directory.resolve("another")));
    try (var file = new RandomAccessFile(image.toFile(), "rw")) {
      file.seek(SUPERBLOCK);
      file.write(new byte[1024]);
    }
    assertThat(inspect(LocalCommandRunner.direct(), image, directory).checksWith(FAILED))
        .extracting(CheckOutcome::check)
        .contains("partition 2: check the file system");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          FAILED         | XFS whose      | truncate -s 300M d; mkfs.xfs -q -l size=64m d; zero 0 2048
          FAILED         | backup GPT     | table gpt; zero 0 2048
          FAILED         | protective MBR | table gpt; zero 1 40; zero 32700 68
          FAILED         | at 1 MiB       | table dos; mkfs.ext4 -q -F -E offset=1048576 d 4M; zero 0 1
          NOT_VERIFIABLE | no known       | truncate -s 16M d
          NOT_VERIFIABLE | no known       | seq 1000000 >d
          NOT_VERIFIABLE | no known       | seq 1000 >d
          NOT_VERIFIABLE | no known       | truncate -s 16M d; mkfs.ext4 -q -F -E offset=3149824 d 4M
          NOT_VERIFIABLE | empty          | truncate -s 16M d; echo label: gpt >t; sfdisk -q --no-tell-kernel d <t
          """)
  void aLostSignatureIsDamageAndRawDataIsNot(Verdict verdict, String detail, String making)
      throws StorageException {
    var script =
        """
        cd "$1"; PATH=$PATH:/usr/sbin:/sbin
        zero() { dd if=/dev/zero of=d seek="$1" count="$2" conv=notrunc; }
        table() { truncate -s 16M d; echo 1M,4M | sfdisk -q --no-tell-kernel -X "$1" d; }
        """;
    ExternalTool.named("sh").run("-ec", script + making, "sh", directory).expectSuccess();
    var request = new SnapshotInspectionRequest("", true, List.of(), Map.of(), List.of(), null);
    var found =
        new DeviceFileSystemInspector(
                new HostCommandRunner(LocalCommandRunner.direct()), directory.resolve("look"))
            .inspect(directory.resolve("d").toString(), true, request, ProgressMonitor.none());
    assertThat(found.checks()).singleElement().asString().contains(verdict.name(), detail);
  }

  private SnapshotInspectionReport inspect(CommandRunner commands, Path image, Path out)
      throws StorageException {
    return new DeviceFileSystemInspector(new HostCommandRunner(commands), directory.resolve("look"))
        .inspect(image.toString(), true, PartitionedDisk.request("", out), ProgressMonitor.none());
  }
}
