package io.lumeo.cluster.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterFutures;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Reads one version of a file. It asks the masters where its spans are, and asks again when they
/// cannot be read there: repair, a rebalance or compaction may have moved them.
///
/// Results fail with `NOT_FOUND` once the version is purged and its data released, which
/// [AsyncFileClient#beginDownload] prevents. For use on the loop of its [AsyncFileClient].
public final class FileVersionReader {
  /// With backoff, the retries outlast a datanode restart.
  private static final int RETRIES = 5;

  private final FileClientContext context;
  private final FileSegmentReader segments;
  private final long version;

  /// The page that the masters gave last, by position.
  private final TreeMap<Long, ChecksummedFileChunk> cachedChunks = new TreeMap<>();

  FileVersionReader(FileClientContext context, FileSegmentReader segments, long version) {
    this.context = context;
    this.segments = segments;
    this.version = version;
  }

  /// Reads a range of the file, as consecutive payloads that the caller owns. Fails with `DAMAGED`
  /// if all replicas are corrupt, and with `FAILED` if none responds for several seconds, unless
  /// the client [waits][AsyncFileClient#waitThroughOutages].
  public CompletableFuture<List<Payload>> read(long position, int lengthBytes) {
    var parts = new TreeMap<Long, Payload>();
    long end = position + lengthBytes;
    return forEachChunk(
            position,
            end,
            chunk ->
                readThroughOutages(chunk)
                    .thenAccept(bytes -> {
                      long from = Math.max(position, chunk.position());
                      long to = Math.min(end, chunk.end());
                      parts.put(from, bytes.slice(from - chunk.position(), to - from));
                    }))
        .thenApply(_ -> List.copyOf(parts.values()));
  }

  /// Verifies every replica of the chunks that start in a range, and returns the defects.
  public CompletableFuture<List<DamagedFileRange>> check(long position, int lengthBytes) {
    var defects = new ArrayList<DamagedFileRange>();
    return forEachChunk(
            position,
            position + lengthBytes,
            chunk ->
                chunk.position() < position
                    ? completedFuture(Ack.OK)
                    : check(chunk).thenAccept(defects::addAll))
        .thenApply(_ -> defects);
  }

  /// Replaces the known locations. Before the first read, it may be called from any thread.
  void cache(ClusterFileRequest.SpanPage page) {
    cachedChunks.clear();
    ChecksummedFileChunk.of(page, context.geometry())
        .forEach(it -> cachedChunks.put(it.position(), it));
  }

  /// Applies `work` to all chunks of a range, concurrently within each page.
  private CompletableFuture<Ack> forEachChunk(
      long position, long end, Function<ChecksummedFileChunk, CompletableFuture<?>> work) {
    var begun = new ArrayList<CompletableFuture<?>>();
    long at = position;
    for (ChecksummedFileChunk chunk;
        at < end && (chunk = cachedChunkAt(at)) != null;
        at = chunk.end()) {
      begun.add(work.apply(chunk));
    }
    long rest = at;
    var done = ClusterFutures.all(begun);
    return rest >= end
        ? done
        : done.thenCompose(_ -> locate(rest)).thenCompose(_ -> forEachChunk(rest, end, work));
  }

  private CompletableFuture<Payload> readThroughOutages(ChecksummedFileChunk chunk) {
    return context.outages().run(() -> read(chunk, 0));
  }

  private CompletableFuture<Payload> read(ChecksummedFileChunk chunk, int failures) {
    return ClusterFutures.recover(
        segments.read(chunk),
        failure ->
            locateAgain(chunk.position())
                .thenCompose(now -> {
                  return failures >= (failure.code() == Code.DAMAGED ? 1 : RETRIES)
                      ? failedFuture(failure)
                      : context
                          .sleep(context.timings().heartbeat().multipliedBy(failures))
                          .thenCompose(_ -> read(now, failures + 1));
                }));
  }

  /// A replica that has moved meanwhile is not a defect.
  private CompletableFuture<List<DamagedFileRange>> check(ChecksummedFileChunk chunk) {
    return segments
        .check(chunk)
        .thenCompose(defects ->
            defects.isEmpty()
                ? completedFuture(defects)
                : locateAgain(chunk.position())
                    .thenCompose(
                        now -> now.equals(chunk) ? completedFuture(defects) : segments.check(now)));
  }

  /// A master locates spans without confirming its leadership. The preceding request does confirm
  /// it, which redirects this client from a deposed leader.
  private CompletableFuture<ChecksummedFileChunk> locateAgain(long position) {
    return context
        .callMaster(new ClusterFileRequest.GetVersion(version, false))
        .thenCompose(_ -> locate(position));
  }

  private CompletableFuture<ChecksummedFileChunk> locate(long position) {
    return context
        .callMaster(new ClusterFileRequest.LocateSpans(version, position))
        .thenCompose(page -> {
          cache(page);
          var chunk = cachedChunkAt(position);
          return chunk != null
              ? completedFuture(chunk)
              : ClusterException.failure(
                  Code.INVALID, "file %d has no data at offset %d".formatted(version, position));
        });
  }

  private @Nullable ChecksummedFileChunk cachedChunkAt(long position) {
    var entry = cachedChunks.floorEntry(position);
    return entry != null && position < entry.getValue().end() ? entry.getValue() : null;
  }
}
