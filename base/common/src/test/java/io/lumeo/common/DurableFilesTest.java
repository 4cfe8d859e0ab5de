package io.lumeo.common;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
}
