package io.lumeo.cluster.files;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.lumeo.cluster.files.FileSpanHeaderScanner.LocatedHeader;
import io.lumeo.cluster.files.OrphanSegmentFinder.OrphanSegment;
import io.lumeo.cluster.files.RecoveredFile.State;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequestSender;
import io.lumeo.cluster.protocol.files.ClusterFileHealth;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.status.MasterRestoreReport;
import io.lumeo.common.ProgressMonitor;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Recovers files after a restore of the masters. It [relinks][MovedSpanRelinker] the moved data of
/// the files that they know, and uploads the others again, using the span headers in the segments.
/// It only reads those segments, so it is safe to repeat.
public final class ClusterFileRecovery {
  /// Recovery options.
  ///
  /// @param directory the prefix for recovered files, ending with a slash
  /// @param inPlace whether to use a file's original path instead, unless a newer file is there
  /// @param dryRun whether to read and verify the files without storing them
  public record Options(String directory, boolean inPlace, boolean dryRun) {}

  /// The outcome of a recovery.
  ///
  /// @param files sorted by path
  /// @param segments the entries of the restore report that are known to be file segments
  /// @param problems errors that may have hidden files, or that left a file neither recovered nor
  ///   lost
  public record Result(List<RecoveredFile> files, List<String> segments, List<String> problems) {
    /// Whether all files in the segments were recovered.
    public boolean isComplete() {
      return problems.isEmpty() && files.stream().noneMatch(it -> it.state() == State.LOST);
    }
  }

  /// One version of a path, or one multipart upload.
  private record Version(List<LocatedHeader> parts) {
    UploadedFileOrPart name() {
      return parts.getFirst().header().name();
    }

    boolean isMultipart() {
      return name().upload() != 0;
    }

    Instant at() {
      return parts.stream()
          .map(it -> it.header().at())
          .max(Comparator.naturalOrder())
          .orElseThrow();
    }

    long sizeBytes() {
      return parts.stream().mapToLong(it -> it.header().fileBytes()).sum();
    }

    List<List<Integer>> spanChecksums() {
      return parts.stream()
          .flatMap(it -> it.header().spans().stream())
          .map(FileSpan::checksums)
          .toList();
    }

    boolean isAmong(List<MultipartUpload.Part> committed) {
      var etags =
          committed.stream()
              .collect(Collectors.toMap(MultipartUpload.Part::number, MultipartUpload.Part::etag));
      return parts.stream()
          .map(LocatedHeader::header)
          .allMatch(it -> it.etag().equals(etags.get(it.name().part())));
    }

    String etag() {
      var etags = parts.stream().map(it -> it.header().etag()).toList();
      return isMultipart() ? EtagCalculator.multipart(etags) : etags.getFirst();
    }
  }

  private record Key(String path, long upload, String etag) {
    static final Comparator<Key> ORDER =
        Comparator.comparing(Key::path).thenComparingLong(Key::upload).thenComparing(Key::etag);
  }

  private final ClusterRequestSender admin;
  private final ClusterFileStore files;
  private final Options options;
  private final MasterRestoreReport report;
  private final List<String> problems = new ArrayList<>();

  /// The outcome for each version that had data in a lost segment.
  private final Map<Long, State> relinkStates = new HashMap<>();

  private ClusterFileRecovery(ClusterRequestSender admin, ClusterFileStore files, Options options)
      throws IOException {
    this.admin = admin;
    this.files = files;
    this.options = options;
    report = admin.call(new ClusterAdminRequest.Restore(List.of()));
  }

  /// Scans all candidate segments, which takes as long as downloading them.
  ///
  /// @throws ClusterException `NOT_FOUND` if the masters were not restored, `BUSY` during a restore
  public static Result run(ClusterAdminClient admin, Options options, ProgressMonitor progress)
      throws IOException {
    try (var files = ClusterFileStore.open(admin)) {
      return run(admin, files, options, progress);
    }
  }

