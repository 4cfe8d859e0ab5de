package io.lumeo.server;

import io.lumeo.cli.Console;
import io.lumeo.cli.StopSignal;
import io.lumeo.cli.SyntaxWriter;
import io.lumeo.cli.operations.ProcessEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;

/// Writes the syntax of all commands to the file by which lists start without picocli.
final class SyntaxFile {
  private SyntaxFile() {}

  /// Writes it whole or not at all, readable by everybody.
  ///
  /// @param arguments the file
  public static void main(String[] arguments) throws IOException {
    var entries = Main.entries(ProcessEnvironment.real(), Console.system(), StopSignal.NEVER);
    var file = Path.of(arguments[0]).toAbsolutePath();
    var written = Files.createTempFile(file.getParent(), "syntax", null);
    try {
      Files.writeString(written, SyntaxWriter.write(entries));
      Files.setPosixFilePermissions(written, PosixFilePermissions.fromString("rw-r--r--"));
      Files.move(written, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(written);
    }
  }
}
