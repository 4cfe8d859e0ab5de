package io.lumeo.cluster.metadata.files;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.PublicPrefixes;
import io.lumeo.cluster.protocol.files.S3ObjectMetadata;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import io.lumeo.problem.RemedyAction;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/// Validates and applies [ClusterFileChange]s. A rejected change has no effect.
///
/// A change that [uses the store][#usesStore] runs off the event loop, and any other on it.
public final class FileChangeHandler {
  /// Covers several seconds of changes at peak rate, which is as long as a client retries.
  private static final int MAX_RECENT_CHANGES = 1 << 16;

  private static final int MAX_RULES = 10_000;
  private static final int MAX_RESTORED_MARKERS = 1000;
  private static final int MAX_PROPERTY_BYTES = 20 << 10;
  private static final int MAX_CHECKSUM_LENGTH = 100;

  /// The properties that have changes of their own.
  private static final List<String> MANAGED_PROPERTIES =
      List.of(
          S3PropertyKeys.OBJECT_LOCK,
          S3PropertyKeys.LIFECYCLE,
          S3PropertyKeys.QUOTA,
          S3PropertyKeys.PUBLIC);

  private final FileMetadataTables files;
  private final FileSegmentChangeHandler segments;
  private final ObjectLockPolicy locks;
  private final BucketQuotaTracker quotas;
  private final LoopCaller loop;
  private final FileNamespaceReader reader;
  private final FileNamespaceWriter writer;
  private final FileMaintenanceHandler maintenance;
  private final long limitBytes;
  private final Instant at;
  private final boolean isolatesBuckets;

  /// The id of the object that the change creates.
  private final long id;

  private FileChangeHandler(
      ClusterMetadataTables tables,
      ClusterMetadataCommand.ChangeFiles command,
      LoopCaller loop,
      FileNamespaceWriter writer) {
    this.at = command.at();
    this.isolatesBuckets = tables.files.isProtocolActivated;
    this.loop = loop;
    this.reader = new FileNamespaceReader(tables.files.store);
    this.writer = writer;
    this.maintenance = new FileMaintenanceHandler(tables, loop, writer);
    this.files = tables.files;
    this.segments = new FileSegmentChangeHandler(tables, at);
    this.locks = new ObjectLockPolicy(files, at, tables.backups.isExpiryPaused);
    this.quotas = new BucketQuotaTracker(files);
    this.limitBytes = tables.limits.fileBytes();

    this.id = tables.nextCommandIndex();
  }

  /// Whether a change reads or writes the key-value store.
  public static boolean usesStore(ClusterFileChange change) {
    return switch (change) {
      case ClusterFileChange.BeginUpload _,
          ClusterFileChange.SetRule _,
          ClusterFileChange.RemoveRule _,
          ClusterFileChange.SetProperty _,
          ClusterFileChange.ConfigureObjectLock _,
          ClusterFileChange.ConfigureLifecycle _,
          ClusterFileChange.SetPublicPrefixes _,
          ClusterFileChange.CreateSegment _,
          ClusterFileChange.SealSegment _,
          ClusterFileChange.DropSegment _ ->
          false;
      default -> true;
    };
  }

  /// Applies a change and returns the id for its reply.
  ///
  /// @throws ClusterException if the change is invalid, a precondition fails or a limit is reached
  public static long commit(
      ClusterMetadataTables tables,
      ClusterMetadataCommand.ChangeFiles command,
      LoopCaller loop,
      FileNamespaceWriter writer)
      throws ClusterException {
    var recent = tables.files.recentChanges;
    var earlier = recent.get(command.id());
    if (earlier != null) {
      return earlier;
    }
    long result = new FileChangeHandler(tables, command, loop, writer).apply(command.change());
    writer.onHeap(() -> {
      if (command.id() != 0) {
        recent.put(command.id(), result);
      }
      if (recent.size() > MAX_RECENT_CHANGES) {
        recent.pollFirstEntry();
      }
    });
    return result;
  }