  /// Runs a recovery through an open store.
  ///
  /// @throws ClusterException `NOT_FOUND` if the masters were not restored, `BUSY` during a restore
  public static Result run(
      ClusterRequestSender admin, ClusterFileStore files, Options options, ProgressMonitor progress)
      throws IOException {
    return new ClusterFileRecovery(admin, files, options).run(progress);
  }

  private Result run(ProgressMonitor progress) throws IOException {

    if (report.lostSegments().isEmpty() && !report.missingFiles().isEmpty()) {
      problems.add(
          "cannot relink moved files: an earlier release restored the masters; upgrade them, take a new metadata backup, and restore that");
    }
    var found = OrphanSegmentFinder.find(admin, report, problems);
    var all = found.segments();
    var scan = new FileSpanHeaderScanner(files.geometry(), files::read);
    scanAll(all, scan, progress);
    var lostSegments = Set.copyOf(report.lostSegments());
    var spans = new OrphanFileDataReader(admin, files, all, scan, lostSegments, problems.isEmpty());
    var relinker =
        new MovedSpanRelinker(admin, files, spans, lostSegments, options.dryRun(), problems);
    var known = relinker.run(progress);
    known.forEach(file -> relinkStates.put(file.version(), file.state()));
    var versions = withoutKnown(versions(scan.headers()), relinker);
    var done = new ArrayList<RecoveredFile>();

    int attempted = 0;
    for (var pathVersions : latestFirstByPath(versions)) {
      for (var version : pathVersions) {
        progress.report("recover the files", attempted++, versions.size());
        try {
          done.add(recover(version, pathVersions, spans));
        } catch (ClusterException e) {
          if (e.code() == Code.UNREACHABLE || e.code() == Code.NOT_LEADER) {
            throw e;
          }
          problems.add("cannot recover %s: %s".formatted(version.name().path(), e.getMessage()));
        }
      }
    }
    for (var file : known) {
      // A lost version that a newer upload has replaced in place is reported with that upload.
      if (file.state() != State.LOST
          || file.version() == 0
          || files.version(file.version()).isPresent()) {
        done.add(file);
      }
    }
    done.sort(Comparator.comparing(RecoveredFile::path));
    if (!options.dryRun() && !lostSegments.isEmpty()) {
      // Removed versions refer to lost segments, and so affect the status, until they are
      // collected.
      admin.call(new ClusterFileRequest.Collect());
    }

    var segments = new TreeSet<>(report.heldSegments());
    segments.addAll(found.undecodableStripes());
    all.stream()
        .filter(it -> scan.hasHeader(it) || it.hasSegmentLabel())
        .forEach(it -> segments.add(it.id()));
    return new Result(done, List.copyOf(segments), problems);
  }

  private void scanAll(
      List<OrphanSegment> all, FileSpanHeaderScanner scan, ProgressMonitor progress)
      throws IOException {

    int done = 0;
    for (var lost : all) {
      progress.report("read the segments", done++, all.size());
      try {
        scan.scan(lost);
      } catch (ClusterException e) {
        problems.add("cannot read all of %s: %s".formatted(lost.id(), e.getMessage()));
      }
    }
  }

  /// Keeps the latest of equal headers; the others belong to earlier write attempts.
  private static List<Version> versions(Collection<LocatedHeader> headers) {
    var uploads = new TreeMap<Key, TreeMap<Integer, LocatedHeader>>(Key.ORDER);
    for (var located : headers) {
      var name = located.header().name();
      uploads
          .computeIfAbsent(
              new Key(
                  name.path(), name.upload(), name.upload() == 0 ? located.header().etag() : ""),
              _ -> new TreeMap<>())
          .merge(
              Math.max(0, name.part()),
              located,
              (one, other) -> one.header().at().isAfter(other.header().at()) ? one : other);
    }
    return uploads.values().stream().map(it -> new Version(List.copyOf(it.values()))).toList();
  }

