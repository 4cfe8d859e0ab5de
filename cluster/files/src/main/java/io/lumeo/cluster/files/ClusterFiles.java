package io.lumeo.cluster.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.network.AdminClient;
import io.lumeo.cluster.network.SerialLoop;
import io.lumeo.cluster.network.TlsNetwork;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.FilePage;
import io.lumeo.cluster.protocol.files.FileQuery;
import io.lumeo.cluster.protocol.files.FileTotals;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.Precondition;
import io.lumeo.cluster.protocol.files.Span;
import io.lumeo.cluster.protocol.files.Upload;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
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
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The [FileStore] of a cluster: a blocking wrapper around [FileClient]. An upload uses up to 24
/// MiB of memory and a download up to 12 MiB. Thread-safe.
public final class ClusterFiles implements FileStore, Closeable {
  private static final System.Logger LOG = System.getLogger(ClusterFiles.class.getName());

  /// The maximum time that cleanup blocks a caller. The masters clean up the rest later.
  private static final Duration TIDYING = Duration.ofSeconds(5);

  private final FileClient client;
  private final Calls calls;
  private final Runnable atClose;

  /// Creates a store on the loop of a running gateway. Closing the store does not stop the loop.
  public ClusterFiles(FileClient client) {
    this(client, () -> {});
  }

  private ClusterFiles(FileClient client, Runnable atClose) {
    this.client = client;
    this.calls = new Calls(client.loop());
    this.atClose = atClose;
  }

  /// Opens a store with an embedded gateway that does not listen, for commands and tests.
  ///
  /// @param admin supplies the credentials and masters; the caller closes it
  /// @throws IOException if the cluster status cannot be fetched
  public static ClusterFiles open(AdminClient admin) throws IOException {
    var status = admin.call(new AdminRequest.Status(false));
    var node = "admin-" + UUID.randomUUID().toString().substring(0, 8);
    var settings =
        new Gateway.Settings(
            node, "", "", "", admin.masters(), status.geometry(), status.timings());
    var bug = new CompletableFuture<Throwable>();
    var loop = new SerialLoop("files", bug::complete);
    var network = new TlsNetwork(loop, admin.credentials());
    var gateway = new Gateway(loop, network, settings);
    gateway.start();
    var files =
        new ClusterFiles(
            new FileClient(loop, network, gateway, settings),
            () -> {
              loop.close();
              network.close();
            });
    var _ =
        bug.thenAccept(thrown -> {
          LOG.log(System.Logger.Level.ERROR, "the file client failed", thrown);
          files.calls.end("the file client failed: " + thrown);
        });
    return files;
  }

  // Files

  @Override
  public FileVersion put(
      String path,
      InputStream body,
      long expectedBytes,
      Map<String, String> metadata,
      Precondition precondition)
      throws IOException {
    var sorted = new TreeMap<String, String>();
    var stored =
        store(
            new FileName(path, sorted, 0, 0),
            body,
            expectedBytes,
            () -> {
              sorted.putAll(metadata);
              return content -> new FileChange.Put(path, content, sorted, precondition);
            });
    return made(stored.changed(), path, stored.sizeBytes(), stored.etag(), sorted);
  }

  @Override
  public Optional<FileVersion> head(String path) throws IOException {
    return Optional.ofNullable(ask(new FileRequest.Head(path)).version());
  }

  @Override
  public Optional<FileVersion> version(long id) throws IOException {
    return Optional.ofNullable(ask(new FileRequest.GetVersion(id, false)).version());
  }

  @Override
  public InputStream read(FileVersion file, long offset, long lengthBytes) throws IOException {
    if (offset < 0 || lengthBytes < 0 || offset > file.sizeBytes() - lengthBytes) {
      throw new ClusterException(
          Code.INVALID,
          "range %d+%d is outside file %s of %d bytes"
              .formatted(offset, lengthBytes, file.path(), file.sizeBytes()));
    }
    return new Download(calls, reader(file), windowBytes(), offset, lengthBytes);
  }

