package io.lumeo.cli;

import io.lumeo.service.backup.RepositoryOptions;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that supply a backup repository's password.
public class PasswordOptions {
  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description = "File with the repository's password (default: $RESTIC_PASSWORD_FILE).")
  @Nullable Path passwordFile;

  @Option(
      names = "--password-command",
      paramLabel = "COMMAND",
      description = "Shell command that prints the password (default: $RESTIC_PASSWORD_COMMAND).")
  @Nullable String passwordCommand;

  /// Called by picocli.
  public PasswordOptions() {}

  /// The value of `--password-file`.
  public @Nullable Path file() {
    return passwordFile;
  }

  /// The value of `--password-command`.
  public @Nullable String command() {
    return passwordCommand;
  }

  /// The options that open a repository with this password.
  public RepositoryOptions repository(String address, @Nullable ByteSize uploadLimit) {
    return new RepositoryOptions(
        address,
        passwordFile,
        passwordCommand,
        uploadLimit == null ? null : uploadLimit.bytes(),
        false);
  }

  /// The options of commands that only read.
  public static final class ReadOptions extends PasswordOptions {
    @Option(
        names = "--include-deleted",
        description = "Also read what was deleted or overwritten in a versioned bucket.")
    boolean includeDeleted;

    /// Called by picocli.
    public ReadOptions() {}

    /// The options that open a repository for reading.
    public RepositoryOptions repository(String address) {
      return new RepositoryOptions(address, passwordFile, passwordCommand, null, includeDeleted);
    }
  }
}
