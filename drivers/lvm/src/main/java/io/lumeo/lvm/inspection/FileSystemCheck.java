package io.lumeo.lvm.inspection;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandResult;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemCommands;
import io.lumeo.filesystem.MountSandbox;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.inspection.PrivateMount.MountFailedException;
import io.lumeo.lvm.plan.LvmPlanStep;
import io.lumeo.storage.content.SnapshotInspectionReport.CheckOutcome;
import io.lumeo.storage.content.SnapshotInspectionReport.Verdict;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/// Runs a file system's checker, and distinguishes damage from what this host cannot verify.
///
/// It mounts once first to replay a clone's log; the checkers would report a dirty log as errors.
record FileSystemCheck(
    HostCommandRunner host, PrivateMount mount, DiskContentType content, ProgressMonitor progress) {
  private static final int NOT_INSTALLED = 127;

  /// The exit statuses after SIGHUP, SIGINT, SIGKILL and SIGTERM.
  private static final Set<Integer> KILLED = Set.of(129, 130, 137, 143);

  /// e2fsck catches signals, and adds this bit to those of its errors so far.
  private static final int E2FSCK_CANCELLED = 32;

  private static final int E2FSCK_ERRORS = 15;

  /// The output of `e2fsck` and `xfs_repair` for a file system created by newer tools.
  private static final Pattern TOO_NEW =
      Pattern.compile("has unsupported feature|Found unsupported filesystem features");

  CheckOutcome run() throws StorageException {
    if (!content.isSupported()) {
      return evaluateUnsupported();
    }
    try {
      mount.mountOnce(content, progress.timeLimit(LvmPlanStep.LONG_TIMEOUT));
    } catch (MountFailedException e) {
      return evaluateMountFailure(e, runChecker());
    }
    return evaluate(runChecker());
  }

  private CheckOutcome evaluateUnsupported() throws StorageException {
    if (content.isProtectiveMbrOnly()) {
      return resultOf(
          Verdict.FAILED, "its partition table is destroyed; only the protective MBR is left");
    }

    return content.type().isEmpty()
        ? new DamagedFileSystemProbe(host, content, progress)
            .find()
            .map(damage -> resultOf(Verdict.FAILED, damage))
            .orElseGet(() -> CheckOutcome.withoutSignature(checkName(), Verdict.NOT_VERIFIABLE))
        : resultOf(Verdict.NOT_VERIFIABLE, content.unsupportedReason());
  }

  /// `mount` reports "wrong fs type" both for damage and for a feature that the kernel lacks. The
  /// checker distinguishes them, unless the log has not been replayed.
  private CheckOutcome evaluateMountFailure(
      MountFailedException mountError, CommandResult checked) {
    if (isTooNew(checked)) {
      return tooNew();
    }
    var failure = mountError.toResult(content.label("mount"));
    if (failure.detail().contains("wrong fs type")
        && checked.succeeded()
        && !reportsDirtyLog(checked)) {
      return resultOf(
          Verdict.NOT_VERIFIABLE,
          "%s found no errors, but the kernel on %s cannot mount the file system; see dmesg"
              .formatted(checker(), host.host()));
    }
    return failure;
  }

  private String checker() {
    return content.isXfs() ? "xfs_repair" : "e2fsck";
  }

  private CommandResult runChecker() throws StorageException {
    var program = FileSystemCommands.check(content.type(), content.path());
    try {
      return host.run(
          content.command(program).withTimeout(progress.timeLimit(LvmPlanStep.LONG_TIMEOUT)));
    } catch (StorageException.CommandFailed notStarted) {
      // As the shell reports it for a partition.
      return new CommandResult(
          NOT_INSTALLED, "", String.valueOf(notStarted.getMessage()), Duration.ZERO, false);
    }
  }

  private CheckOutcome evaluate(CommandResult result) throws StorageException.Cancelled {
    if (KILLED.contains(result.exitCode())
        || (checker().equals("e2fsck")
            && (result.exitCode() & ~E2FSCK_ERRORS) == E2FSCK_CANCELLED)) {
      throw new StorageException.Cancelled(
          "%s was interrupted with status %d and has no result; run it again"
              .formatted(checker(), result.exitCode()));
    }
    if (result.succeeded()) {
      return resultOf(Verdict.PASSED, checker() + " found no errors");
    }
    var errorLine = HumanFormat.sanitize(result.errorLine());
    if (result.exitCode() == NOT_INSTALLED || result.exitCode() == MountSandbox.NO_LOOP_DEVICE) {
      return resultOf(Verdict.NOT_VERIFIABLE, "cannot run %s: %s".formatted(checker(), errorLine));
    }
    if (isTooNew(result)) {
      return tooNew();
    }
    if (!content.writable() && reportsDirtyLog(result)) {
      return new CheckOutcome(
          content.label("mount without the log"),
          Verdict.PASSED,
          "the log was not replayed because the device is read-only, so %s is inconclusive"
              .formatted(checker()));
    }
    return resultOf(
        Verdict.FAILED,
        "%s exited with status %d: %s".formatted(checker(), result.exitCode(), errorLine));
  }

  private static boolean isTooNew(CommandResult result) {
    return TOO_NEW.matcher(result.stdout() + result.stderr()).find();
  }

  private CheckOutcome tooNew() {
    return resultOf(
        Verdict.NOT_VERIFIABLE,
        "the file system has features that %s on %s does not support; install a newer version"
            .formatted(checker(), host.host()));
  }

  private static boolean reportsDirtyLog(CommandResult result) {
    var text = (result.stdout() + result.stderr()).toLowerCase(Locale.ROOT);
    return text.contains("in a log") || text.contains("journal") || text.contains("dirty log");
  }

  private CheckOutcome resultOf(Verdict verdict, String detail) {
    return new CheckOutcome(checkName(), verdict, detail);
  }

  private String checkName() {
    return content.label("check the file system");
  }
}