  /// Verifies every replica of a file. Adjacent defects are merged.
  ///
  /// @param progress receives the number of bytes verified
  /// @throws IOException if the file's data cannot be located or the thread is interrupted
  public List<Flaw> verify(FileVersion file, LongConsumer progress) throws IOException {
    return verify(reader(file), 0, file.sizeBytes(), progress);
  }

  /// The result of [#mend].
  ///
  /// @param gone the defects that a second read confirmed as repaired
  /// @param failures the error for each segment that could not be rewritten or reread
  public record Mending(List<Flaw> gone, SortedMap<Long, String> failures) {}

  /// Repairs the [silent][Flaw#silent] defects found by [#verify]; the masters repair the others. A
  /// failed segment does not stop the rest.
  ///
  /// @param progress receives the rewritten and total numbers of segments
  /// @throws IOException if the thread is interrupted
  public Mending mend(FileVersion file, List<Flaw> flaws, BiConsumer<Long, Long> progress)
      throws IOException {
    var silent = flaws.stream().filter(Flaw::silent).toList();
    var segments = silent.stream().map(Flaw::segment).distinct().toList();
    var gone = new ArrayList<Flaw>();
    var failures = new TreeMap<Long, String>();
    long done = 0;
    for (long segment : segments) {
      progress.accept(done++, (long) segments.size());
      try {
        calls.call(() -> client.rewrite(segment));
        for (var flaw : silent) {
          if (flaw.segment() == segment && isGone(file, flaw)) {
            gone.add(flaw);
          }
        }
      } catch (ClusterException e) {
        failures.put(segment, String.valueOf(e.getMessage()));
      }
    }
    return new Mending(gone, failures);
  }

  private boolean isGone(FileVersion file, Flaw flaw) throws IOException {
    var left = verify(reader(file), flaw.position(), flaw.position() + flaw.lengthBytes(), _ -> {});
    return left.stream().noneMatch(Flaw::damaged);
  }

  @Override
  public FilePage list(FileQuery query) throws IOException {
    return ask(new FileRequest.ListFiles(query, false));
  }

  @Override
  public FileVersion copy(
      long sourceId, String path, @Nullable Map<String, String> metadata, Precondition precondition)
      throws IOException {
    var source = existing(sourceId);
    var sorted = metadata == null ? null : new TreeMap<>(metadata);
    return made(
        change(new FileChange.Copy(sourceId, path, sorted, precondition)),
        path,
        source.sizeBytes(),
        source.etag(),
        sorted == null ? source.metadata() : sorted);
  }

  @Override
  public Optional<FileVersion> delete(String path, Precondition precondition) throws IOException {
    return Optional.ofNullable(change(new FileChange.Delete(path, precondition)).version());
  }

  @Override
  public void purge(long id) throws IOException {
    change(new FileChange.Purge(id));
  }

  @Override
  public FileVersion restore(String path) throws IOException {
    var changed = change(new FileChange.Restore(path));
    var version = changed.version();
    return version == null ? existing(changed.id()) : version;
  }

  // Multipart uploads

  @Override
  public Upload beginUpload(String path, Map<String, String> metadata) throws IOException {
    var sorted = new TreeMap<>(metadata);
    var changed = change(new FileChange.BeginUpload(path, sorted));
    return new Upload(changed.id(), path, changed.at(), sorted);
  }

  @Override
  public Upload.Part putPart(long upload, int number, InputStream body, Supplier<String> checksum)
      throws IOException {
    var begun = existingUpload(upload);
    var noted = new StringBuilder();
    var stored =
        store(
            new FileName(begun.path(), begun.metadata(), upload, number),
            body,
            Long.MAX_VALUE,
            () -> {
              noted.append(checksum.get());
              return content -> new FileChange.PutPart(upload, number, content, noted.toString());
            });
    var changed = stored.changed();
    return new Upload.Part(
        number, changed.id(), stored.sizeBytes(), stored.etag(), noted.toString(), changed.at());
  }

  @Override
  public Optional<Upload> upload(long id) throws IOException {
    return Optional.ofNullable(ask(new FileRequest.GetUpload(id, Upload.MAX_PARTS)).upload());
  }

