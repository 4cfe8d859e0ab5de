package io.lumeo.cluster.files;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.lumeo.cluster.files.LostSegments.Lost;
import io.lumeo.cluster.files.NoteScan.Noted;
import io.lumeo.cluster.files.RecoveredFile.State;
import io.lumeo.cluster.network.AdminClient;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.files.FileHealth;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Precondition;
import io.lumeo.cluster.protocol.status.RestoreReport;
import io.lumeo.common.ProgressMonitor;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Recovers files that restored masters do not know or cannot locate, using the span headers in the
/// segments. It only reads the segments and uploads the files again, so it is safe to repeat.
public final class FileRecovery {
  /// Recovery options.
  ///
  /// @param directory the prefix for recovered files, ending with a slash
  /// @param inPlace whether to use a file's original path instead, unless a newer file is there
  /// @param dryRun whether to read and verify the files without storing them
  public record Order(String directory, boolean inPlace, boolean dryRun) {}

  /// The outcome of a recovery.
  ///
  /// @param files sorted by path
  /// @param segments the entries of the restore report that are known to be file segments
  /// @param problems errors that may have hidden files
  public record Result(List<RecoveredFile> files, List<String> segments, List<String> problems) {
    /// Whether all files in the segments were recovered.
    public boolean isComplete() {
      return problems.isEmpty() && files.stream().noneMatch(it -> it.state() == State.LOST);
    }
  }

  /// One version of a path, or one multipart upload.
  private record Version(List<Noted> parts) {
    FileName name() {
      return parts.getFirst().note().name();
    }

    boolean isInParts() {
      return name().upload() != 0;
    }

    Instant at() {
      return parts.stream().map(it -> it.note().at()).max(Comparator.naturalOrder()).orElseThrow();
    }

    long sizeBytes() {
      return parts.stream().mapToLong(it -> it.note().fileBytes()).sum();
    }

    String etag() {
      var etags = parts.stream().map(it -> it.note().etag()).toList();
      return isInParts() ? Etags.joined(etags) : etags.getFirst();
    }
  }

  private record Key(String path, long upload, String etag) {
    static final Comparator<Key> ORDER =
        Comparator.comparing(Key::path).thenComparingLong(Key::upload).thenComparing(Key::etag);
  }

  private final AdminClient admin;
  private final ClusterFiles files;
  private final Order order;
  private final RestoreReport report;

  private FileRecovery(AdminClient admin, ClusterFiles files, Order order) throws IOException {
    this.admin = admin;
    this.files = files;
    this.order = order;
    report = admin.call(new AdminRequest.Restore(List.of()));
  }

  /// Scans all candidate segments, which takes as long as downloading them.
  ///
  /// @throws ClusterException `NOT_FOUND` if the masters were not restored, `BUSY` during a restore
  public static Result run(AdminClient admin, Order order, ProgressMonitor progress) throws IOException {
    try (var files = ClusterFiles.open(admin)) {
      return new FileRecovery(admin, files, order).run(progress);
    }
  }

  private Result run(ProgressMonitor progress) throws IOException {
    var problems = new ArrayList<String>();
    var all = LostSegments.find(admin, report, problems);
    var scan = new NoteScan(files.geometry(), files::read);
    problems.addAll(scanAll(all, scan, progress));
    var spans = new LostSpans(admin, files, all, scan);
    var versions = versions(scan.notes());
    var done = new ArrayList<RecoveredFile>();
    var saved = new HashSet<String>();
    for (var ofPath : latestFirstByPath(versions)) {
      for (var version : ofPath) {
        progress.report("recover the files", done.size(), versions.size());
        done.add(recover(version, ofPath, spans));
        if (done.getLast().state() != State.LOST) {
          saved.add(version.etag());
        }
      }
    }
    done.addAll(stillMissing(saved));
    done.sort(Comparator.comparing(RecoveredFile::path));
    if (report.missingFiles().size() >= RestoreReport.MOST_FILES_TOLD) {
      problems.add("the restore report is truncated, so more files from the backup may be missing");
    }
    var segments = new TreeSet<>(report.heldSegments());
    scan.notes().forEach(noted -> segments.add(noted.place().lost().id()));
    segments.addAll(spans.used());
    return new Result(done, List.copyOf(segments), problems);
  }

