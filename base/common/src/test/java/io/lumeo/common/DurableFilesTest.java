package io.lumeo.common;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableFilesTest {
  @TempDir Path directory;

  @Test
  void overwriteAndRenameReplaceAllContent() throws IOException {
    var file = Files.writeString(directory.resolve("file"), "the old content");
    var next = Files.writeString(directory.resolve("file.new"), "left by a crash");
    DurableFiles.write(next, "new".getBytes(UTF_8));
    DurableFiles.rename(next, file);
    assertThat(file).hasContent("new");
    assertThat(next).doesNotExist();
  }

  @Test
  void aLinkIsNotWrittenThrough() throws IOException {
    var target = Files.writeString(directory.resolve("target"), "precious");
    var link = Files.createSymbolicLink(directory.resolve("link"), target);
    assertThatThrownBy(() -> DurableFiles.write(link, new byte[1])).isInstanceOf(IOException.class);
    assertThat(target).hasContent("precious");
  }

  @Test
  void failedWriteLeavesTheOldFileAndNothingElse() throws IOException {
    var file = Files.writeString(directory.resolve("file"), "old");

    assertThatThrownBy(() ->
            DurableFiles.export(
                file,
                out -> {
                  out.write(1);
                  throw new IOException("full");
                }))
        .hasMessage("full");
    assertThatThrownBy(() -> DurableFiles.create(file, "rw-------", out -> out.write(1)))
        .isInstanceOf(FileAlreadyExistsException.class);

    assertThat(file).hasContent("old");
    assertThat(directory.toFile().list()).containsExactly("file");
  }

  @Test
  void exportKeepsAFilePrivateAndADeviceInPlace() throws IOException {
    var file = directory.resolve("file");
    var device = Files.createSymbolicLink(directory.resolve("device"), Path.of("/dev/null"));
    DurableFiles.create(file, "rw-------", OutputStream::close);

    DurableFiles.export(file, out -> out.write("new".getBytes(UTF_8)));
    DurableFiles.export(device, out -> out.write(1));

    assertThat(file).hasContent("new");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(device).isSymbolicLink();
  }
}