  @Override
  public List<Upload.Part> parts(long upload) throws IOException {
    var parts = new ArrayList<Upload.Part>();
    while (true) {
      var page =
          ask(new FileRequest.GetUpload(upload, parts.isEmpty() ? 0 : parts.getLast().number()));
      if (page.upload() == null) {
        throw Upload.notFound(upload);
      }
      if (!parts.addAll(page.parts())) {
        return parts;
      }
    }
  }

  @Override
  public List<Upload> uploads(String prefix, String afterPath, long afterId, int limit)
      throws IOException {
    return ask(new FileRequest.ListUploads(prefix, afterPath, afterId, limit)).uploads();
  }

  @Override
  public FileVersion completeUpload(
      long upload,
      List<Upload.Part> parts,
      Map<String, String> moreMetadata,
      Precondition precondition)
      throws IOException {
    var begun = existingUpload(upload);
    var etag = Etags.ofParts(parts);
    var complete =
        new FileChange.CompleteUpload(
            upload,
            parts.stream().map(Upload.Part::number).toList(),
            parts.stream().mapToLong(Upload.Part::id).sum(),
            etag,
            new TreeMap<>(moreMetadata),
            precondition);
    long sizeBytes = parts.stream().mapToLong(Upload.Part::sizeBytes).sum();
    var metadata = new TreeMap<>(begun.metadata());
    metadata.putAll(moreMetadata);
    return made(change(complete), begun.path(), sizeBytes, etag, metadata);
  }

  @Override
  public void abortUpload(long upload) throws IOException {
    change(new FileChange.AbortUpload(upload, false));
  }

  // Rules and properties

  @Override
  public List<DirectoryRule> rules() throws IOException {
    return ask(new FileRequest.ListRules()).rules();
  }

  @Override
  public void setRule(DirectoryRule rule) throws IOException {
    change(new FileChange.SetRule(rule));
  }

  @Override
  public void removeRule(String prefix) throws IOException {
    change(new FileChange.RemoveRule(prefix));
  }

  @Override
  public long enableVersioning(String bucket) throws IOException {
    return change(new FileChange.EnableVersioning(bucket)).id();
  }

  @Override
  public void endVersioning(String bucket) throws IOException {
    change(new FileChange.EndVersioning(bucket));
  }

  @Override
  public Optional<String> property(String key) throws IOException {
    return Optional.ofNullable(ask(new FileRequest.GetProperty(key)).value());
  }

  @Override
  public SortedMap<String, String> properties(String prefix) throws IOException {
    var values = new TreeMap<String, String>();
    for (var from = prefix; from != null; ) {
      var page = ask(new FileRequest.ListProperties(prefix, from, Integer.MAX_VALUE));
      values.putAll(page.values());
      from = page.next();
    }
    return values;
  }

  @Override
  public void setProperty(String key, @Nullable String expected, @Nullable String value)
      throws IOException {
    change(new FileChange.SetProperty(key, expected, value));
  }

  // Space

  /// Returns the usage totals of all files.
  ///
  /// @throws IOException if no leader responds
  public FileTotals totals() throws IOException {
    return ask(new FileRequest.GetTotals());
  }

  /// Collects garbage now, and compacts the segments that no gateway is compacting.
  ///
  /// @param progress receives the compacted and total numbers of segments
  /// @throws IOException if no leader responds or compaction fails
  public FileTotals collect(BiConsumer<Long, Long> progress) throws IOException {
    calls.call(client::release);
    long sparse = ask(new FileRequest.Collect()).sparseSegments();
    for (long done = 1; calls.call(client::compactOne); done++) {
      progress.accept(done, sparse);
    }
    return ask(new FileRequest.Collect());
  }

  /// Releases the segments and fails pending calls.
  @Override
  public void close() {
    tidyUp(() -> {
      client.stop();
      return client.release();
    });
    calls.end("the file client is closed");
    atClose.run();
  }

  private List<Flaw> verify(FileReader reader, long from, long end, LongConsumer progress)
      throws IOException {
    var flaws = new ArrayList<Flaw>();
    for (long done = from; done < end; ) {
      long position = done;
      int length = (int) Math.min(windowBytes(), end - done);
      calls.call(() -> reader.check(position, length)).stream()
          .sorted(Comparator.comparingLong(Flaw::position).thenComparing(Flaw::node))
          .forEach(flaw -> flaw.addTo(flaws));
      done += length;
      progress.accept(done);
    }
    return flaws;
  }