  private static List<String> scanAll(List<Lost> all, NoteScan scan, ProgressMonitor progress)
      throws IOException {
    var problems = new ArrayList<String>();
    int done = 0;
    for (var lost : all) {
      progress.report("read the segments", done++, all.size());
      try {
        scan.scan(lost);
      } catch (ClusterException e) {
        problems.add("cannot read all of %s: %s".formatted(lost.id(), e.getMessage()));
      }
    }
    return problems;
  }

  /// Keeps the latest of equal headers; the others belong to earlier write attempts.
  private static List<Version> versions(Collection<Noted> notes) {
    var uploads = new TreeMap<Key, TreeMap<Integer, Noted>>(Key.ORDER);
    for (var noted : notes) {
      var name = noted.note().name();
      uploads
          .computeIfAbsent(
              new Key(name.path(), name.upload(), name.upload() == 0 ? noted.note().etag() : ""),
              _ -> new TreeMap<>())
          .merge(
              Math.max(0, name.part()),
              noted,
              (one, other) -> one.note().at().isAfter(other.note().at()) ? one : other);
    }
    return uploads.values().stream().map(it -> new Version(List.copyOf(it.values()))).toList();
  }

  /// Multipart uploads sort last, because they are never recovered in place.
  private static Collection<List<Version>> latestFirstByPath(List<Version> versions) {
    return versions.stream()
        .sorted(
            Comparator.comparing(Version::isInParts)
                .thenComparing(Version::at, Comparator.reverseOrder()))
        .collect(groupingBy(it -> it.name().path(), TreeMap::new, toList()))
        .values();
  }

  /// Compaction may have moved their data, without named headers, into segments that will be
  /// discarded.
  ///
  /// @param saved the ETags of all recovered files
  private List<RecoveredFile> stillMissing(Set<String> saved) throws IOException {
    var lost = new ArrayList<RecoveredFile>();
    for (var path : report.missingFiles()) {
      var file = files.head(path).orElse(null);
      if (file != null
          && !file.deleteMarker()
          && isOfTheBackup(file)
          && !saved.contains(file.etag())) {
        var problem = "no span header refers to its data; if it was deleted after the backup, delete"
            + " it again";
        lost.add(
            new RecoveredFile(path, file.sizeBytes(), file.modifiedAt(), State.LOST, "", problem));
      }
    }
    return lost;
  }

  /// A later upload may have been refused, so earlier ones are kept too, and so is what it
  /// replaces.
  ///
  /// @param ofPath all of its path, the latest first
  private RecoveredFile recover(Version version, List<Version> ofPath, LostSpans spans)
      throws IOException {
    var path = version.name().path();
    var there = files.head(path);
    if (there.isPresent() && there.get().etag().equals(version.etag()) && isReadable(there.get())) {
      return told(version, State.PRESENT, path, "");
    }
    boolean isLatest = !version.isInParts() && version.equals(ofPath.getFirst());
    var target = isLatest ? order.directory() + path : aside(version);
    try {
      if (order.inPlace() && isLatest && mayReplace(version, there)) {
        return replace(there, ofPath, spans);
      }
      if (files.head(target).filter(it -> isCopy(it, version)).isPresent()) {
        return told(version, State.PRESENT, target, "");
      }
      store(version, spans, target, new Precondition.Absent());
      return told(version, version.isInParts() ? State.JOINED : State.RECOVERED, target, "");
    } catch (ClusterException e) {
      if (e.code() == Code.UNREACHABLE || e.code() == Code.NOT_LEADER) {
        throw e;
      }
      return told(version, State.LOST, "", String.valueOf(e.getMessage()));
    }
  }

