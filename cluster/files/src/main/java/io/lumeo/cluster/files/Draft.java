package io.lumeo.cluster.files;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.Redundancy;
import io.lumeo.cluster.protocol.files.Span;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The data of a file or part that is being uploaded. It is invisible until [#finish]; if the
/// writer dies first, the masters discard it.
///
/// Calls may be pipelined: a span is sent while the previous one is flushed, and spans commit in
/// order. After one call fails, all later calls fail.
///
/// Confined to the loop of its [FileClient]. Data must be on the heap, at most [Span#maxBytes] per
/// call, and never modified.
public final class Draft {
  private final Surroundings around;
  private final Function<Redundancy, SegmentWriter> writers;
  private final long id;
  private CompletableFuture<Done> lastWritten = completedFuture(Done.DONE);
  private CompletableFuture<?> lastCommitted = completedFuture(Done.DONE);

  /// Where each span was written last.
  private final SortedMap<Integer, Span> places = new TreeMap<>();

  private int spans;
  private boolean begun;
  private boolean ended;

  Draft(Surroundings around, Function<Redundancy, SegmentWriter> writers) {
    this.around = around;
    this.writers = writers;
    this.id = around.uniqueNumber();
  }

  /// Appends at least one byte. After a failure the upload must be discarded.
  public CompletableFuture<FileRequest.Changed> append(MemorySegment bytes, Redundancy redundancy) {
    if (!begun) {
      begun = true;
      keep();
    }
    int index = spans++;
    return store(
        bytes,
        redundancy,
        _ -> null,
        written -> {
          places.put(index, written.span());
          return new FileChange.Append(id, index, written);
        });
  }

  /// Appends the last bytes, if any, and commits the change that publishes the data. After a
  /// failure the upload must be discarded.
  public CompletableFuture<FileRequest.Changed> finish(
      MemorySegment bytes,
      Redundancy redundancy,
      String etag,
      Function<FileChange.Content, FileChange> change) {
    return finish(bytes, redundancy, etag, FileName.NONE, change);
  }

  /// Finishes the upload and records `name` in the last span's header.
  CompletableFuture<FileRequest.Changed> finish(
      MemorySegment bytes,
      Redundancy redundancy,
      String etag,
      FileName name,
      Function<FileChange.Content, FileChange> change) {
    boolean named = !name.equals(FileName.NONE);
    if (named) {
      // The header lists the other spans, whose locations are known once they are committed.
      lastWritten = lastCommitted.thenApply(_ -> Done.DONE);
    }
    var changed =
        bytes.byteSize() == 0
            ? lastCommitted.thenCompose(
                _ -> around.change(change.apply(new FileChange.Content(id, spans, null, etag))))
            : store(
                bytes,
                redundancy,
                checksums -> named ? note(name, etag, (int) bytes.byteSize(), checksums) : null,
                written -> change.apply(new FileChange.Content(id, spans, written, etag)));
    return Surroundings.andFinally(changed, () -> ended = true);
  }

  /// Discards the upload; other calls may be in progress. If this fails or loses a race, the
  /// masters discard the upload a minute later.
  public CompletableFuture<Done> discard() {
    ended = true;
    return begun
        ? around.change(new FileChange.Discard(id)).thenApply(_ -> Done.DONE)
        : completedFuture(Done.DONE);
  }

  private Note note(FileName name, String etag, int lengthBytes, List<Integer> checksums) {
    var all = new ArrayList<>(places.values());
    all.add(new Span(0, 0, lengthBytes, checksums));
    return new Note(around.loop().now(), name, etag, all);
  }

  private CompletableFuture<FileRequest.Changed> store(
      MemorySegment bytes,
      Redundancy redundancy,
      Function<List<Integer>, @Nullable Note> note,
      Function<FileChange.Written, FileChange> change) {
    var checksums = Checksums.of(bytes, around.geometry());
    var written = new CompletableFuture<Done>();
    var turn = new SegmentWriter.Turn(lastCommitted, () -> written.complete(Done.DONE));
    var committed =
        lastWritten.thenCompose(_ ->
            writers.apply(redundancy).store(bytes, checksums, turn, note.apply(checksums), change));
    // If it fails before it is written, the next is not even begun.
    around.loop().when(committed, _ -> written.complete(Done.DONE), written::completeExceptionally);
    lastWritten = written;
    lastCommitted = committed;
    return committed;
  }

  /// A lost renewal is harmless: many more follow before the upload expires.
  private void keep() {
    around
        .loop()
        .schedule(
            around.timings().lease(),
            () -> {
              if (!ended) {
                around.background(around.ask(new FileRequest.KeepDrafts(List.of(id))));
                keep();
              }
            });
  }
}