  Geometry geometry() {
    return client.geometry();
  }

  MemorySegment read(Chunk chunk) throws IOException {
    return calls.call(() -> client.read(chunk));
  }

  private record Stored(FileRequest.Changed changed, long sizeBytes, String etag) {}

  /// Pipelines reading, writing and flushing of spans. Reads one byte ahead, so that the last span
  /// is never empty and its header can hold the file name.
  private Stored store(
      FileName name,
      InputStream body,
      long expectedBytes,
      Supplier<Function<FileChange.Content, FileChange>> atEnd)
      throws IOException {
    var redundancy = calls.call(() -> client.rule(name.path())).redundancy();
    var draft = calls.call(() -> completedFuture(client.draft()));
    var digest = Etags.digest();
    int spanBytes = Span.maxBytes(client.geometry());
    CompletableFuture<?> earlier = completedFuture(Done.DONE);
    CompletableFuture<?> appended = earlier;
    long sizeBytes = 0;
    var in = new PushbackInputStream(body);
    try {
      while (true) {
        var bytes = read(in, spanBytes, Math.max(expectedBytes, sizeBytes) >= spanBytes);
        digest.update(bytes.asByteBuffer());
        sizeBytes += bytes.byteSize();
        var kept = redundancy.of(Math.max(expectedBytes, sizeBytes));
        int next = bytes.byteSize() < spanBytes ? -1 : in.read();
        var _ = Calls.await(earlier);
        if (next < 0) {
          var etag = Etags.of(digest);
          var change = atEnd.get();
          return new Stored(
              calls.call(() -> draft.finish(bytes, kept, etag, name, change)), sizeBytes, etag);
        }
        earlier = appended;
        in.unread(next);
        appended = calls.start(() -> draft.append(bytes, kept));
      }
    } catch (IOException | RuntimeException e) {
      var last = CompletableFuture.allOf(earlier, appended).handle((_, _) -> Done.DONE);
      tidyUp(() -> last.thenComposeAsync(_ -> draft.discard(), client.loop()));
      throw e;
    }
  }

  /// Reads up to `spanBytes`, without allocating a full span for a small file or intermediate
  /// buffers for a large one.
  private static MemorySegment read(InputStream body, int spanBytes, boolean large)
      throws IOException {
    if (!large) {
      return MemorySegment.ofArray(body.readNBytes(spanBytes));
    }
    var span = new byte[spanBytes];
    return MemorySegment.ofArray(span).asSlice(0, body.readNBytes(span, 0, spanBytes));
  }

  /// Waits also on a thread that was interrupted, as by Ctrl-C.
  private void tidyUp(Supplier<CompletableFuture<Done>> work) {
    calls
        .start(work)
        .exceptionally(_ -> Done.DONE)
        .completeOnTimeout(Done.DONE, TIDYING.toNanos(), TimeUnit.NANOSECONDS)
        .join();
  }

  /// The masters no longer know a version that was replaced immediately.
  private static FileVersion made(
      FileRequest.Changed changed,
      String path,
      long sizeBytes,
      String etag,
      SortedMap<String, String> metadata) {
    return Objects.requireNonNullElse(
        changed.version(),
        new FileVersion(changed.id(), path, sizeBytes, changed.at(), etag, metadata, false, false));
  }

  private FileVersion existing(long id) throws IOException {
    return version(id).orElseThrow(() -> FileVersion.notFound(id));
  }

  private Upload existingUpload(long id) throws IOException {
    return upload(id).orElseThrow(() -> Upload.notFound(id));
  }

  private FileReader reader(FileVersion file) throws IOException {
    return calls.call(() -> completedFuture(client.reader(file.id())));
  }

  private int windowBytes() {
    return 4 * Span.chunkBytes(client.geometry());
  }

  private <R extends Record> R ask(FileRequest<R> question) throws IOException {
    return calls.call(() -> client.ask(question));
  }

  private FileRequest.Changed change(FileChange change) throws IOException {
    return calls.call(() -> client.change(change));
  }
}
