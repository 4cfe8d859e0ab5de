package io.lumeo.lvm.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.commands.HostCommand;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.commands.helper.CommandAllowlist;
import io.lumeo.lvm.HostCommands;
import io.lumeo.lvm.health.FileSystemSpan.Query;
import io.lumeo.testing.ScriptedCommands;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Superblocks as the file systems' own tools write them.
class SuperblockIT {
  @TempDir Path directory;
  private final HostCommands host = new HostCommands(LocalCommandRunner.direct());

  @Test
  void itSaysHowFarAFileSystemReaches() throws Exception {
    var small = made("small", 8L << 20, "mkfs.ext4", "-q", "-F", "-b", "1024", "-O", "^64bit");

    var xfs = made("xfs", 512L << 20, "mkfs.xfs", "-q", "-f");
    var found = Superblock.read(host, List.of(small, xfs));
    assertThat(found.get(small).span("ext4")).hasValue(8L << 20);
    assertThat(found.get(small).span("xfs")).isEmpty();
    assertThat(found.get(xfs).span("xfs")).hasValue(512L << 20);
    assertThat(found.get(xfs).span("ext4")).isEmpty();
    // One unreadable device invalidates the entire batch.
    assertThat(Superblock.read(host, List.of(small, small + "-gone", xfs))).isEmpty();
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
    var queries = new ArrayList<Query>();
    for (int i : IntStream.range(0, 20).toArray()) {
      var link = Files.createSymbolicLink(directory.resolve("v" + i), Path.of(image));
      queries.add(new Query("ext4", link.toString(), false));
    }
    var heads = ScriptedCommands.answering(host.commands()::run);
    assertThat(FileSystemSpan.ask(new HostCommands(heads), queries))
        .hasSize(20)
        .allSatisfy((question, span) -> assertThat(span).isEqualTo(8L << 20));
    assertThat(heads.ran()).hasSize(1);
    assertThat(CommandAllowlist.allows(Superblock.command(List.of("/dev/vg/a", "/dev/vg/b")))).isTrue();
  }
}
