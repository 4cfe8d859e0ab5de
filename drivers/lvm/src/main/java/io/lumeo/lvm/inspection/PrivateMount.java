package io.lumeo.lvm.inspection;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.DeferredInterrupt;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemCommands;
import io.lumeo.filesystem.MountSandbox;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.storage.content.SnapshotInspectionReport.CheckOutcome;
import io.lumeo.storage.content.SnapshotInspectionReport.Verdict;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A mount point for private mounts. Each program gets its own mount, which ends with it: see
/// [MountSandbox].
public final class PrivateMount implements AutoCloseable {
  private static final String SAFE_OPTIONS = "nosuid,nodev,noexec";
  private static final String NO_SYMLINK_OPTIONS = SAFE_OPTIONS + ",nosymfollow";
  private static final List<String> NO_OP = List.of("true");

  private final HostCommandRunner host;
  private final Path directory;
  private @Nullable String safestOptions;

  /// A file system could not be mounted.
  static final class MountFailedException extends Exception {
    private static final long serialVersionUID = 1;

    private final Verdict verdict;

    MountFailedException(Verdict verdict, String reason) {
      super(reason);
      this.verdict = verdict;
    }

    /// Failed if the file system is the cause, not verifiable if the host is.
    CheckOutcome toResult(String check) {
      return new CheckOutcome(check, verdict, String.valueOf(getMessage()));
    }
  }

  public PrivateMount(HostCommandRunner host, Path directory) {
    this.host = host;
    this.directory = directory;
  }

  /// Creates a mount point on a host.
  ///
  /// @param directory a dedicated directory; created here and removed by [#close]
  public static PrivateMount open(HostCommandRunner host, Path directory) throws StorageException {
    host.expectSuccess(HostCommand.of("mkdir", "-p", "-m", "700", directory.toString()));
    return new PrivateMount(host, directory);
  }

  /// Mounts a file system and unmounts it again. That replays its log, if it may be written to.
  void mountOnce(DiskContentType content, Duration deadline)
      throws StorageException, MountFailedException {
    run(content, options(content) + (content.writable() ? "" : ",ro"), deadline, NO_OP, null);
  }

  /// Runs a program at the root of a file system, which is mounted read-only.
  ///
  /// @param sink receives its output, or null to keep that in the result
  CommandResult read(
      DiskContentType content,
      Duration deadline,
      List<String> program,
      @Nullable WritableByteChannel sink)
      throws StorageException, MountFailedException {
    return run(content, options(content) + ",ro", deadline, program, sink);
  }

  private String options(DiskContentType content) throws StorageException {
    return safestOptions()
        + ","
        + String.join(",", FileSystemCommands.mountOptions(content.type(), content.writable()));
  }

  /// Old hosts lack `nosymfollow`. There [SnapshotFileReader] alone keeps paths inside.
  private String safestOptions() throws StorageException {
    if (safestOptions == null) {
      var trial =
          HostCommand.of(
              MountSandbox.inMount("tmpfs", NO_SYMLINK_OPTIONS, "none", directory, NO_OP));
      safestOptions =
          host.run(trial).exitCode() == MountSandbox.NOT_MOUNTED
              ? SAFE_OPTIONS
              : NO_SYMLINK_OPTIONS;
    }
    return safestOptions;
  }

  private CommandResult run(
      DiskContentType content,
      String options,
      Duration deadline,
      List<String> program,
      @Nullable WritableByteChannel sink)
      throws StorageException, MountFailedException {
    var confined =
        MountSandbox.inMount(content.type(), options, content.path(), directory, program);
    var command = content.command(confined).withTimeout(deadline);
    var result = host.run(sink == null ? command : command.withSink(sink));
    if (isHostAtFault(result)) {
      throw new MountFailedException(
          Verdict.NOT_VERIFIABLE, "%s cannot mount it: %s".formatted(host.host(), reason(result)));
    }
    if (result.exitCode() == MountSandbox.NOT_MOUNTED) {
      throw new MountFailedException(
          Verdict.FAILED, "it cannot be mounted (%s): %s".formatted(options, reason(result)));
    }
    return result;
  }

  /// The first line: the last one of `mount` only points to `dmesg`.
  private String reason(CommandResult result) {
    return HumanFormat.sanitize(
        result.stderr().lines().findFirst().orElse("").replace(directory + ": ", ""));
  }

  /// Whether the host lacks the driver, loop devices or permission to mount.
  private static boolean isHostAtFault(CommandResult result) {
    return switch (result.exitCode()) {
      case MountSandbox.NO_LOOP_DEVICE -> true;
      case MountSandbox.NOT_MOUNTED ->
          result.stderr().contains("unknown filesystem type")
              || result.stderr().contains("permission denied");
      default -> result.stderr().startsWith("unshare: ");
    };
  }

  /// Removes the directory.
  @Override
  public void close() throws StorageException {
    try (var _ = DeferredInterrupt.begin()) {
      host.run(HostCommand.of("rmdir", directory.toString()));
    }
  }
}