  private long apply(ClusterFileChange change) throws ClusterException {
    switch (change) {
      case ClusterFileChange.Delete c -> {
        return delete(c);
      }
      case ClusterFileChange.Restore c -> {
        return restore(c.path());
      }
      case ClusterFileChange.AppendSpan c -> append(c);
      case ClusterFileChange.DiscardPendingUpload c -> discard(c.pendingUpload());
      case ClusterFileChange.Put c -> put(c);
      case ClusterFileChange.Copy c -> copy(c);
      case ClusterFileChange.Purge c -> purge(c.version(), false);
      case ClusterFileChange.ExpireVersions c -> maintenance.expirePage(c.after(), at);
      case ClusterFileChange.BeginUpload c -> beginUpload(c);
      case ClusterFileChange.PutPart c -> putPart(c);
      case ClusterFileChange.CompleteUpload c -> completeUpload(c);
      case ClusterFileChange.AbortUpload c -> abortUpload(c);
      case ClusterFileChange.SetRule c -> setRule(c.rule());
      case ClusterFileChange.SetRuleReplicas c -> setRuleReplicas(c);
      case ClusterFileChange.RemoveRule c -> removeRule(c.prefix());
      case ClusterFileChange.EnableVersioning c -> enableVersioning(directory(c.bucket()));
      case ClusterFileChange.EndVersioning c -> endVersioning(c.bucket());
      case ClusterFileChange.SetProperty c -> setProperty(c);
      case ClusterFileChange.ConfigureObjectLock c -> configureObjectLock(c);
      case ClusterFileChange.SetRetention c -> setRetention(c);
      case ClusterFileChange.SetLegalHold c -> setLegalHold(c);
      case ClusterFileChange.PurgeBypassingGovernance c -> purge(c.version(), true);
      case ClusterFileChange.SetObjectTags c -> setTags(c);
      case ClusterFileChange.ConfigureLifecycle c -> configureLifecycle(c);
      case ClusterFileChange.SetBucketQuota c -> setQuota(c);
      case ClusterFileChange.SetPublicPrefixes c -> setPublicPrefixes(c);
      case ClusterFileChange.ExpireObject c -> expireObject(c.path());
      case ClusterFileChange.CreateSegment c -> segments.create(c.redundancy());
      case ClusterFileChange.SealSegment c -> segments.seal(c.segment());
      case ClusterFileChange.MoveSpan c -> segments.move(c, loop, writer);
      case ClusterFileChange.DropSegment c -> segments.drop(c.segment());
    }
    return id;
  }

  // Pending uploads

  private void append(ClusterFileChange.AppendSpan change) throws ClusterException {
    requireMemory();
    var pendingUpload = pendingSpans(change.pendingUpload(), change.index());
    var span = segments.validateSpan(change.written(), loop);
    var ref = writer.stage(id, span);
    writer.retain(ref);
    writer.touch(span, at);
    writer.onHeap(() -> {
      pendingUpload.add(ref);
      files.pendingUploads.put(change.pendingUpload(), pendingUpload);
    });
  }

  private void discard(long pendingUpload) {
    files.pendingUploads.getOrDefault(pendingUpload, List.of()).forEach(writer::release);
    writer.onHeap(() -> files.pendingUploads.remove(pendingUpload));
  }

  private List<FileSpanRef> pendingSpans(long pendingUpload, int spans) throws ClusterException {
    var found = files.pendingUploads.getOrDefault(pendingUpload, new ArrayList<>());
    if (found.size() != spans) {
      throw new ClusterException(
          Code.FAILED,
          "the upload expired because the client lost contact with the masters; upload the"
              + " file again");
    }
    return found;
  }

  private List<FileSpanRef> spans(ClusterFileChange.UploadContent content) throws ClusterException {
    var spans = new ArrayList<>(pendingSpans(content.pendingUpload(), content.pendingSpans()));
    var last = content.last();
    if (last != null) {
      spans.add(writer.stage(id, segments.validateSpan(last, loop)));
    }
    return spans;
  }

  /// Must be called after the spans are referenced by their new owner.
  private void releaseContent(ClusterFileChange.UploadContent content, List<FileSpanRef> spans) {
    discard(content.pendingUpload());
    if (!spans.isEmpty()) {
      writer.touch(reader.span(spans.getLast().id()), at);
    }
  }

