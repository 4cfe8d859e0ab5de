package io.lumeo.common.text;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/// Decodes the files that people edit: UTF-8, or what a byte order mark says, as Notepad and
/// PowerShell write it.
public final class EditedText {
  private EditedText() {}

  /// Reads a whole file.
  public static String read(Path file) throws IOException {
    return decode(file, Files.readAllBytes(file));
  }

  /// Decodes the content of a file.
  ///
  /// @throws IOException if it has another encoding; the message quotes none of the content
  public static String decode(Path file, byte[] content) throws IOException {
    try (var reader = new YamlUnicodeReader(new ByteArrayInputStream(content))) {
      return reader.readAllAsString();
    } catch (CharacterCodingException e) {
      throw new IOException("%s is not UTF-8 text; save it as UTF-8".formatted(file), e);
    }
  }
}
