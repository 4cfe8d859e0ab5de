package io.lumeo.common.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the encodings in which editors save a file.
class EditedTextTest {
  private static final Path FILE = Path.of("lumeo.yaml");
  private static final String TEXT = "title: Büro\r\n";

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aByteOrderMarkSelectsTheEncoding(Charset charset) throws IOException {
    assertThat(EditedText.decode(FILE, ("\uFEFF" + TEXT).getBytes(charset))).isEqualTo(TEXT);
  }

  @Test
  void aShortOrEmptyFileIsRead() throws IOException {
    assertThat(EditedText.decode(FILE, new byte[0])).isEmpty();
    assertThat(EditedText.decode(FILE, new byte[] {'a'})).isEqualTo("a");
  }

  @Test
  void aCodePageIsRefused() {
    assertThatThrownBy(() -> EditedText.decode(FILE, TEXT.getBytes(StandardCharsets.ISO_8859_1)))
        .hasMessage("lumeo.yaml is not UTF-8 text; save it as UTF-8");
  }
}