  // Files

  private void put(ClusterFileChange.Put change) throws ClusterException {
    var metadata = ClusterFilePaths.validate(change.metadata());
    var spans = spans(change.content());
    publish(change.path(), change.precondition(), change.content().etag(), metadata, spans, 0);
    releaseContent(change.content(), spans);
  }

  private void copy(ClusterFileChange.Copy change) throws ClusterException {
    var source = version(change.source());
    var given = change.metadata();
    var metadata = given == null ? source.metadata() : ClusterFilePaths.validate(given);
    if (locks.isEnabled(source.path()) && !locks.isEnabled(change.path())) {
      metadata = S3ObjectMetadata.withoutLock(metadata);
    }
    publish(
        change.path(),
        change.precondition(),
        source.etag(),
        metadata,
        reader.spans(source.id()),
        0);
  }

  private FileVersionRow version(long version) throws ClusterException {
    return reader
        .version(version)
        .filter(row -> !row.deleteMarker())
        .orElseThrow(() -> FileVersion.notFound(version));
  }

  /// @param countedBytes the part of the spans that the bucket's quota already counts
  private void publish(
      String path,
      FilePrecondition precondition,
      String etag,
      SortedMap<String, String> metadata,
      List<FileSpanRef> spans,
      long countedBytes)
      throws ClusterException {
    requireMemory();
    checkPrecondition(precondition, ClusterFilePaths.validate(path));
    if (quotas.appliesTo(path)) {
      long freedBytes =
          overwrites(path, files.rule(path).keepVersions())
              ? reader.current(path).map(FileVersionRow::sizeBytes).orElse(0L)
              : 0;
      quotas.requireSpace(path, FileSpanRef.totalBytes(spans) - countedBytes - freedBytes);
    }
    var packed = FileVersionRow.pack(etag, locks.withDefaultRetention(path, metadata));
    var row = FileVersionRow.of(id, path, at.toEpochMilli(), packed, spans, false);
    replace(row, spans, files.rule(path).keepVersions());
  }

  private long delete(ClusterFileChange.Delete change) throws ClusterException {
    var path = ClusterFilePaths.validate(change.path());
    checkPrecondition(change.precondition(), path);
    var rule = files.rule(path);
    var row = reader.current(path).orElse(null);
    var keep = rule.keepDeleted();
    if (row == null && rule.keepVersions().isZero()) {
      return 0;
    }
    if (row == null) {
      requireMemory();
    } else if (keep.isZero()
        && reader.history(path).findAny().isEmpty()
        && !locks.isEnabled(path)) {
      writer.remove(row.id());
      return 0;
    }
    boolean trashes = isolatesBuckets && rule.keepVersions().isZero() && !locks.isEnabled(path);
    replace(
        FileVersionRow.deleteMarker(id, path, at.toEpochMilli()).withTrashed(trashes),
        List.of(),
        keep);
    return id;
  }

  /// Under Object Lock, removal is left to expiry, which does not trust a clock that has jumped.
  private boolean overwrites(String path, Duration keepReplaced) {
    return keepReplaced.isZero() && !locks.isEnabled(path);
  }

  private void replace(FileVersionRow row, List<FileSpanRef> spans, Duration keepReplaced) {
    var replaced = reader.latest(row.path());
    if (replaced.isPresent()
        && !replaced.get().deleteMarker()
        && overwrites(row.path(), keepReplaced)) {
      writer.overwrite(replaced.get(), row, spans);
    } else {
      writer.push(
          row,
          spans,
          replaced.map(old ->
              old.replacedAt(row.modifiedMillis(), row.deleteMarker())
                  .withTrashed(old.trashed() || row.trashed())));
    }
  }

  private void purge(long version, boolean bypassGovernance) throws ClusterException {
    var row = reader.version(version).orElse(null);
    if (row != null) {
      locks.requireRemovable(row, bypassGovernance);
      writer.remove(version);
    }
  }

