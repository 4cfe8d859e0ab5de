package io.lumeo.cluster.metadata.files;

import static java.util.Objects.requireNonNull;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Precondition;
import io.lumeo.cluster.protocol.files.Upload;
import io.lumeo.problem.RemedyAction;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/// Validates and applies [FileChange]s. A rejected change has no effect.
public final class FileChanges {
  /// Covers several seconds of changes at peak rate, which is as long as a client retries.
  private static final int RECENT_CHANGES = 1 << 16;

  private static final int MAX_RULES = 10_000;
  private static final int MAX_PROPERTY_BYTES = 20 << 10;
  private static final int MAX_CHECKSUM_LENGTH = 100;

  private final FileTables files;
  private final SegmentChanges segments;
  private final Instant at;

  /// The id of the object that the change creates.
  private final long id;

  private FileChanges(Tables tables, Instant at) {
    this.files = tables.files;
    this.segments = new SegmentChanges(tables, at);
    this.at = at;
    this.id = tables.nextDecision();
  }

  /// Applies a change and returns the id for its reply.
  ///
  /// @throws ClusterException if the change is invalid, a precondition fails or a limit is reached
  public static long commit(Tables tables, Command.ChangeFiles command) throws ClusterException {
    var recent = tables.files.recentChanges;
    var earlier = recent.get(command.id());
    if (earlier != null) {
      return earlier;
    }
    long answer = new FileChanges(tables, command.at()).make(command.change());
    if (command.id() != 0) {
      recent.put(command.id(), answer);
    }
    if (recent.size() > RECENT_CHANGES) {
      recent.pollFirstEntry();
    }
    return answer;
  }

  private long make(FileChange change) throws ClusterException {
    switch (change) {
      case FileChange.Delete c -> {
        return delete(c);
      }
      case FileChange.Restore c -> {
        return restore(c.path());
      }
      case FileChange.Append c -> append(c);
      case FileChange.Discard c -> discard(c.draft());
      case FileChange.Put c -> put(c);
      case FileChange.Copy c -> copy(c);
      case FileChange.Purge c ->
          Optional.ofNullable(files.versions.get(c.version())).ifPresent(files::remove);
      case FileChange.Expire c -> expire(c.after());
      case FileChange.BeginUpload c -> beginUpload(c);
      case FileChange.PutPart c -> putPart(c);
      case FileChange.CompleteUpload c -> completeUpload(c);
      case FileChange.AbortUpload c -> abortUpload(c);
      case FileChange.SetRule c -> setRule(c.rule());
      case FileChange.RemoveRule c -> removeRule(c.prefix());
      case FileChange.EnableVersioning c -> enableVersioning(directory(c.bucket()));
      case FileChange.EndVersioning c -> endVersioning(directory(c.bucket()));
      case FileChange.SetProperty c -> setProperty(c);
      case FileChange.CreateSegment c -> segments.create(c.redundancy());
      case FileChange.SealSegment c -> segments.seal(c.segment());
      case FileChange.MoveSpan c -> segments.move(c);
      case FileChange.DropSegment c -> segments.drop(c.segment());
    }
    return id;
  }

  // Pending uploads

  private void append(FileChange.Append change) throws ClusterException {
    requireMemory();
    var draft = draft(change.draft(), change.index());
    var span = segments.admit(change.written());
    files.refer(List.of(span));
    span.segment.writtenAt = at;
    draft.add(span);
    files.drafts.put(change.draft(), draft);
  }

  private void discard(long draft) {
    var spans = files.drafts.remove(draft);
    if (spans != null) {
      files.release(spans);
    }
  }

  private List<SpanRow> draft(long draft, int spans) throws ClusterException {
    var found = files.drafts.getOrDefault(draft, new ArrayList<>());
    if (found.size() != spans) {
      throw new ClusterException(
          Code.FAILED,
          "the upload expired because the client lost contact with the masters; upload the"
              + " file again");
    }
    return found;
  }

  private List<SpanRow> spans(FileChange.Content content) throws ClusterException {
    var spans = new ArrayList<>(draft(content.draft(), content.draftSpans()));
    var last = content.last();
    if (last != null) {
      spans.add(segments.admit(last));
    }
    return spans;
  }

  /// Must be called after the spans are referenced by their new owner.
  private void consumed(FileChange.Content content, List<SpanRow> spans) {
    discard(content.draft());
    if (!spans.isEmpty()) {
      spans.getLast().segment.writtenAt = at;
    }
  }

