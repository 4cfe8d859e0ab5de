package io.lumeo.rest.operations;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.agent.ActionResult;
import io.lumeo.agent.HostSetup;
import io.lumeo.agent.RunContext;
import io.lumeo.agent.runs.CopyRun;
import io.lumeo.agent.runs.CopyTarget;
import io.lumeo.agent.runs.SnapshotOperations;
import io.lumeo.agent.runs.VerificationRun;
import io.lumeo.block.StorageException;
import io.lumeo.http.Answer;
import io.lumeo.http.Call;
import io.lumeo.http.Caller;
import io.lumeo.http.Role;
import io.lumeo.http.Route;
import io.lumeo.http.Shape;
import io.lumeo.problem.RemedyAction;
import io.lumeo.rest.ResourceGroup;
import io.lumeo.storage.IncompleteCopies;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import io.lumeo.storage.Words;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The routes that hold, verify and copy snapshots, and download files from them. They need an
/// agent: its policies heed the holds, and its audit log records the rest.
///
/// Copies and downloads need an administrator. An operator can take a snapshot of any volume, also
/// of the one that holds the server's token and keys, and must not get at its content.
final class SnapshotResources implements ResourceGroup {
  private static final String SNAPSHOT = SystemResources.SYSTEM + "/snapshots/{snapshot}";
  private static final String BYTES = "application/octet-stream";
  private static final int LONGEST_PATH = 4095;

  private final ManagedSystems managed;
  private final ServedSystems systems;

  /// The volume and target pool of each running copy: two would write to the same partial copy.
  private final Set<String> copying = ConcurrentHashMap.newKeySet();

  SnapshotResources(ManagedSystems managed, ServedSystems systems) {
    this.managed = managed;
    this.systems = systems;
  }

  /// In whose name a snapshot is held.
  public record HoldRequest(String by) {}

  /// The file to download.
  ///
  /// @param path from the root of the snapshot's file system; `2:/etc/fstab` names a partition
  public record DownloadRequest(String path) {}

  /// The destination of a copy.
  ///
  /// @param system a configured one
  /// @param pool a thin pool of it; null for the only one
  public record CopyRequest(String system, @Nullable String pool) {}

  @Override
  public List<Route> routes() {
    var run = Shape.one(RunView.class);
    return List.of(
        Route.of("POST", SNAPSHOT + "/holds", "holds a snapshot in somebody's name", this::hold)
            .taking(Shape.one(HoldRequest.class))
            .giving(run)
            .changingStorage(),
        Route.of("DELETE", SNAPSHOT + "/holds/{by}", "releases a hold", this::release)
            .giving(run)
            .changingStorage(),
        Route.of("POST", SNAPSHOT + "/verify", "proves that it can be read", this::verify)
            .giving(run)
            .changingStorage(),
        Route.of("POST", SNAPSHOT + "/copy", "copies it to another system", this::copy)
            .needs(Role.ADMINISTRATOR)
            .asking(Route.DRY_RUN, "boolean")
            .taking(Shape.one(CopyRequest.class))
            .giving(run)
            .changingStorage(),
        Route.of(
                "POST",
                SNAPSHOT + "/compare",
                "compares the copies of its volume with their sources",
                this::compare)
            .needs(Role.ADMINISTRATOR)
            .taking(Shape.one(CopyRequest.class))
            .giving(run)
            .changingStorage(),
        // A POST, so that no link starts it. As a computation it is never a task or replayed, an
        // account has two at most, and the response ends when the caller loses access.
        Route.of("POST", SNAPSHOT + "/download", "gives one file that it holds", this::download)
            .harmless()
            .needs(Role.ADMINISTRATOR)
            .within(Route.LONG_DEADLINE)
            .taking(Shape.one(DownloadRequest.class))
            .giving(Shape.other(BYTES)));
  }

  /// A snapshot as it is found before something is done with it.
  private record Found(HostSetup host, Inventory inventory, Volume snapshot) {
    String name() {
      return inventory.nameOf(snapshot);
    }
  }

  private Found find(Call call) throws StorageFailure, IOException {
    var host = systems.member(call).setup();
    var inventory = host.system().inventory();
    return new Found(
        host,
        inventory,
        IncompleteCopies.check(new NameResolver(inventory).snapshot(call.segment("snapshot"))));
  }

  /// The same for an action that records itself from here on.
  private Found begin(Call call) throws StorageFailure, IOException {
    var found = find(call);
    call.markRecorded(true);
    return found;
  }

  private Answer hold(Call call) throws StorageFailure, IOException {
    var by = call.body(HoldRequest.class).by();
    var found = begin(call);
    var result = restores(call.caller()).hold(found.host(), found.snapshot(), by);
    return answer("snapshot.hold", found, result);
  }

  private Answer release(Call call) throws StorageFailure, IOException {
    var found = begin(call);
    var result =
        restores(call.caller()).release(found.host(), found.snapshot(), call.segment("by"));
    return answer("snapshot.release", found, result);
  }

  private SnapshotOperations restores(Caller caller) {
    var recorder = managed.state().recorder();
    return new SnapshotOperations(
        managed.state().changes(), recorder, ManagedSystems.actor(caller), caller.from());
  }