  private long restore(String path) throws ClusterException {
    var markers = latestMarkers(path);
    var row = reader.trashed(path).orElse(null);
    if (row == null) {
      throw reader.current(path).isPresent()
          ? new ClusterException(Code.ALREADY_EXISTS, "file %s is not deleted".formatted(path))
          : new ClusterException(
              Code.NOT_FOUND, "file %s is not in the trash; it may have expired".formatted(path));
    }
    markers.reversed().forEach(marker -> writer.remove(marker, true));
    return row.id();
  }

  /// Returns the delete markers that hide a file, the newest first. Protocol 1.1 accepts any
  /// number.
  private List<Long> latestMarkers(String path) throws ClusterException {
    if (reader.current(path).isPresent()) {
      return List.of();
    }
    long limit = files.isLimitLifted ? MAX_RESTORED_MARKERS : Integer.MAX_VALUE;
    var markers =
        reader
            .history(path)
            .takeWhile(FileVersionRow::deleteMarker)
            .limit(limit + 1)
            .map(FileVersionRow::id)
            .toList();
    if (markers.size() > limit) {
      throw new ClusterException(
          Code.REFUSED,
          "cannot restore file %s: it has more than %d delete markers; download or copy its last version instead"
              .formatted(path, limit));
    }
    return markers;
  }

  private void checkPrecondition(FilePrecondition precondition, String path)
      throws ClusterException {
    switch (precondition) {
      case FilePrecondition.None _ -> {}
      case FilePrecondition.Absent _ -> {
        if (reader.current(path).isPresent()) {
          throw new ClusterException(Code.STALE, "file %s already exists".formatted(path));
        }
      }
      case FilePrecondition.HasEtag(var etag) -> {
        var row = reader.current(path).orElse(null);
        if (row == null) {
          throw new ClusterException(Code.NOT_FOUND, "file " + path + " does not exist");
        }
        if (!row.etag().equals(etag)) {
          throw new ClusterException(
              Code.STALE,
              "file %s was modified concurrently; check it and try again".formatted(path));
        }
      }
    }
  }

  // Multipart uploads

  private void beginUpload(ClusterFileChange.BeginUpload change) throws ClusterException {
    requireMemory();
    var path = ClusterFilePaths.validate(change.path());
    files.add(
        new MultipartUploadRow(
            new MultipartUpload(id, path, at, ClusterFilePaths.validate(change.metadata()))));
  }

  private void putPart(ClusterFileChange.PutPart change) throws ClusterException {
    requireMemory();
    var row = upload(change.upload());
    if (change.number() < 1 || change.number() > MultipartUpload.MAX_PARTS) {
      throw invalid(
          "invalid part number %d: must be between 1 and %d"
              .formatted(change.number(), MultipartUpload.MAX_PARTS));
    }
    if (change.checksum().length() > MAX_CHECKSUM_LENGTH) {
      throw invalid("a part checksum must not exceed " + MAX_CHECKSUM_LENGTH + " characters");
    }
    var spans = spans(change.content());
    var part =
        new MultipartUpload.Part(
            change.number(),
            id,
            FileSpanRef.totalBytes(spans),
            change.content().etag(),
            change.checksum(),
            at);
    long replacedBytes =
        reader
            .part(change.upload(), change.number())
            .map(MultipartUpload.Part::sizeBytes)
            .orElse(0L);
    quotas.requireSpace(row.upload.path(), part.sizeBytes() - replacedBytes);
    writer.putPart(row, part, spans);
    maintenance.onPartAdded(row.upload, spans);
    releaseContent(change.content(), spans);
  }

  private void completeUpload(ClusterFileChange.CompleteUpload change) throws ClusterException {
    var row = upload(change.upload());
    var spans = new ArrayList<FileSpanRef>();
    int previous = 0;
    long partIdTotal = 0;
    for (int number : change.numbers()) {
      var part = reader.part(change.upload(), number).orElse(null);
      if (part == null || number <= previous) {
        throw invalid(
            "part %d is missing or out of order; list uploaded parts in ascending order"
                .formatted(number));
      }
      partIdTotal += part.id();
      spans.addAll(reader.spans(part.id()));
      previous = number;
    }
    if (partIdTotal != change.partIdTotal()) {
      throw new ClusterException(Code.STALE, "a part has been replaced; list the parts again");
    }
    var metadata = new TreeMap<>(row.upload.metadata());
    metadata.putAll(change.extraMetadata());
    publish(
        row.upload.path(),
        change.precondition(),
        change.etag(),
        ClusterFilePaths.validate(metadata),
        spans,
        FileSpanRef.totalBytes(spans));
    writer.removeUpload(row);
  }