  /// Multipart uploads sort last, because they are never recovered in place.
  private static Collection<List<Version>> latestFirstByPath(List<Version> versions) {
    return versions.stream()
        .sorted(
            Comparator.comparing(Version::isMultipart)
                .thenComparing(Version::at, Comparator.reverseOrder()))
        .collect(groupingBy(it -> it.name().path(), TreeMap::new, toList()))
        .values();
  }

  /// Omits what compaction has merely moved: the headers of data that a version or an unfinished
  /// upload still has, possibly under another name.
  private List<Version> withoutKnown(List<Version> found, MovedSpanRelinker relinker)
      throws IOException {
    var known = new HashSet<Version>();
    var moved = found.stream().filter(it -> it.name().isMoved()).collect(groupingBy(Version::etag));
    var uploads =
        found.stream()
            .filter(Version::isMultipart)
            .collect(groupingBy(it -> it.spanChecksums().getFirst()));
    var query =
        moved.isEmpty() && uploads.isEmpty()
            ? null
            : FileListingQuery.of(FileListingQuery.Scope.VERSIONS, "", "");
    while (query != null) {
      var page = files.list(query);
      for (var file : page.files()) {
        if (isFromBackup(file) && !isMissing(file)) {
          moved.getOrDefault(file.etag(), List.of()).stream()
              .filter(it ->
                  (file.latest() && it.name().path().equals(file.path()))
                      || !it.at().isAfter(file.modifiedAt()))
              .forEach(known::add);
          known.addAll(uploadsIn(file, uploads, relinker));
        }
      }
      query = page.next();
    }
    for (var upload : found.stream().filter(Version::isMultipart).toList()) {
      if (upload.isAmong(relinker.partsOf(upload.name().upload()))) {
        known.add(upload);
      }
    }
    return found.stream().filter(it -> !known.contains(it)).toList();
  }

  /// Returns the uploads that began before a version was created, and whose data it contains.
  ///
  /// @param uploads by the checksums of their first span
  private static List<Version> uploadsIn(
      FileVersion file, Map<List<Integer>, List<Version>> uploads, MovedSpanRelinker relinker)
      throws IOException {
    if (uploads.isEmpty() || !EtagCalculator.isMultipart(file.etag())) {
      return List.of();
    }
    var checksums =
        relinker.spansOf(file).stream()
            .map(it -> it.span().checksums())
            .collect(Collectors.toSet());
    return checksums.stream()
        .flatMap(it -> uploads.getOrDefault(it, List.of()).stream())
        .filter(it -> it.name().upload() < file.id() && checksums.containsAll(it.spanChecksums()))
        .toList();
  }

  /// A later upload may have been refused, so earlier ones are kept too, and so is what it
  /// replaces.
  ///
  /// @param pathVersions all of its path, the latest first
  private RecoveredFile recover(
      Version version, List<Version> pathVersions, OrphanFileDataReader spans) throws IOException {
    var path = version.name().path();
    var existing = files.head(path);
    if (existing.isPresent()
        && existing.get().etag().equals(version.etag())
        && isReadable(existing.get())) {
      return result(version, State.PRESENT, path, "");
    }
    boolean isLatest = !version.isMultipart() && version.equals(pathVersions.getFirst());
    var target = isLatest ? options.directory() + path : alternatePath(version);
    try {
      if (options.inPlace() && isLatest && mayReplace(version, existing)) {
        return replace(existing, pathVersions, spans);
      }
      if (files.head(target).filter(it -> isCopy(it, version)).isPresent()) {
        return result(version, State.PRESENT, target, "");
      }
      store(version, spans, target, new FilePrecondition.Absent());
      return result(version, version.isMultipart() ? State.JOINED : State.RECOVERED, target, "");
    } catch (ClusterException e) {
      if (!spans.isPermanentLoss(e)) {
        throw e;
      }
      return result(version, State.LOST, "", String.valueOf(e.getMessage()));
    }
  }

