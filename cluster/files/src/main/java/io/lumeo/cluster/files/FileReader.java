package io.lumeo.cluster.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.FileRequest;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Reads one version of a file. It asks the masters where its spans are, and asks again when they
/// cannot be read there: repair, a rebalance or compaction may have moved them.
///
/// Results fail with `NOT_FOUND` once the version is purged and its bytes are gone. For use on the
/// loop of its [FileClient].
public final class FileReader {
  /// With backoff, the retries outlast a datanode restart.
  private static final int RETRIES = 5;

  private final Surroundings around;
  private final SegmentReader segments;
  private final long version;

  /// The page that the masters gave last, by position.
  private final TreeMap<Long, Chunk> known = new TreeMap<>();

  FileReader(Surroundings around, SegmentReader segments, long version) {
    this.around = around;
    this.segments = segments;
    this.version = version;
  }

  /// Reads a range of the file. Fails with `DAMAGED` if all replicas are corrupt, and with `FAILED`
  /// if none responds for several seconds.
  public CompletableFuture<byte[]> read(long position, int lengthBytes) {
    var target = new byte[lengthBytes];
    long end = position + lengthBytes;
    return each(
            position,
            end,
            chunk ->
                read(chunk, 0)
                    .thenAccept(bytes -> {
                      long from = Math.max(position, chunk.position());
                      MemorySegment.copy(
                          bytes,
                          from - chunk.position(),
                          MemorySegment.ofArray(target),
                          from - position,
                          Math.min(end, chunk.end()) - from);
                    }))
        .thenApply(_ -> target);
  }

  /// Verifies every replica of the chunks that start in a range, and returns the defects.
  public CompletableFuture<List<Flaw>> check(long position, int lengthBytes) {
    var flaws = new ArrayList<Flaw>();
    return each(
            position,
            position + lengthBytes,
            chunk ->
                chunk.position() < position
                    ? completedFuture(Done.DONE)
                    : check(chunk).thenAccept(flaws::addAll))
        .thenApply(_ -> flaws);
  }

  /// Applies `work` to all chunks of a range, concurrently within each page.
  private CompletableFuture<Done> each(
      long position, long end, Function<Chunk, CompletableFuture<?>> work) {
    var begun = new ArrayList<CompletableFuture<?>>();
    long at = position;
    for (Chunk chunk; at < end && (chunk = knownAt(at)) != null; at = chunk.end()) {
      begun.add(work.apply(chunk));
    }
    long rest = at;
    var done = Surroundings.all(begun);
    return rest >= end
        ? done
        : done.thenCompose(_ -> locate(rest)).thenCompose(_ -> each(rest, end, work));
  }

  private CompletableFuture<MemorySegment> read(Chunk chunk, int failures) {
    return Surroundings.recover(
        segments.read(chunk),
        failure ->
            locateAgain(chunk.position())
                .thenCompose(now -> {
                  return failures >= (failure.code() == Code.DAMAGED ? 1 : RETRIES)
                      ? failedFuture(failure)
                      : around
                          .sleep(around.timings().heartbeat().multipliedBy(failures))
                          .thenCompose(_ -> read(now, failures + 1));
                }));
  }

  /// A replica that has moved meanwhile is not a defect.
  private CompletableFuture<List<Flaw>> check(Chunk chunk) {
    return segments
        .check(chunk)
        .thenCompose(flaws ->
            flaws.isEmpty()
                ? completedFuture(flaws)
                : locateAgain(chunk.position())
                    .thenCompose(
                        now -> now.equals(chunk) ? completedFuture(flaws) : segments.check(now)));
  }

  /// A master locates spans without confirming its leadership. The preceding request does confirm
  /// it, which redirects this client from a deposed leader.
  private CompletableFuture<Chunk> locateAgain(long position) {
    return around
        .ask(new FileRequest.GetVersion(version, false))
        .thenCompose(_ -> locate(position));
  }

  private CompletableFuture<Chunk> locate(long position) {
    return around
        .ask(new FileRequest.Locate(version, position))
        .thenCompose(page -> {
          known.clear();
          Chunk.of(page, around.geometry()).forEach(it -> known.put(it.position(), it));
          var chunk = knownAt(position);
          return chunk != null
              ? completedFuture(chunk)
              : ClusterException.failure(
                  Code.INVALID, "file %d has no byte at %d".formatted(version, position));
        });
  }

  private @Nullable Chunk knownAt(long position) {
    var entry = known.floorEntry(position);
    return entry != null && position < entry.getValue().end() ? entry.getValue() : null;
  }
}