  private void abortUpload(ClusterFileChange.AbortUpload change) throws ClusterException {
    var row = upload(change.upload());
    var activeAt =
        reader
            .parts(change.upload(), 0)
            .map(MultipartUpload.Part::modifiedAt)
            .reduce(row.upload.begunAt(), BinaryOperator.maxBy(Comparator.naturalOrder()));
    if (!change.ifIdle() || new FileVersionRetention(files).isAbandoned(row.upload, activeAt, at)) {
      writer.removeUpload(row);
    }
  }

  private MultipartUploadRow upload(long upload) throws ClusterException {
    var row = files.uploads.get(upload);
    if (row == null) {
      throw MultipartUpload.notFound(upload);
    }
    return row;
  }

  // Rules and properties

  private void setRule(DirectoryStorageRule rule) throws ClusterException {
    if (!rule.prefix().isEmpty()) {
      ClusterFilePaths.validate(rule.prefix());
    }
    FileSegmentChangeHandler.validate(rule.redundancy());
    for (var keep : List.of(rule.keepVersions(), rule.keepTrash())) {
      if (keep.isNegative() || keep.compareTo(DirectoryStorageRule.FOREVER) > 0) {
        throw invalid(
            "invalid retention period %s: must be between 0 and %d days"
                .formatted(keep, DirectoryStorageRule.FOREVER.toDays()));
      }
    }
    if (rule.keepVersions().isZero()
        || rule.isInherited(DirectoryStorageRule.Setting.KEEP_VERSIONS)) {
      requireNoObjectLock(rule.prefix());
    }
    if (files.rules.size() >= MAX_RULES && !files.rules.containsKey(rule.prefix())) {
      throw new ClusterException(
          Code.REFUSED,
          "the limit of %d directory rules has been reached; remove some first"
              .formatted(MAX_RULES));
    }
    storeRule(rule.prefix(), rule);
  }

  /// A small cluster is done at once. In a large one, the leader continues the scan.
  private void setRuleReplicas(ClusterFileChange.SetRuleReplicas change) throws ClusterException {
    loop.run(() -> setRule(change.rule()));
    if (change.existingFiles()) {
      loop.run(() -> files.applyReplicaCount(change.rule().prefix()));
      maintenance.advanceReplicaCountScan(at);
    }
  }

  private void removeRule(String prefix) throws ClusterException {
    requireNoObjectLock(prefix);
    storeRule(prefix, null);
  }

  private void storeRule(String prefix, @Nullable DirectoryStorageRule rule)
      throws ClusterException {
    if (files.beginsKeepingVersions(prefix, rule)) {
      requireMarkedTrash(prefix);
    }
    files.setRule(prefix, rule);
  }

  /// Unmarked trash would turn into versions.
  private void requireMarkedTrash(String prefix) throws ClusterException {
    if (files.isMarkingTrash) {
      throw new ClusterException(
          Code.BUSY,
          "cannot keep versions under '%s' yet: the masters are converting the trash of an older release; try again later"
              .formatted(prefix));
    }
  }

  private void enableVersioning(String directory) throws ClusterException {
    var rule = files.rule(directory);
    if (rule.keepVersions().isZero()) {
      loop.run(() -> setRule(keeping(directory, DirectoryStorageRule.FOREVER)));
    }
  }

