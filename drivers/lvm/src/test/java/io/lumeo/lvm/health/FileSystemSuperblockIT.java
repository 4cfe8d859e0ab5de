package io.lumeo.lvm.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.commands.HostCommand;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.helper.CommandAllowlist;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.health.FileSystemSizeReader.SizeQuery;
import io.lumeo.testing.ScriptedCommandRunner;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Superblocks as the file systems' own tools write them.
class FileSystemSuperblockIT {
  @TempDir Path directory;
  private final HostCommandRunner host = new HostCommandRunner(LocalCommandRunner.direct());

  @Test
  void readsTheFileSystemSize() throws Exception {
    var small = made("small", 8L << 20, "mkfs.ext4", "-q", "-F", "-b", "1024", "-O", "^64bit");

    var xfs = made("xfs", 512L << 20, "mkfs.xfs", "-q", "-f");
    var found = SuperblockReader.read(host, List.of(small, xfs));
    assertThat(found.get(small).sizeBytes("ext4")).hasValue(8L << 20);
    assertThat(found.get(small).sizeBytes("xfs")).isEmpty();
    assertThat(found.get(xfs).sizeBytes("xfs")).hasValue(512L << 20);
    assertThat(found.get(xfs).sizeBytes("ext4")).isEmpty();
    // One unreadable device invalidates the entire batch.
    assertThat(SuperblockReader.read(host, List.of(small, small + "-gone", xfs))).isEmpty();
  }

  private String made(String name, long bytes, String... command) throws Exception {
    var file = directory.resolve(name);
    try (var image = new RandomAccessFile(file.toFile(), "rw")) {
      image.setLength(bytes);
    }
    var all = new ArrayList<>(List.of(command));
    all.add(file.toString());
    host.expectSuccess(HostCommand.of(all));
    return file.toString();
  }

  @Test
  void manyAreReadByOneProcess() throws Exception {
    var image = made("one", 8L << 20, "mkfs.ext4", "-q", "-F");
    var queries = new ArrayList<SizeQuery>();
    for (int i : IntStream.range(0, 20).toArray()) {
      var link = Files.createSymbolicLink(directory.resolve("v" + i), Path.of(image));
      queries.add(new SizeQuery("ext4", link.toString(), false));
    }
    var heads = ScriptedCommandRunner.answering(host.commands()::run);
    assertThat(FileSystemSizeReader.read(new HostCommandRunner(heads), queries))
        .hasSize(20)
        .allSatisfy((question, span) -> assertThat(span).isEqualTo(8L << 20));
    assertThat(heads.executed()).hasSize(1);
    assertThat(CommandAllowlist.allows(SuperblockReader.command(List.of("/dev/vg/a", "/dev/vg/b"))))
        .isTrue();
  }
}
