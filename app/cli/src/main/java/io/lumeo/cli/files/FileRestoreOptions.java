package io.lumeo.cli.files;

import io.lumeo.block.StorageException;
import io.lumeo.service.files.FileRestoreSpec;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that restore files, from a snapshot and from a backup alike.
public final class FileRestoreOptions {
  @Option(
      names = "--file",
      paramLabel = "PATH",
      description = "File or directory to restore; 2:/PATH selects partition 2. Repeatable.")
  private List<String> files = new ArrayList<>();

  @Option(
      names = "--to",
      paramLabel = "DIR|NAME",
      description =
          "Name of the new volume. With --file: the target directory (default: restored-SNAPSHOT).")
  private @Nullable String to;

  @Option(
      names = "--partition",
      paramLabel = "N",
      description = "With --file: the partition that has it (default: search all).")
  private @Nullable Integer partition;

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "With --file: the key of an encrypted volume.")
  private @Nullable Path keyFile;

  @Option(
      names = "--keep-privileges",
      description = "With --file: keep setuid and setgid bits, file capabilities and device nodes.")
  private boolean keepPrivileges;

  /// Called by picocli.
  public FileRestoreOptions() {}

  /// Returns the files to restore; empty if a volume is to be restored.
  ///
  /// @throws StorageException.InvalidArgument if an option needs `--file`, and there is none
  public Optional<FileRestoreSpec> spec() throws StorageException {
    if (!files.isEmpty()) {
      return Optional.of(new FileRestoreSpec(files, partition, to, keyFile, keepPrivileges));
    }
    reject(partition != null, "--partition requires --file");
    reject(keepPrivileges, "--keep-privileges requires --file");
    reject(keyFile != null, "--key-file requires --file; a volume is restored without its key");
    reject(
        to != null && to.contains("/"),
        "%s is not a volume name; to restore files into a directory, add --file PATH"
            .formatted(to));
    return Optional.empty();
  }

  /// The value of `--to`.
  public @Nullable String to() {
    return to;
  }

  private static void reject(boolean isInvalid, String message) throws StorageException {
    if (isInvalid) {
      throw new StorageException.InvalidArgument(message);
    }
  }
}