  private void endVersioning(String bucket) throws ClusterException {
    var directory = directory(bucket);
    writer.onHeap(() -> files.setProperty(S3PropertyKeys.LIFECYCLE + bucket, null));
    writer.onHeap(() -> files.setProperty(S3PropertyKeys.PUBLIC + bucket, null));
    if (quotas.appliesTo(directory) && reader.firstCurrent(directory).isEmpty()) {
      writer.onHeap(() -> files.setProperty(BucketQuotaTracker.key(directory), null));
    }
    var rule = files.rules.get(directory);
    if (rule != null && rule.keepVersions().isPositive() && !reader.hasVersions(directory)) {
      writer.onHeap(() -> {
        files.setProperty(S3PropertyKeys.OBJECT_LOCK + bucket, null);
        if (isolatesBuckets && rule.equals(versioned(directory, files.rule("")))) {
          files.setRule(directory, null);
        } else if (rule.inherits() == null) {
          files.rules.remove(directory, versioned(directory, files.rule("")));
        } else if (rule.keepVersions().equals(DirectoryStorageRule.FOREVER)
            && files.properties.containsKey(S3PropertyKeys.VERSIONING + bucket)) {
          files.setRule(
              directory, rule.unset(DirectoryStorageRule.Setting.KEEP_VERSIONS).orElse(null));
        }
      });
    }
  }

  /// The rule of a bucket that sets its own retention of versions.
  private DirectoryStorageRule keeping(String directory, Duration keepVersions) {
    var old = files.rule(directory);
    return new DirectoryStorageRule(
        directory,
        keepVersions,
        old.keepTrash(),
        old.redundancy(),
        isolatesBuckets
            ? old.inheritedAt(directory, it -> it == DirectoryStorageRule.Setting.KEEP_VERSIONS)
            : null);
  }

  private static DirectoryStorageRule versioned(String directory, DirectoryStorageRule template) {
    return new DirectoryStorageRule(
        directory, DirectoryStorageRule.FOREVER, template.keepTrash(), template.redundancy());
  }

  private static String directory(String bucket) throws ClusterException {
    if (ClusterFilePaths.validate(bucket).contains("/")) {
      throw invalid(
          "invalid bucket name '%s': expected a top-level directory name without a slash"
              .formatted(bucket));
    }
    return bucket + "/";
  }

  private void setProperty(ClusterFileChange.SetProperty change) throws ClusterException {
    var key = ClusterFilePaths.validate(change.key());
    var value = change.value();
    if (MANAGED_PROPERTIES.stream().anyMatch(key::startsWith)) {
      throw invalid("property %s cannot be set directly; use the S3 API".formatted(key));
    }
    if (key.startsWith(S3PropertyKeys.VERSIONING) && isSuspended(value)) {
      requireNoObjectLock(key.substring(S3PropertyKeys.VERSIONING.length()) + "/");
    }
    if (value != null) {
      requireSpace(key, change.expected(), value);
    }
    if (!Objects.equals(files.properties.get(key), change.expected())) {
      throw new ClusterException(
          Code.STALE,
          "property %s was modified concurrently; check it and try again".formatted(key));
    }
    files.setProperty(key, value);
  }

  private void requireSpace(String key, @Nullable String old, String value)
      throws ClusterException {
    if (old == null || value.length() > old.length()) {
      requireMemory();
    }
    if (ClusterFilePaths.utf8Length(value) > MAX_PROPERTY_BYTES) {
      throw invalid("property %s must not exceed %d bytes".formatted(key, MAX_PROPERTY_BYTES));
    }
  }

  // Object Lock, tags and lifecycle rules

  /// Gives the bucket a rule of its own, so that no change to another rule can end its versioning.
  private void configureObjectLock(ClusterFileChange.ConfigureObjectLock change)
      throws ClusterException {
    var directory = directory(change.bucket());
    var rule = files.rule(directory);
    if (rule.keepVersions().isZero()
        || isSuspended(files.properties.get(S3PropertyKeys.VERSIONING + change.bucket()))) {
      throw new ClusterException(
          Code.REFUSED,
          "Object Lock requires versioning; enable it for bucket '%s' first"
              .formatted(change.bucket()));
    }
    if (!locks.isEnabled(directory)) {
      requireMarkedTrash(directory); // a subdirectory may keep no versions
    }
    setRule(keeping(directory, rule.keepVersions()));
    files.setProperty(
        S3PropertyKeys.OBJECT_LOCK + change.bucket(), S3PropertyKeys.encode(change.config()));
  }

