package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunContext;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.JobActionResult;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.settings.SnapshotVerificationSettings;
import io.lumeo.policies.RetentionCandidate;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionReport.CheckOutcome;
import io.lumeo.storage.content.SnapshotInspectionReport.Verdict;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.naming.Timeline;
import io.lumeo.storage.plan.PlanOutcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Verifies a policy's newest snapshot of each volume: checks its file system, sentinel files and
/// checksums.
public final class SnapshotVerificationRun {
  private static final String DIRECTORY = "lumeo-manifest-";
  private static final Pattern OWN_DIRECTORY =
      Pattern.compile("/(?:.+/)?" + DIRECTORY + "[A-Za-z0-9]{10}");

  private final JobRunContext context;
  private final ProgressMonitor progress;

  /// @param progress may cancel it
  public SnapshotVerificationRun(JobRunContext context, ProgressMonitor progress) {
    this.context = context;
    this.progress = progress;
  }

  /// A policy's newest usable snapshot of a volume. One that is dated in the future must not hide
  /// the others.
  public static Optional<RetentionCandidate> newest(
      Inventory inventory, ResolvedPolicy policy, String volume) {
    return VolumeSelection.snapshots(inventory, Set.of()).stream()
        .filter(snapshot ->
            policy.id().equals(snapshot.owner())
                && volume.equals(snapshot.volume())
                && isUsable(snapshot))
        .max(
            Comparator.comparing((RetentionCandidate snapshot) ->
                    !Timeline.isInFuture(createdAt(snapshot), inventory.takenAt()))
                .thenComparing(SnapshotVerificationRun::createdAt));
  }

  private static boolean isUsable(RetentionCandidate snapshot) {
    return snapshot.createdAt() != null
        && !snapshot.states().contains(RetentionCandidate.State.MODIFIED)
        && !snapshot.states().contains(RetentionCandidate.State.MERGING)
        && !snapshot.states().contains(RetentionCandidate.State.INVALID);
  }

  private static Instant createdAt(RetentionCandidate snapshot) {
    return Objects.requireNonNull(snapshot.createdAt());
  }

  /// Verifies the newest snapshot of each volume.
  JobRunReport run(
      ResolvedPolicy policy, SnapshotVerificationSettings settings, Set<String> volumes)
      throws IOException, InterruptedException {
    var report = new JobRunReport();
    var inventory = context.system().basicInventory();
    for (var uuid : volumes) {
      var snapshot = newest(inventory, policy, uuid);
      var name =
          inventory
              .volume(uuid)
              .map(volume -> inventory.nameOf(volume))
              .or(() -> snapshot.map(RetentionCandidate::name)) // of a volume that another host has
              .orElse(uuid);
      if (snapshot.isEmpty()) {
        var intent = context.intent(policy.actor(), "snapshot.verify", uuid);
        var reason = "policy %s has no snapshot of %s to verify".formatted(policy.id(), name);
        context.state().recorder().recordEvent(intent, AuditResult.FAILED, reason);
        report.add(name, new JobActionResult.Failed(reason, false));
      } else {
        report.add(
            name,
            verify(
                policy.actor(),
                snapshot.get().uuid(),
                snapshot.get().name(),
                settings.sentinels().stream().map(Path::toString).toList(),
                settings.manifest()));
      }
    }
    return report;
  }