  /// Puts the first of `pathVersions` at its own path.
  private RecoveredFile replace(
      Optional<FileVersion> existing, List<Version> pathVersions, OrphanFileDataReader spans)
      throws IOException {
    var version = pathVersions.getFirst();
    var path = version.name().path();
    var others = new LinkedHashSet<String>();
    pathVersions.stream().skip(1).map(this::alternatePath).forEach(others::add);
    var old = existing.filter(it -> !it.deleteMarker() && !it.etag().equals(version.etag()));
    if (old.isPresent()) {
      others.add(preserve(old.get()));
    }
    store(version, spans, path, unchanged(existing));
    return result(
        version,
        others.isEmpty() ? State.RECOVERED : State.CONTESTED,
        path,
        String.join(", ", others));
  }

  /// Copies the metadata of a file that is about to be replaced, and returns the new path. Skips a
  /// file whose data is lost, but not one that is temporarily unavailable.
  private String preserve(FileVersion old) throws IOException {
    if (isMissing(old)) {
      return "the backed-up version, which is missing";
    }
    var target = earlierVersionPath(old.etag(), old.path());
    if (!options.dryRun()
        && files.head(target).filter(it -> it.etag().equals(old.etag())).isEmpty()) {
      files.copy(old.id(), target, null, new FilePrecondition.Absent());
    }
    return target;
  }

  private String alternatePath(Version version) {
    var name = version.name();
    return version.isMultipart()
        ? "%supload-%d/%s".formatted(options.directory(), name.upload(), name.path())
        : earlierVersionPath(version.etag(), name.path());
  }

  private String earlierVersionPath(String etag, String path) {
    return "%searlier-%s/%s".formatted(options.directory(), etag, path);
  }

  private void store(
      Version version, OrphanFileDataReader spans, String target, FilePrecondition precondition)
      throws IOException {
    if (version.isMultipart()
        && version.parts().getLast().header().name().part() != version.parts().size()) {
      throw new ClusterException(Code.NOT_FOUND, "parts of its upload are missing");
    }
    var bytes = spans.read(version.parts());
    try (var in = version.isMultipart() ? bytes : EtagCalculator.verifying(version.etag(), bytes)) {
      if (options.dryRun()) {
        in.transferTo(OutputStream.nullOutputStream());
      } else {
        files.put(target, in, version.sizeBytes(), version.name().metadata(), precondition);
      }
    }
  }

  private boolean isReadable(FileVersion file) throws IOException {
    return relinkStates.get(file.id()) == State.RELINKED
        || admin.call(new ClusterFileRequest.GetHealth(file.id())).state()
            != ClusterFileHealth.State.UNAVAILABLE;
  }

  private boolean isMissing(FileVersion file) {
    return relinkStates.get(file.id()) == State.LOST;
  }

  private boolean isFromBackup(FileVersion file) {
    var restoredAt = report.finishedAt();
    return restoredAt == null || file.modifiedAt().isBefore(restoredAt);
  }

  /// A moved file may have lost its name before the backup, and no upload is later than the
  /// restore.
  private boolean mayReplace(Version version, Optional<FileVersion> existing) {
    var restoredAt = report.finishedAt();
    if (version.name().isMoved() || restoredAt == null || version.at().isAfter(restoredAt)) {
      return existing.filter(it -> it.etag().equals(version.etag())).isPresent();
    }
    return existing.stream()
        .allMatch(it -> it.etag().equals(version.etag()) || it.modifiedAt().isBefore(version.at()));
  }

  /// Joined parts have another etag than their upload would have had.
  private static boolean isCopy(FileVersion file, Version version) {
    return file.sizeBytes() == version.sizeBytes()
        && (version.isMultipart() || file.etag().equals(version.etag()));
  }

  private static FilePrecondition unchanged(Optional<FileVersion> existing) {
    return existing
        .filter(file -> !file.deleteMarker())
        .<FilePrecondition>map(file -> new FilePrecondition.HasEtag(file.etag()))
        .orElseGet(FilePrecondition.Absent::new);
  }

  private static RecoveredFile result(Version version, State state, String target, String problem) {
    return new RecoveredFile(
        version.name().path(), 0, version.sizeBytes(), version.at(), state, target, problem);
  }
}
