package io.lumeo.cluster.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.network.SerialEventLoop;
import io.lumeo.cluster.network.TlsRpcTransport;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.ClusterFileStats;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.DirectoryStorageRuleUpdate;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The [VersionedFileStore] of a cluster: a blocking wrapper around [AsyncFileClient]. An upload
/// uses up to 24 MiB of memory, and all downloads together up to 256 MiB. Thread-safe.
public final class ClusterFileStore implements VersionedFileStore, Closeable {
  private static final System.Logger LOG = System.getLogger(ClusterFileStore.class.getName());

  /// The maximum time that cleanup blocks a caller. The masters clean up the rest later.
  private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(5);

  /// After [#stopWaiting], a call that takes this long counts as an outage.
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(10);

  private static final Executor HASHERS =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("md5-", 1).factory());

  private final AsyncFileClient client;
  private final Executor hashers;
  private final EventLoopBridge bridge;
  private final Runnable onClose;
  private final PrefetchedAnswers prefetched;

  /// Creates a store on the loop of a running gateway. Closing the store does not stop the loop.
  public ClusterFileStore(AsyncFileClient client) {
    this(client, () -> {});
  }

  private ClusterFileStore(AsyncFileClient client, Runnable onClose) {
    this(
        client,
        HASHERS,
        new EventLoopBridge(client.loop(), _ -> {}),
        onClose,
        new PrefetchedAnswers());
  }

  private ClusterFileStore(
      AsyncFileClient client,
      Executor hashers,
      EventLoopBridge bridge,
      Runnable onClose,
      PrefetchedAnswers prefetched) {
    this.client = client;
    this.hashers = hashers;
    this.bridge = bridge;
    this.onClose = onClose;
    this.prefetched = prefetched;
  }

  /// Creates a store on a loop that has no thread of its own, as in a simulation.
  ///
  /// @param runUntilDone runs the loop until the given result is complete
  public static ClusterFileStore drivenBy(
      AsyncFileClient client, Consumer<CompletableFuture<?>> runUntilDone) {
    return new ClusterFileStore(
        client,
        Runnable::run,
        new EventLoopBridge(client.loop(), runUntilDone),
        () -> {},
        new PrefetchedAnswers());
  }

  /// Opens a store with an embedded gateway that does not listen, for commands and tests.
  ///
  /// @param admin supplies the credentials and masters; the caller closes it
  public static ClusterFileStore open(ClusterAdminClient admin) throws IOException {
    var status = admin.call(new ClusterAdminRequest.GetStatus(false));
    var node = "admin-" + UUID.randomUUID().toString().substring(0, 8);
    var settings =
        new Gateway.Settings(
            node, "", "", "", admin.masters(), status.geometry(), status.timings());
    var bug = new CompletableFuture<Throwable>();
    var loop = new SerialEventLoop("files", bug::complete);
    var network = new TlsRpcTransport(loop, admin.credentials());
    var gateway = new Gateway(loop, network, settings);
    gateway.start();
    var files =
        new ClusterFileStore(
            new AsyncFileClient(loop, network, gateway, settings),
            () -> {
              loop.close();
              network.close();
            });
    var _ =
        bug.thenAccept(thrown -> {
          LOG.log(System.Logger.Level.ERROR, "the file client failed", thrown);
          files.bridge.shutDown("the file client failed: " + thrown);
        });
    return files;
  }

  /// Makes later calls wait while the cluster is unavailable, like those of a hard NFS mount.
  /// Refusals and damage remain errors.
  ///
  /// @param warnings is told why they wait, at most once a minute; must not block
  public void waitThroughOutages(Consumer<String> warnings) {
    client.loop().execute(() -> client.waitThroughOutages(warnings));
  }

  /// Prepares for [#close]: calls continue while the cluster serves them, but once any has waited
  /// for ten seconds, all pending and later ones fail.
  public void stopWaiting() {
    bridge.shutDownIfStalled(STALL_TIMEOUT);
  }

  // Files

  @Override
  public FileVersion put(
      String path,
      InputStream body,
      long expectedBytes,
      Map<String, String> metadata,
      FilePrecondition precondition)
      throws IOException {
    var sorted = new TreeMap<String, String>();
    var stored =
        store(
            new UploadedFileOrPart(path, sorted, 0, 0),
            body,
            expectedBytes,
            () -> {
              sorted.putAll(metadata);
              return content -> new ClusterFileChange.Put(path, content, sorted, precondition);
            });
    return createdVersion(stored.changed(), path, stored.sizeBytes(), stored.etag(), sorted);
  }

  @Override
  public Optional<FileVersion> head(String path) throws IOException {
    return Optional.ofNullable(call(new ClusterFileRequest.Head(path)).version());
  }

  @Override
  public VersionedFileStore prefetch(String path, String directory, List<String> properties)
      throws IOException {
    var request = new ClusterFileRequest.Prefetch(path, directory, properties);
    return new ClusterFileStore(
        client, hashers, bridge, onClose, new PrefetchedAnswers(request, call(request)));
  }

  @Override
  public Optional<FileVersion> version(long id) throws IOException {
    return Optional.ofNullable(call(new ClusterFileRequest.GetVersion(id, false)).version());
  }

  @Override
  public InputStream read(FileVersion file, long offset, long lengthBytes) throws IOException {
    if (offset < 0 || lengthBytes < 0 || offset > file.sizeBytes() - lengthBytes) {
      throw new ClusterException(
          Code.INVALID,
          "the range at offset %d with length %d is outside file %s of %d bytes"
              .formatted(offset, lengthBytes, file.path(), file.sizeBytes()));
    }
    var reader = reader(file);
    return new FileDownloadStream(
        client.downloads(),
        (position, length) -> bridge.start(() -> reader.read(position, length)),
        client.beginDownload(file.id()),
        FileSpan.chunkBytes(client.geometry()),
        offset,
        lengthBytes);
  }

  /// Verifies every replica of a file. Adjacent defects are merged.
  ///
  /// @param progress receives the number of bytes verified
  /// @throws IOException if the file's data cannot be located or the thread is interrupted
  public List<DamagedFileRange> verify(FileVersion file, LongConsumer progress) throws IOException {
    return verify(reader(file), 0, file.sizeBytes(), progress);
  }

  /// The result of [#repair].
  ///
  /// @param repaired the defects that a second read confirmed as repaired
  /// @param failures the error for each segment that could not be rewritten or reread
  public record RepairResult(List<DamagedFileRange> repaired, SortedMap<Long, String> failures) {}

  /// Repairs the [silent][DamagedFileRange#silent] defects found by [#verify]; the masters repair
  /// the others. A failed segment does not stop the rest.
  ///
  /// @param progress receives the rewritten and total numbers of segments
  /// @throws IOException if the thread is interrupted
  public RepairResult repair(
      FileVersion file, List<DamagedFileRange> defects, BiConsumer<Long, Long> progress)
      throws IOException {
    var silent = defects.stream().filter(DamagedFileRange::silent).toList();
    var segments = silent.stream().map(DamagedFileRange::segment).distinct().toList();
    var repaired = new ArrayList<DamagedFileRange>();
    var failures = new TreeMap<Long, String>();
    long done = 0;
    for (long segment : segments) {
      progress.accept(done++, (long) segments.size());
      try {
        bridge.call(() -> client.rewrite(segment));
        for (var defect : silent) {
          if (defect.segment() == segment && isRepaired(file, defect)) {
            repaired.add(defect);
          }
        }
      } catch (ClusterException e) {
        failures.put(segment, String.valueOf(e.getMessage()));
      }
    }
    return new RepairResult(repaired, failures);
  }

  private boolean isRepaired(FileVersion file, DamagedFileRange defect) throws IOException {
    var left =
        verify(reader(file), defect.position(), defect.position() + defect.lengthBytes(), _ -> {});
    return left.stream().noneMatch(DamagedFileRange::damaged);
  }

  @Override
  public FileListingPage list(FileListingQuery query) throws IOException {
    return call(new ClusterFileRequest.ListFiles(query, false));
  }

  @Override
  public FileVersion copy(
      long sourceId,
      String path,
      @Nullable Map<String, String> metadata,
      FilePrecondition precondition)
      throws IOException {
    var source = requireVersion(sourceId);
    var sorted = metadata == null ? null : new TreeMap<>(metadata);
    return createdVersion(
        change(new ClusterFileChange.Copy(sourceId, path, sorted, precondition)),
        path,
        source.sizeBytes(),
        source.etag(),
        sorted == null ? source.metadata() : sorted);
  }

  @Override
  public Optional<FileVersion> delete(String path, FilePrecondition precondition)
      throws IOException {
    return Optional.ofNullable(change(new ClusterFileChange.Delete(path, precondition)).version());
  }

  @Override
  public void purge(long id) throws IOException {
    change(new ClusterFileChange.Purge(id));
  }

  @Override
  public FileVersion restore(String path) throws IOException {
    var changed = change(new ClusterFileChange.Restore(path));
    var version = changed.version();
    return version == null ? requireVersion(changed.id()) : version;
  }

  // Multipart uploads

  @Override
  public MultipartUpload beginUpload(String path, Map<String, String> metadata) throws IOException {
    var sorted = new TreeMap<>(metadata);
    var changed = change(new ClusterFileChange.BeginUpload(path, sorted));
    return new MultipartUpload(changed.id(), path, changed.at(), sorted);
  }

  @Override
  public MultipartUpload.Part putPart(
      long upload, int number, InputStream body, Supplier<String> checksum) throws IOException {
    var begun = requireUpload(upload);
    var partChecksum = new StringBuilder();
    var stored =
        store(
            new UploadedFileOrPart(begun.path(), begun.metadata(), upload, number),
            body,
            Long.MAX_VALUE,
            () -> {
              partChecksum.append(checksum.get());
              return content ->
                  new ClusterFileChange.PutPart(upload, number, content, partChecksum.toString());
            });
    var changed = stored.changed();
    return new MultipartUpload.Part(
        number,
        changed.id(),
        stored.sizeBytes(),
        stored.etag(),
        partChecksum.toString(),
        changed.at());
  }

  @Override
  public Optional<MultipartUpload> upload(long id) throws IOException {
    return Optional.ofNullable(
        call(new ClusterFileRequest.GetUpload(id, MultipartUpload.MAX_PARTS)).upload());
  }

  @Override
  public List<MultipartUpload.Part> parts(long upload) throws IOException {
    var parts = new ArrayList<MultipartUpload.Part>();
    while (true) {
      var page =
          call(
              new ClusterFileRequest.GetUpload(
                  upload, parts.isEmpty() ? 0 : parts.getLast().number()));
      if (page.upload() == null) {
        throw MultipartUpload.notFound(upload);
      }
      if (!parts.addAll(page.parts())) {
        return parts;
      }
    }
  }

  @Override
  public List<MultipartUpload> uploads(String prefix, String afterPath, long afterId, int limit)
      throws IOException {
    return call(new ClusterFileRequest.ListUploads(prefix, afterPath, afterId, limit)).uploads();
  }

  @Override
  public FileVersion completeUpload(
      long upload,
      List<MultipartUpload.Part> parts,
      Map<String, String> moreMetadata,
      FilePrecondition precondition)
      throws IOException {
    var begun = requireUpload(upload);
    var etag = EtagCalculator.ofParts(parts);
    var complete =
        new ClusterFileChange.CompleteUpload(
            upload,
            parts.stream().map(MultipartUpload.Part::number).toList(),
            parts.stream().mapToLong(MultipartUpload.Part::id).sum(),
            etag,
            new TreeMap<>(moreMetadata),
            precondition);
    long sizeBytes = parts.stream().mapToLong(MultipartUpload.Part::sizeBytes).sum();
    var metadata = new TreeMap<>(begun.metadata());
    metadata.putAll(moreMetadata);
    return createdVersion(change(complete), begun.path(), sizeBytes, etag, metadata);
  }

  @Override
  public void abortUpload(long upload) throws IOException {
    change(new ClusterFileChange.AbortUpload(upload, false));
  }

  // Rules and properties

  @Override
  public List<DirectoryStorageRule> rules() throws IOException {
    return call(new ClusterFileRequest.ListRules()).rules();
  }

  @Override
  public DirectoryStorageRule rule(String path) throws IOException {
    var rule = prefetched.takeRule(path);
    return rule != null ? rule : DirectoryStorageRule.of(path, rules());
  }

  @Override
  public void setRule(DirectoryStorageRule rule) throws IOException {
    change(new ClusterFileChange.SetRule(rule));
  }

  @Override
  public void updateRule(DirectoryStorageRule rule, DirectoryStorageRuleUpdate edit)
      throws IOException {
    change(edit.toChange(rule));
  }

  @Override
  public void removeRule(String prefix) throws IOException {
    change(new ClusterFileChange.RemoveRule(prefix));
  }

  @Override
  public long enableVersioning(String bucket) throws IOException {
    return change(new ClusterFileChange.EnableVersioning(bucket)).id();
  }

  @Override
  public void endVersioning(String bucket) throws IOException {
    change(new ClusterFileChange.EndVersioning(bucket));
  }

  @Override
  public void apply(ClusterFileChange.S3Change change) throws IOException {
    change(change);
  }

  @Override
  public Optional<String> property(String key) throws IOException {
    return Optional.ofNullable(call(new ClusterFileRequest.GetProperty(key)).value());
  }

  @Override
  public SortedMap<String, String> properties(String prefix) throws IOException {
    var values = new TreeMap<String, String>();
    for (var from = prefix; from != null; ) {
      var page = call(new ClusterFileRequest.ListProperties(prefix, from, Integer.MAX_VALUE));
      values.putAll(page.values());
      from = page.next();
    }
    return values;
  }

  @Override
  public void setProperty(String key, @Nullable String expected, @Nullable String value)
      throws IOException {
    change(new ClusterFileChange.SetProperty(key, expected, value));
  }

  // Space

  /// Returns the usage totals of all files.
  ///
  /// @throws IOException if no leader responds
  public ClusterFileStats totals() throws IOException {
    return call(new ClusterFileRequest.GetTotals());
  }

  /// Collects garbage now, and compacts the segments that no gateway is compacting.
  ///
  /// @param progress receives the compacted and total numbers of segments
  /// @throws IOException if no leader responds or compaction fails
  public ClusterFileStats collect(BiConsumer<Long, Long> progress) throws IOException {
    return bridge.call(() -> client.collect(progress));
  }

  /// Releases the segments and fails pending calls.
  @Override
  public void close() {
    cleanUp(() -> {
      client.stop();
      return client.release();
    });
    bridge.shutDown("the file client is closed");
    onClose.run();
  }

  private List<DamagedFileRange> verify(
      FileVersionReader reader, long from, long end, LongConsumer progress) throws IOException {
    var defects = new ArrayList<DamagedFileRange>();
    for (long done = from; done < end; ) {
      long position = done;
      int length = (int) Math.min(windowBytes(), end - done);
      bridge.call(() -> reader.check(position, length)).stream()
          .sorted(
              Comparator.comparingLong(DamagedFileRange::position)
                  .thenComparing(DamagedFileRange::node))
          .forEach(defect -> defect.addTo(defects));
      done += length;
      progress.accept(done);
    }
    return defects;
  }

  ExtentGeometry geometry() {
    return client.geometry();
  }

  MemorySegment read(ChecksummedFileChunk chunk) throws IOException {
    return bridge.call(() -> client.read(chunk)).moveToHeap();
  }

  /// Reads a range of a version or upload part.
  List<Payload> readRange(long id, long position, int lengthBytes) throws IOException {
    return bridge.call(() -> client.reader(id).read(position, lengthBytes));
  }

  void relocate(FileSpan span, RedundancyPolicy policy, byte[] data) throws IOException {
    var copy = FileSpanData.of(Payload.of(MemorySegment.ofArray(data)), client.geometry());
    bridge.call(() -> client.relocate(span, policy, copy));
  }

  private record StartedUpload(PendingUpload pending, RedundancyPolicy redundancy) {}

  private record UploadResult(
      ClusterFileRequest.ChangeReply changed, long sizeBytes, String etag) {}

  /// Pipelines receiving, hashing, writing and flushing of spans.
  private UploadResult store(
      UploadedFileOrPart name,
      InputStream body,
      long expectedBytes,
      Supplier<Function<ClusterFileChange.UploadContent, ClusterFileChange>> atEnd)
      throws IOException {
    prefetched.clear();
    var upload =
        bridge.call(() ->
            client
                .rule(name.path())
                .thenApply(
                    rule -> new StartedUpload(client.newUpload(name.path()), rule.redundancy())));
    var pendingUpload = upload.pending();
    var spans = new UploadBodyReader(body, expectedBytes, client.geometry(), hashers);
    CompletableFuture<?> earlier = completedFuture(Ack.OK);
    CompletableFuture<?> appended = earlier;
    try {
      while (true) {
        var span = spans.next();
        var kept = upload.redundancy().forFileSize(Math.max(expectedBytes, spans.sizeBytes()));
        var _ = ClusterFutures.await(earlier);
        if (!spans.hasNext()) {
          var etag = spans.etag();
          var change = atEnd.get();
          var reply = bridge.call(() -> pendingUpload.finish(span, kept, etag, name, change));
          prefetched.add(reply);
          return new UploadResult(reply, spans.sizeBytes(), etag);
        }
        earlier = appended;
        appended = bridge.start(() -> pendingUpload.append(span, kept));
      }
    } catch (IOException | RuntimeException e) {
      var last = CompletableFuture.allOf(earlier, appended).handle((_, _) -> Ack.OK);
      cleanUp(() -> last.thenComposeAsync(_ -> pendingUpload.discard(), client.loop()));
      throw e;
    }
  }

  /// Waits also on a thread that was interrupted, as by Ctrl-C.
  private void cleanUp(Supplier<CompletableFuture<Ack>> work) {
    bridge
        .start(work)
        .exceptionally(_ -> Ack.OK)
        .completeOnTimeout(Ack.OK, CLEANUP_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
        .join();
  }

  /// The masters no longer know a version that was replaced immediately.
  private static FileVersion createdVersion(
      ClusterFileRequest.ChangeReply changed,
      String path,
      long sizeBytes,
      String etag,
      SortedMap<String, String> metadata) {
    return Objects.requireNonNullElse(
        changed.version(),
        new FileVersion(changed.id(), path, sizeBytes, changed.at(), etag, metadata, false, false));
  }

  private FileVersion requireVersion(long id) throws IOException {
    return version(id).orElseThrow(() -> FileVersion.notFound(id));
  }

  private MultipartUpload requireUpload(long id) throws IOException {
    return upload(id).orElseThrow(() -> MultipartUpload.notFound(id));
  }

  private FileVersionReader reader(FileVersion file) {
    var reader = client.reader(file.id());
    var spans = prefetched.take(new ClusterFileRequest.LocateSpans(file.id(), 0));
    if (spans != null) {
      reader.cache(spans);
    }
    return reader;
  }

  private int windowBytes() {
    return FileDownloadStream.CHUNKS_PER_WINDOW * FileSpan.chunkBytes(client.geometry());
  }

  private <R extends Record> R call(ClusterFileRequest<R> request) throws IOException {
    var answer = prefetched.take(request);
    if (answer != null) {
      return answer;
    }
    prefetched.clear(); // later answers must not be older than this one
    return bridge.call(() -> client.call(request));
  }

  private ClusterFileRequest.ChangeReply change(ClusterFileChange change) throws IOException {
    prefetched.clear();
    var reply = bridge.call(() -> client.change(change));
    prefetched.add(reply);
    return reply;
  }
}
