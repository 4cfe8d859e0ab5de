package io.lumeo.lvm.inspection;

import io.lumeo.commands.CommandResult;
import io.lumeo.commands.MountSandbox;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.lvm.HostCommands;
import io.lumeo.lvm.inspection.PrivateMount.NotMounted;
import io.lumeo.lvm.plan.Step;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.content.InspectionReport.CheckOutcome;
import io.lumeo.storage.content.InspectionReport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/// Runs a file system's checker, and distinguishes damage from what this host cannot verify.
///
/// It mounts once first to replay a clone's log; the checkers would report a dirty log as errors.
record FileSystemCheck(
    HostCommands host, PrivateMount mount, DiskContent content, ProgressMonitor progress) {
  private static final int NOT_INSTALLED = 127;

  /// The exit statuses after SIGHUP, SIGINT, SIGKILL and SIGTERM.
  private static final Set<Integer> KILLED = Set.of(129, 130, 137, 143);

  /// e2fsck catches signals, and adds this bit to those of its errors so far.
  private static final int E2FSCK_CANCELLED = 32;

  private static final int E2FSCK_ERRORS = 15;

  /// The output of `e2fsck` and `xfs_repair` for a file system created by newer tools.
  private static final Pattern TOO_NEW =
      Pattern.compile("has unsupported feature|Found unsupported filesystem features");

  CheckOutcome run() throws StorageSystemException {
    if (!content.isSupported()) {
      return judgeUnsupported();
    }
    try {
      mount.mountOnce(content, progress.timeLimit(Step.LONG));
    } catch (NotMounted e) {
      return judgeUnmounted(e, runChecker());
    }
    return judge(runChecker());
  }

  private CheckOutcome judgeUnsupported() throws StorageSystemException {
    if (content.isProtectiveMbrOnly()) {
      return found(
          Verdict.FAILED, "its partition table is destroyed; only the protective MBR is left");
    }

    return content.type().isEmpty()
        ? new DamageProbe(host, content, progress)
            .find()
            .map(damage -> found(Verdict.FAILED, damage))
            .orElseGet(() -> CheckOutcome.withoutSignature(checkName(), Verdict.NOT_VERIFIABLE))
        : found(Verdict.NOT_VERIFIABLE, content.whyUnsupported());
  }

  /// `mount` reports "wrong fs type" both for damage and for a feature that the kernel lacks. The
  /// checker distinguishes them, unless the log has not been replayed.
  private CheckOutcome judgeUnmounted(NotMounted refusal, CommandResult checked) {
    if (isTooNew(checked)) {
      return tooNew();
    }
    var failure = refusal.as(content.label("mount"));
    if (failure.detail().contains("wrong fs type")
        && checked.succeeded()
        && !complainsOfLog(checked)) {
      return found(
          Verdict.NOT_VERIFIABLE,
          "%s found no errors, but the kernel on %s cannot mount the file system; see dmesg"
              .formatted(checker(), host.host()));
    }
    return failure;
  }

  private String checker() {
    return content.isXfs() ? "xfs_repair" : "e2fsck";
  }

  private CommandResult runChecker() throws StorageSystemException {
    var program = List.of(checker(), content.isXfs() ? "-n" : "-fn", content.path());
    try {
      return host.run(content.command(program).withTimeout(progress.timeLimit(Step.LONG)));
    } catch (StorageSystemException.CommandFailed notStarted) {
      // As the shell reports it for a partition.
      return new CommandResult(
          NOT_INSTALLED, "", String.valueOf(notStarted.getMessage()), Duration.ZERO, false);
    }
  }

  private CheckOutcome judge(CommandResult result) throws StorageSystemException.Cancelled {
    if (KILLED.contains(result.exitCode())
        || (checker().equals("e2fsck") && (result.exitCode() & ~E2FSCK_ERRORS) == E2FSCK_CANCELLED)) {
      throw new StorageSystemException.Cancelled(
          "%s was interrupted with status %d and has no result; run it again"
              .formatted(checker(), result.exitCode()));
    }
    if (result.succeeded()) {
      return found(Verdict.PASSED, checker() + " found no errors");
    }
    var complaint = HumanFormat.sanitize(result.errorLine());
    if (result.exitCode() == NOT_INSTALLED || result.exitCode() == MountSandbox.NO_LOOP_DEVICE) {
      return found(Verdict.NOT_VERIFIABLE, "cannot run %s: %s".formatted(checker(), complaint));
    }
    if (isTooNew(result)) {
      return tooNew();
    }
    if (!content.writeable() && complainsOfLog(result)) {
      return new CheckOutcome(
          content.label("mount without the log"),
          Verdict.PASSED,
          "the log was not replayed because the device is read-only, so %s is inconclusive"
              .formatted(checker()));
    }
    return found(
        Verdict.FAILED,
        "%s exited with status %d: %s".formatted(checker(), result.exitCode(), complaint));
  }

  private static boolean isTooNew(CommandResult result) {
    return TOO_NEW.matcher(result.stdout() + result.stderr()).find();
  }

  private CheckOutcome tooNew() {
    return found(
        Verdict.NOT_VERIFIABLE,
        "the file system has features that %s on %s does not support; install a newer version"
            .formatted(checker(), host.host()));
  }

  private static boolean complainsOfLog(CommandResult result) {
    var text = (result.stdout() + result.stderr()).toLowerCase(Locale.ROOT);
    return text.contains("in a log") || text.contains("journal") || text.contains("dirty log");
  }

  private CheckOutcome found(Verdict verdict, String detail) {
    return new CheckOutcome(checkName(), verdict, detail);
  }

  private String checkName() {
    return content.label("check the file system");
  }
}
