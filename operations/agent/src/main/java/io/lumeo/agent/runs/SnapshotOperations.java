package io.lumeo.agent.runs;

import io.lumeo.agent.ManagedHost;
import io.lumeo.audit.AuditResult;
import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.ChangeRecorder;
import io.lumeo.changes.ChangeService;
import io.lumeo.changes.JobActionResult;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.SnapshotInspectionReport;
import io.lumeo.storage.content.SnapshotInspectionRequest;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// Manual snapshot operations: clone, file restore and holds. Each is audited under the caller's
/// name.
///
/// @param actor who does it: `uid:0`
/// @param source where they are: `local`, an address
public record SnapshotOperations(
    ChangeService changes, ChangeRecorder recorder, String actor, String source) {

  /// Creates a volume from a snapshot.
  public JobActionResult createClone(
      ManagedHost host, Volume snapshot, String name, ProgressMonitor progress) throws IOException {
    var change = new Change.CreateClone(snapshot.uuid(), name, true, new TreeSet<>());
    var reason = "%s as a new volume %s".formatted(snapshot.name(), name);
    var intent = intent(host, "snapshot.clone", List.of(snapshot.uuid()));
    return changes.attempt(host.system(), intent, change, reason, progress);
  }

  /// Copies files and directories out of a snapshot.
  ///
  /// @param files from the root of its file system
  /// @param directory where they are copied to, on the host that has the snapshot
  /// @throws IOException if it cannot be recorded; before it, nothing is copied then
  public SnapshotInspectionReport restoreFiles(
      ManagedHost host,
      Volume snapshot,
      List<String> files,
      Path directory,
      boolean keepsPrivileges,
      ProgressMonitor progress)
      throws IOException {
    var request =
        new SnapshotInspectionRequest(
            snapshot.uuid(),
            false,
            List.of(),
            Map.of(),
            files,
            directory,
            null,
            null,
            keepsPrivileges);
    var description =
        "%s out of %s to %s".formatted(String.join(", ", files), snapshot.name(), directory);
    return copyOut(host, request, description, progress);
  }

  /// Copies one regular file from a snapshot into `target`, an existing local file.
  public SnapshotInspectionReport download(
      ManagedHost host, Volume snapshot, String file, Path target, ProgressMonitor progress)
      throws IOException {
    var request =
        new SnapshotInspectionRequest(
                snapshot.uuid(), false, List.of(), Map.of(), List.of(file), null)
            .withDownloadTo(target);
    return copyOut(
        host, request, "%s out of %s as a download".formatted(file, snapshot.name()), progress);
  }

  private SnapshotInspectionReport copyOut(
      ManagedHost host,
      SnapshotInspectionRequest request,
      String description,
      ProgressMonitor progress)
      throws IOException {
    var intent = intent(host, "snapshot.copy-out", List.of(request.snapshot()));
    if (changes.isDry()) {
      recorder.recordEvent(intent, AuditResult.DRY_RUN, description);
      return new SnapshotInspectionReport(List.of(), List.of());
    }
    var pending = recorder.recordIntent(intent, description);
    SnapshotInspectionReport inspection;
    try {
      inspection = host.system().data().inspect(request, progress);
    } catch (StorageException | RuntimeException failure) {
      var message = "%s: %s".formatted(description, failure.getMessage());
      pending.end(List.of(recorder.line(intent, AuditResult.FAILED, message)));
      throw failure;
    }
    var result = inspection.passed() ? AuditResult.DONE : AuditResult.PARTIAL;
    var message = "%s: %d copied".formatted(description, inspection.copied().size());
    pending.end(List.of(recorder.line(intent, result, message)));
    return inspection;
  }

  /// Puts a named hold on a snapshot: no policy deletes it until that is released.
  ///
  /// @param name who or what holds it; letters, digits and `_+.-`
  public JobActionResult hold(ManagedHost host, Volume snapshot, String name) throws IOException {
    return tag(host, "snapshot.hold", snapshot, Set.of(VolumeTags.hold(name)), Set.of(), name);
  }

  /// Releases a hold.
  public JobActionResult release(ManagedHost host, Volume snapshot, String name)
      throws IOException {
    return tag(host, "snapshot.release", snapshot, Set.of(), Set.of(VolumeTags.hold(name)), name);
  }

  private JobActionResult tag(
      ManagedHost host,
      String verb,
      Volume snapshot,
      Set<String> add,
      Set<String> remove,
      String name)
      throws IOException {
    var intent = intent(host, verb, List.of(snapshot.uuid()));
    if (!name.matches("[A-Za-z0-9_+.-]{1,64}")) {
      return changes.refuse(intent, "a hold name must be 1 to 64 letters, digits and _+.-");
    }
    var change = new Change.SetTags(snapshot.uuid(), new TreeSet<>(add), new TreeSet<>(remove));
    var reason = "%s by %s".formatted(snapshot.name(), name);
    return changes.attempt(host.system(), intent, change, reason, ProgressMonitor.none());
  }

  private AuditIntent intent(ManagedHost host, String verb, List<String> targets) {
    return new AuditIntent(actor, source, verb, host.name(), targets);
  }
}