  /// Rejects a change that would end versioning if `prefix` is a bucket with Object Lock.
  private void requireNoObjectLock(String prefix) throws ClusterException {
    var bucket = ClusterFilePaths.bucket(prefix);
    if (prefix.equals(bucket + "/") && locks.isEnabled(prefix)) {
      throw new ClusterException(
          Code.REFUSED,
          "bucket '%s' must keep versions because it has Object Lock".formatted(bucket));
    }
  }

  /// @param history the value of a [S3PropertyKeys#VERSIONING] property
  private static boolean isSuspended(@Nullable String history) {
    return history != null && history.split(",", -1).length % 2 == 0;
  }

  /// The limits on metadata do not apply, so that a client cannot make a version unlockable.
  private void setRetention(ClusterFileChange.SetRetention change) throws ClusterException {
    var row = version(change.version());
    locks.requireRetentionChange(row, change.retention(), change.bypassGovernance());
    writer.setMetadata(row, S3ObjectMetadata.withRetention(row.metadata(), change.retention()));
  }

  private void setLegalHold(ClusterFileChange.SetLegalHold change) throws ClusterException {
    var row = version(change.version());
    locks.requireEnabled(row);
    writer.setMetadata(row, S3ObjectMetadata.withLegalHold(row.metadata(), change.on()));
  }

  private void setTags(ClusterFileChange.SetObjectTags change) throws ClusterException {
    var row = version(change.version());
    var metadata = S3ObjectMetadata.withTags(row.metadata(), change.tags());
    if (!change.tags().isEmpty()) {
      requireMemory();
      ClusterFilePaths.validate(metadata);
    }
    writer.setMetadata(row, metadata);
  }

  private void configureLifecycle(ClusterFileChange.ConfigureLifecycle change)
      throws ClusterException {
    var key = S3PropertyKeys.LIFECYCLE + ClusterFilePaths.bucket(directory(change.bucket()));
    var value = change.config().rules().isEmpty() ? null : S3PropertyKeys.encode(change.config());
    if (value != null) {
      requireSpace(key, files.properties.get(key), value);
    }
    if (!Objects.equals(files.properties.get(key), value)) {
      files.setProperty(key, value);
      files.startExpiryScan(directory(change.bucket()));
    }
  }

  private void setQuota(ClusterFileChange.SetBucketQuota change) throws ClusterException {
    var directory = directory(change.bucket());
    if (change.limitBytes() < 0) {
      throw invalid("a quota must not be negative");
    }
    var value =
        change.limitBytes() == 0
            ? null
            : S3PropertyKeys.encode(quotas.advance(directory, change.limitBytes()));
    writer.onHeap(() -> files.setProperty(BucketQuotaTracker.key(directory), value));
  }

  private void setPublicPrefixes(ClusterFileChange.SetPublicPrefixes change)
      throws ClusterException {
    var key = S3PropertyKeys.PUBLIC + ClusterFilePaths.bucket(directory(change.bucket()));
    var value =
        change.prefixes().isEmpty()
            ? null
            : S3PropertyKeys.encode(new PublicPrefixes(change.prefixes()));
    if (value != null) {
      requireSpace(key, files.properties.get(key), value);
    }
    files.setProperty(key, value);
  }

  private void expireObject(String path) throws ClusterException {
    var retention = new FileVersionRetention(files);
    if (reader
        .current(path)
        .filter(row -> retention.currentDue(row) <= at.toEpochMilli())
        .isPresent()) {
      delete(new ClusterFileChange.Delete(path, FilePrecondition.NONE));
    }
  }

  private void requireMemory() throws ClusterException {
    if (!files.isLimitLifted && files.memoryBytes + files.namespaceBytes >= limitBytes) {
      throw new ClusterException(
          Code.NO_SPACE,
          "the masters have reached their memory limit with %d file versions"
              .formatted(files.versionCount),
          RemedyAction.DELETE_FILES
              .of()
              .withInstruction("permanently delete some files with '{command}'"));
    }
  }

  private static ClusterException invalid(String message) {
    return new ClusterException(Code.INVALID, message);
  }
}