  /// Verifies one snapshot.
  ///
  /// @param actor who wants it
  public JobActionResult verify(
      String actor, String uuid, String name, List<String> sentinels, Optional<Path> manifest)
      throws IOException, InterruptedException {
    var intent = context.intent(actor, "snapshot.verify", uuid).withName(name);
    var pending = context.state().recorder().beginRead(intent, uuid, "inspecting " + name);
    context.inspected().add(uuid);
    JobActionResult result;
    try {
      result = inspect(uuid, name, sentinels, manifest);
    } catch (StorageException.Unsupported unsupported) {
      result = notVerifiable(name, unsupported.getMessage());
    } catch (StorageException | RuntimeException failure) {
      // Any driver exception is recorded as a failed verification.
      result =
          new JobActionResult.Failed(
              "%s: %s".formatted(name, failure.getMessage()),
              false,
              failure instanceof StorageException known ? known : null);
    } catch (InterruptedException stopped) {
      context
          .state()
          .recorder()
          .endRead(pending, AuditResult.FAILED, name + ": it was interrupted");
      throw stopped;
    } finally {
      context.inspected().remove(uuid);
    }
    // The signal that cancels a verification also ends its checkers, whose failure then means
    // nothing.
    if (!result.isSuccess() && progress.isCancelled()) {
      result =
          new JobActionResult.Failed(
              new StorageException.Cancelled(
                  "the verification of %s was interrupted; run it again".formatted(name)));
    }
    context.state().recorder().endRead(pending, result.auditResult(), result.message());
    return result;
  }

  private JobActionResult inspect(
      String uuid, String name, List<String> sentinels, Optional<Path> manifest)
      throws StorageException, InterruptedException {
    var checksums = Map.<String, String>of();
    var checks = new ArrayList<CheckOutcome>();
    if (manifest.isPresent()) {
      try {
        checksums = ChecksumManifest.read(copiedOut(uuid, manifest.get()));
      } catch (StorageException.Unsupported unsupported) {
        checks.add(
            new CheckOutcome(
                "read the manifest", Verdict.NOT_VERIFIABLE, unsupported.getMessage()));
      } catch (IllegalArgumentException noManifest) {
        return new JobActionResult.Failed(
            new StorageException.Damaged(
                "%s: its checksum manifest %s is unusable: %s"
                    .formatted(name, manifest.get(), noManifest.getMessage())));
      }
    }
    var request = new SnapshotInspectionRequest(uuid, true, sentinels, checksums, List.of(), null);
    var inspection = context.system().data().inspect(request, progress);
    checks.addAll(inspection.checks());
    if (inspection.recognizedNothing() && inspection.verdict() != Verdict.FAILED) {
      lostSinceEarlier(uuid).ifPresent(checks::add);
    }
    return toResult(name, new SnapshotInspectionReport(checks, List.of()));
  }

  /// Tells a destroyed signature from raw data by earlier snapshots: the previous one, and the
  /// oldest in case several are damaged.
  private Optional<CheckOutcome> lostSinceEarlier(String uuid) throws StorageException {
    var earlier = earlier(context.system().basicInventory(), uuid);
    var witnesses = earlier.size() > 2 ? List.of(earlier.getFirst(), earlier.getLast()) : earlier;
    for (var witness : witnesses.reversed()) {
      if (hasSignature(witness.uuid())) {
        return Optional.of(
            new CheckOutcome(
                "compare with " + witness.name(),
                false,
                "the earlier snapshot has a file system, a partition table or another"
                    + " signature, but this snapshot has lost it; if the volume was wiped on"
                    + " purpose, delete its earlier snapshots"));
      }
    }
    return Optional.empty();
  }

  /// The usable snapshots of the same volume that were taken before one, oldest first.
  private static List<RetentionCandidate> earlier(Inventory inventory, String uuid) {
    var all =
        VolumeSelection.snapshots(inventory, Set.of()).stream()
            .filter(SnapshotVerificationRun::isUsable)
            .sorted(Comparator.comparing(SnapshotVerificationRun::createdAt))
            .toList();
    return all.stream()
        .filter(snapshot -> snapshot.uuid().equals(uuid) && snapshot.volume() != null)
        .flatMap(snapshot ->
            all.stream()
                .filter(other ->
                    Objects.equals(other.volume(), snapshot.volume())
                        && createdAt(other).isBefore(createdAt(snapshot))))
        .toList();
  }