  private Answer verify(Call call) throws StorageFailure, IOException, InterruptedException {
    var progress = new CallProgress(call);
    var found = begin(call);
    var context = new RunContext(found.host(), managed.state(), managed.watch(), () -> false);
    var actor = ManagedSystems.actor(call.caller());
    var result =
        new VerificationRun(context, progress)
            .verify(actor, found.snapshot().uuid(), found.name(), List.of(), Optional.empty());
    if (!result.isGood() && progress.isCancelled()) {
      throw new InterruptedIOException(result.words());
    }
    return answer("snapshot.verify", found, result);
  }

  private Answer copy(Call call) throws StorageFailure, IOException {
    var wanted = call.body(CopyRequest.class);
    var found = find(call);
    var host = systems.member(wanted.system()).setup();
    var there = CopyTarget.on(host, Optional.ofNullable(wanted.pool()));
    var name = there.copyName(found.inventory(), found.snapshot());
    var holder = CopyRun.holder(host.name());
    var job =
        CopyRun.Job.of(
            found.host(),
            found.inventory(),
            found.snapshot(),
            there,
            name,
            new TreeSet<>(),
            holder);
    return Answer.ok(copy(call, job, found.snapshot()));
  }

  private RunView copy(Call call, CopyRun.Job job, Volume snapshot)
      throws StorageFailure, IOException {
    var state = managed.state();
    var run = new CopyRun(state.changes(), state.recorder(), ManagedSystems.author(call.caller()));
    var from = job.from().name();
    if (call.flag(Route.DRY_RUN)) {
      var words =
          CopyRun.words(run.rehearse(job)) + CopyRun.planWarnings(job.from(), snapshot, job.to());
      return new RunView(from, "snapshot.copy", job.name(), RunView.Result.WOULD, words, List.of());
    }
    var key = snapshot.origin() + " " + job.to().pool().uuid();
    if (!copying.add(key)) {
      throw new StorageFailure.Busy(
          "a snapshot of the same volume is being copied to %s; wait until that has ended"
              .formatted(job.to().host().name()));
    }
    try {
      call.markRecorded(true);
      var words = CopyRun.words(job, run.copy(job, new CallProgress(call)));
      return new RunView(from, "snapshot.copy", job.name(), RunView.Result.DONE, words, List.of());
    } finally {
      copying.remove(key);
      managed.refresh(from, call);
      managed.refresh(job.to().host().name(), call);
    }
  }

  private Answer compare(Call call) throws StorageFailure, IOException {
    var wanted = call.body(CopyRequest.class);
    var there =
        CopyTarget.on(systems.member(wanted.system()).setup(), Optional.ofNullable(wanted.pool()));
    var found = begin(call);
    var state = managed.state();
    try {
      var result =
          new CopyRun(state.changes(), state.recorder(), ManagedSystems.author(call.caller()))
              .compare(found.host(), found.snapshot(), found.name(), there, new CallProgress(call));
      return Answer.ok(
          new RunView(
              found.host().name(),
              "snapshot.compare",
              found.name(),
              RunView.Result.DONE,
              result,
              List.of()));
    } finally {
      managed.refresh(there.host().name(), call);
    }
  }

  /// The file is copied to a private temporary file first, so that a failure has a status, a cut
  /// response shows by its length, and a slow client keeps nothing mounted.
  private Answer download(Call call) throws StorageFailure, IOException {
    var path = call.body(DownloadRequest.class).path();
    if (path.isEmpty() || path.length() > LONGEST_PATH || !UTF_8.newEncoder().canEncode(path)) {
      throw new StorageException.InvalidArgument(
          "'path' is not the path of a file; give one such as /etc/fstab");
    }
    var found = find(call);
    var file = Files.createTempFile("lumeo-download-", "").toAbsolutePath();
    try {
      download(call, found, path, file);
      var content = Files.newInputStream(file); // stays readable when the file is deleted
      var name = URLEncoder.encode(path.substring(path.lastIndexOf('/') + 1), UTF_8);
      return Answer.flowing(
              BYTES,
              out -> {
                try (content) {
                  content.transferTo(out);
                }
              })
          .with("Content-Length", Long.toString(Files.size(file)))
          .with(
              "Content-Disposition",
              "attachment; filename*=UTF-8''" + name.replace("+", "%20").replace("*", "%2A"))
          .with("Content-Security-Policy", "sandbox; default-src 'none'");
    } finally {
      Files.delete(file);
    }
  }

  private void download(Call call, Found found, String path, Path file)
      throws StorageFailure, IOException {
    try {
      if (found.host().throughHelper()) {
        throw new StorageFailure.Denied("root's helper hands out nothing that volumes hold");
      }
      var inspection =
          restores(call.caller())
              .download(found.host(), found.snapshot(), path, file, new CallProgress(call));
      if (inspection.copied().isEmpty()) {
        throw new StorageFailure.Refused(
            "%s of %s cannot be downloaded: %s"
                .formatted(
                    Words.printable(path), found.name(), inspection.findings().getLast().detail()),
            RemedyAction.RESTORE_FILES.of().withInstruction("check the path, or use '{command}'"));
      }
    } catch (StorageFailure.Denied | StorageFailure.CommandFailed failure) {
      throw new StorageException.Unsupported(
          "this server cannot mount %s, which takes root: %s"
              .formatted(found.name(), failure.getMessage()),
          RemedyAction.RESTORE_FILES.of().withInstruction("use '{command}' as root"));
    }
  }

  private Answer answer(String verb, Found found, ActionResult result) {
    managed.agent().refresh(found.host().name());
    return Answer.ok(RunView.of(found.host().name(), verb, found.name(), result));
  }
}