  /// Puts the first of `ofPath` at its own path.
  private RecoveredFile replace(Optional<FileVersion> there, List<Version> ofPath, LostSpans spans)
      throws IOException {
    var version = ofPath.getFirst();
    var path = version.name().path();
    var others = new LinkedHashSet<String>();
    ofPath.stream().skip(1).map(this::aside).forEach(others::add);
    var old = there.filter(it -> !it.deleteMarker() && !it.etag().equals(version.etag()));
    if (old.isPresent()) {
      others.add(keep(old.get()));
    }
    store(version, spans, path, unchanged(there));
    return told(
        version,
        others.isEmpty() ? State.RECOVERED : State.CONTESTED,
        path,
        String.join(", ", others));
  }

  /// Copies the metadata of a file that is about to be replaced, and returns the new path. Skips a
  /// file whose data is lost, but not one that is temporarily unavailable.
  private String keep(FileVersion old) throws IOException {
    if (isMissing(old)) {
      return "the backed-up version, which is missing";
    }
    var target = earlier(old.etag(), old.path());
    if (!order.dryRun()
        && files.head(target).filter(it -> it.etag().equals(old.etag())).isEmpty()) {
      files.copy(old.id(), target, null, new Precondition.Absent());
    }
    return target;
  }

  private String aside(Version version) {
    var name = version.name();
    return version.isInParts()
        ? "%supload-%d/%s".formatted(order.directory(), name.upload(), name.path())
        : earlier(version.etag(), name.path());
  }

  private String earlier(String etag, String path) {
    return "%searlier-%s/%s".formatted(order.directory(), etag, path);
  }

  private void store(Version version, LostSpans spans, String target, Precondition precondition)
      throws IOException {
    if (version.isInParts()
        && version.parts().getLast().note().name().part() != version.parts().size()) {
      throw new ClusterException(Code.NOT_FOUND, "parts of its upload are missing");
    }
    var bytes = spans.read(version.parts());
    try (var in = version.isInParts() ? bytes : Etags.expecting(version.etag(), bytes)) {
      if (order.dryRun()) {
        in.transferTo(OutputStream.nullOutputStream());
      } else {
        files.put(target, in, version.sizeBytes(), version.name().metadata(), precondition);
      }
    }
  }

  private boolean isReadable(FileVersion file) throws IOException {
    return !isMissing(file)
        && admin.call(new FileRequest.GetHealth(file.id())).state() != FileHealth.State.UNAVAILABLE;
  }

  private boolean isMissing(FileVersion file) {
    return report.missingFiles().contains(file.path()) && isOfTheBackup(file);
  }

  private boolean isOfTheBackup(FileVersion file) {
    var restoredAt = report.finishedAt();
    return restoredAt == null || file.modifiedAt().isBefore(restoredAt);
  }

  /// A moved file may have lost its name before the backup, and no upload is later than the
  /// restore.
  private boolean mayReplace(Version version, Optional<FileVersion> there) {
    var restoredAt = report.finishedAt();
    if (version.name().isMoved() || restoredAt == null || version.at().isAfter(restoredAt)) {
      return there.filter(it -> it.etag().equals(version.etag())).isPresent();
    }
    return there.stream()
        .allMatch(it -> it.etag().equals(version.etag()) || it.modifiedAt().isBefore(version.at()));
  }

  /// Joined parts have another etag than their upload would have had.
  private static boolean isCopy(FileVersion file, Version version) {
    return file.sizeBytes() == version.sizeBytes()
        && (version.isInParts() || file.etag().equals(version.etag()));
  }

  private static Precondition unchanged(Optional<FileVersion> there) {
    return there
        .filter(file -> !file.deleteMarker())
        .<Precondition>map(file -> new Precondition.HasEtag(file.etag()))
        .orElseGet(Precondition.Absent::new);
  }

  private static RecoveredFile told(Version version, State state, String target, String problem) {
    return new RecoveredFile(
        version.name().path(), version.sizeBytes(), version.at(), state, target, problem);
  }
}