  private boolean hasSignature(String uuid) throws StorageException {
    // Any path will do: whether it is there or not, the answer says if something was recognized.
    var request =
        new SnapshotInspectionRequest(uuid, false, List.of("/etc"), Map.of(), List.of(), null);
    boolean isNotedHere = context.inspected().add(uuid);
    try {
      return !context.system().data().inspect(request, progress).recognizedNothing();
    } catch (StorageException.Unsupported encrypted) {
      return true;
    } catch (StorageException.Cancelled e) {
      throw e;
    } catch (StorageException noWitness) {
      // An unreadable earlier snapshot says nothing against this one.
      return false;
    } finally {
      if (isNotedHere) {
        context.inspected().remove(uuid);
      }
    }
  }

  private static JobActionResult toResult(String name, SnapshotInspectionReport inspection) {
    var unchecked = describe(inspection.checksWith(Verdict.NOT_VERIFIABLE));
    return switch (inspection.verdict()) {
      case FAILED ->
          new JobActionResult.Failed(
              new StorageException.Damaged(
                  "%s failed verification: %s"
                      .formatted(name, describe(inspection.checksWith(Verdict.FAILED)))));
      case NOT_VERIFIABLE ->
          notVerifiable(
              name, unchecked.isEmpty() ? "nothing in the snapshot could be checked" : unchecked);
      case PASSED -> {
        int passed = inspection.checksWith(Verdict.PASSED).size();
        var effect =
            unchecked.isEmpty()
                ? "%s can be read: %s passed".formatted(name, HumanFormat.count(passed, "check"))
                : "%s is verified in part: %s passed; not verifiable: %s"
                    .formatted(name, HumanFormat.count(passed, "check"), unchecked);
        yield new JobActionResult.Done(PlanOutcome.Result.DONE, effect);
      }
    };
  }

  private static JobActionResult notVerifiable(String name, String reason) {
    return new JobActionResult.Unsupported("%s is not verifiable: %s".formatted(name, reason));
  }

  private static String describe(List<CheckOutcome> checks) {
    return checks.stream()
        .map(check -> check.check() + ": " + check.detail())
        .collect(Collectors.joining("; "));
  }

  /// Reads a file of the snapshot through a temporary directory on the host.
  private String copiedOut(String uuid, Path file) throws StorageException, InterruptedException {
    var directory = execute(HostCommand.of("mktemp", "-d", "-t", DIRECTORY + "XXXXXXXXXX")).strip();
    if (!OWN_DIRECTORY.matcher(directory).matches()) {
      // It is removed afterwards, so it must be the one that was asked for.
      throw new StorageException.CommandFailed(
          "unexpected output from mktemp on %s: %s"
              .formatted(context.name(), HumanFormat.sanitize(directory)));
    }
    try {
      var inspection =
          context
              .system()
              .data()
              .inspect(
                  new SnapshotInspectionRequest(
                      uuid,
                      false,
                      List.of(),
                      Map.of(),
                      List.of(file.toString()),
                      Path.of(directory)),
                  progress);
      if (inspection.verdict() == Verdict.NOT_VERIFIABLE) {
        throw new StorageException.Unsupported(describe(inspection.checks()));
      }
      if (inspection.copied().isEmpty()) {
        throw new IllegalArgumentException(
            "it could not be copied out: " + describe(inspection.checks()));
      }
      return execute(HostCommand.of("cat", "--", inspection.copied().getFirst()));
    } finally {
      execute(HostCommand.of("rm", "-rf", "--", directory));
    }
  }

  private String execute(HostCommand command) throws StorageException, InterruptedException {
    try {
      var result = context.host().commands().run(command);
      if (!result.succeeded()) {
        throw new StorageException.CommandFailed(
            "%s failed on %s: %s".formatted(command, context.name(), result.errorLine()));
      }
      return result.stdout();
    } catch (HostCommandException failure) {
      throw new StorageException.CommandFailed(String.valueOf(failure.getMessage()), failure);
    }
  }
}