  // Files

  private void put(FileChange.Put change) throws ClusterException {
    var packed = VersionRow.pack(change.content().etag(), FilePaths.checked(change.metadata()));
    var spans = spans(change.content());
    publish(change.path(), change.precondition(), packed, spans);
    consumed(change.content(), spans);
  }

  private void copy(FileChange.Copy change) throws ClusterException {
    var source = files.versions.get(change.source());
    if (source == null || source.marker) {
      throw FileVersion.notFound(change.source());
    }
    var metadata = change.metadata();
    var packed =
        metadata == null
            ? source.packed
            : VersionRow.pack(source.etag(), FilePaths.checked(metadata));
    publish(change.path(), change.precondition(), packed, source.spans);
  }

  private void publish(String path, Precondition precondition, byte[] packed, List<SpanRow> spans)
      throws ClusterException {
    requireMemory();
    require(precondition, FilePaths.checked(path));
    var row = new VersionRow(id, path, at.toEpochMilli(), packed, spans, false);
    replace(row, files.rule(path).keepVersions());
  }

  private long delete(FileChange.Delete change) throws ClusterException {
    var path = FilePaths.checked(change.path());
    require(change.precondition(), path);
    var rule = files.rule(path);
    var row = files.current.get(path);
    var keep = rule.keepDeleted();
    if (row == null && rule.keepVersions().isZero()) {
      return 0;
    }
    if (row == null) {
      requireMemory();
    } else if (keep.isZero() && !files.history.containsKey(path)) {
      files.remove(row);
      return 0;
    }
    replace(VersionRow.marker(id, path, at.toEpochMilli()), keep);
    return id;
  }

  private void replace(VersionRow row, Duration keepReplaced) {
    var replaced = files.latest(row.path);
    files.push(row);
    if (replaced != null) {
      replaced.replacedMillis = row.modifiedMillis;
      replaced.deleted = row.marker;
      if (keepReplaced.isZero() && !replaced.marker) {
        files.remove(replaced);
      }
    }
  }

  private long restore(String path) throws ClusterException {
    var row = files.trashed(path);
    if (row == null) {
      throw files.current.containsKey(path)
          ? new ClusterException(Code.ALREADY_EXISTS, "file %s is not deleted".formatted(path))
          : new ClusterException(
              Code.NOT_FOUND, "file %s is not in the trash; it may have expired".formatted(path));
    }
    while (!files.current.containsKey(path)) {
      files.remove(requireNonNull(files.latest(path)));
    }
    return row.id;
  }

  private void expire(String after) {
    for (var path : Retention.page(files, after)) {
      Retention.expired(files, path, at).forEach(files::remove);
    }
  }

  private void require(Precondition precondition, String path) throws ClusterException {
    var row = files.current.get(path);
    switch (precondition) {
      case Precondition.None _ -> {}
      case Precondition.Absent _ -> {
        if (row != null) {
          throw new ClusterException(Code.STALE, "file %s already exists".formatted(path));
        }
      }
      case Precondition.HasEtag(var etag) -> {
        if (row == null) {
          throw new ClusterException(Code.NOT_FOUND, "file " + path + " does not exist");
        }
        if (!row.etag().equals(etag)) {
          throw new ClusterException(
              Code.STALE, "file %s was modified concurrently; check it and try again".formatted(path));
        }
      }
    }
  }

  // Multipart uploads

  private void beginUpload(FileChange.BeginUpload change) throws ClusterException {
    requireMemory();
    var path = FilePaths.checked(change.path());
    files.add(new UploadRow(new Upload(id, path, at, FilePaths.checked(change.metadata()))));
  }

  private void putPart(FileChange.PutPart change) throws ClusterException {
    requireMemory();
    var row = upload(change.upload());
    if (change.number() < 1 || change.number() > Upload.MAX_PARTS) {
      throw invalid(
          "invalid part number %d: expected 1 to %d"
              .formatted(change.number(), Upload.MAX_PARTS));
    }
    if (change.checksum().length() > MAX_CHECKSUM_LENGTH) {
      throw invalid("a part checksum must not exceed " + MAX_CHECKSUM_LENGTH + " characters");
    }
    var spans = spans(change.content());
    var part =
        new Upload.Part(
            change.number(),
            id,
            SpanRow.bytesOf(spans),
            change.content().etag(),
            change.checksum(),
            at);
    files.add(row, new UploadRow.PartRow(part, List.copyOf(spans)));
    consumed(change.content(), spans);
  }

  private void completeUpload(FileChange.CompleteUpload change) throws ClusterException {
    var row = upload(change.upload());
    var spans = new ArrayList<SpanRow>();
    int previous = 0;
    long idSum = 0;
    for (int number : change.numbers()) {
      var part = row.parts.get(number);
      if (part == null || number <= previous) {
        throw invalid(
            "part %d is missing or out of order; list uploaded parts in ascending order"
                .formatted(number));
      }
      idSum += part.part().id();
      spans.addAll(part.spans());
      previous = number;
    }
    if (idSum != change.idSum()) {
      throw new ClusterException(Code.STALE, "a part has been replaced; list the parts again");
    }
    var metadata = new TreeMap<>(row.upload.metadata());
    metadata.putAll(change.moreMetadata());
    var packed = VersionRow.pack(change.etag(), FilePaths.checked(metadata));
    publish(row.upload.path(), change.precondition(), packed, spans);
    files.remove(row);
  }

  private void abortUpload(FileChange.AbortUpload change) throws ClusterException {
    var row = upload(change.upload());
    if (!change.ifIdle() || row.isIdle(at)) {
      files.remove(row);
    }
  }

  private UploadRow upload(long upload) throws ClusterException {
    var row = files.uploads.get(upload);
    if (row == null) {
      throw Upload.notFound(upload);
    }
    return row;
  }

  // Rules and properties

  private void setRule(DirectoryRule rule) throws ClusterException {
    if (!rule.prefix().isEmpty()) {
      FilePaths.checked(rule.prefix());
    }
    SegmentChanges.check(rule.redundancy());
    for (var keep : List.of(rule.keepVersions(), rule.keepTrash())) {
      if (keep.isNegative() || keep.compareTo(DirectoryRule.FOREVER) > 0) {
        throw invalid(
            "invalid retention period %s: expected 0 to %d days"
                .formatted(keep, DirectoryRule.FOREVER.toDays()));
      }
    }
    if (files.rules.size() >= MAX_RULES && !files.rules.containsKey(rule.prefix())) {
      throw new ClusterException(
          Code.REFUSED, "the limit of %d directory rules has been reached; remove some first".formatted(MAX_RULES));
    }
    files.rules.put(rule.prefix(), rule);
  }

  private void removeRule(String prefix) {
    files.rules.remove(prefix);
    files.rules.putIfAbsent("", DirectoryRule.DEFAULT);
  }

  private void enableVersioning(String directory) throws ClusterException {
    var rule = files.rule(directory);
    if (rule.keepVersions().isZero()) {
      setRule(versioned(directory, rule));
    }
  }

  private void endVersioning(String directory) {
    if (versioned(directory, files.rule("")).equals(files.rules.get(directory))
        && !files.hasVersions(directory)) {
      removeRule(directory);
    }
  }

  private static DirectoryRule versioned(String directory, DirectoryRule like) {
    return new DirectoryRule(directory, DirectoryRule.FOREVER, like.keepTrash(), like.redundancy());
  }

  private static String directory(String bucket) throws ClusterException {
    if (FilePaths.checked(bucket).contains("/")) {
      throw invalid("invalid bucket name '%s': expected a top-level directory name without a slash".formatted(bucket));
    }
    return bucket + "/";
  }

  private void setProperty(FileChange.SetProperty change) throws ClusterException {
    var key = FilePaths.checked(change.key());
    var value = change.value();
    if (value != null) {
      var expected = change.expected();
      if (expected == null || value.length() > expected.length()) {
        requireMemory();
      }
      if (FilePaths.bytesOf(value) > MAX_PROPERTY_BYTES) {
        throw invalid("property %s must not exceed %d bytes".formatted(key, MAX_PROPERTY_BYTES));
      }
    }
    if (!Objects.equals(files.properties.get(key), change.expected())) {
      throw new ClusterException(
          Code.STALE, "property %s was modified concurrently; check it and try again".formatted(key));
    }
    files.setProperty(key, value);
  }

  private void requireMemory() throws ClusterException {
    if (files.memoryBytes >= FileTables.MAX_MEMORY_BYTES) {
      throw new ClusterException(
          Code.NO_SPACE,
          "the masters have reached their memory limit with %d file versions"
              .formatted(files.versions.size()),
          RemedyAction.DELETE_FILES.of().withInstruction("permanently delete some with '{command}'"));
    }
  }

  private static ClusterException invalid(String message) {
    return new ClusterException(Code.INVALID, message);
  }
}
