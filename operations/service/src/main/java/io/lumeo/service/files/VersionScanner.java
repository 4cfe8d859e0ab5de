package io.lumeo.service.files;

import io.lumeo.common.ProgressMonitor;
import io.lumeo.host.image.ImageMounter;
import io.lumeo.service.files.FileHistory.VersionPlace;
import io.lumeo.storage.content.VolumeRange;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/// Runs one query on a series of snapshots, several at a time.
///
/// A query's answer depends only on the blocks that were read for it. A snapshot whose delta
/// touches none of those has the same answer, and is not mounted.
final class VersionScanner {
  /// A mount mostly waits, for the kernel or for a repository.
  private static final int MAX_THREADS = 4;

  /// The first snapshot of each thread is mounted whatever its delta.
  private static final int MIN_STATES_PER_THREAD = 8;

  /// Once this many snapshots in a row had to be mounted, only one in as many has its delta read.
  private static final int DELTA_INTERVAL = 6;

  private static final Duration POLL = Duration.ofMillis(100);

  private final ImageMounter mounter;
  private final @Nullable Path keyFile;
  private final ImageMounter.ImageFunction<Set<FileState>> query;
  private final Consumer<String> skipped;
  private final AtomicBoolean stopped;
  private final AtomicInteger done = new AtomicInteger();
  private final AtomicInteger mounted = new AtomicInteger();
  private final AtomicReference<@Nullable IOException> firstFailure = new AtomicReference<>();

  /// The files in one snapshot.
  ///
  /// @param reads the ranges that the answer depends on, in ascending order
  /// @param mountedAs the source that was mounted for it
  record Answer(
      VersionPlace place, Set<FileState> files, VersionSource mountedAs, List<VolumeRange> reads) {}

  /// @param query must be thread-safe, like `skipped`
  /// @param stopped ends the scan; set if the caller cancels it
  VersionScanner(
      ImageMounter mounter,
      @Nullable Path keyFile,
      ImageMounter.ImageFunction<Set<FileState>> query,
      Consumer<String> skipped,
      AtomicBoolean stopped) {
    this.mounter = mounter;
    this.keyFile = keyFile;
    this.query = query;
    this.skipped = skipped;
    this.stopped = stopped;
  }

  /// Returns the answers in the order of the states, without those that no source could give.
  ///
  /// @throws IOException the first error, if there is no answer at all
  List<Answer> scan(List<List<VersionSource>> states, ProgressMonitor progress) throws IOException {
    int size = Math.max(MIN_STATES_PER_THREAD, Math.ceilDiv(states.size(), MAX_THREADS));
    var answers = new ArrayList<Answer>();
    try (var threads = Executors.newThreadPerTaskExecutor(Thread.ofPlatform().factory())) {
      var parts =
          states.stream()
              .gather(Gatherers.windowFixed(size))
              .map(part -> threads.submit(() -> scanInOrder(part)))
              .toList();
      for (var part : parts) {
        answers.addAll(await(part, states.size(), progress));
      }
    }
    var failure = firstFailure.get();
    if (answers.isEmpty() && failure != null && !stopped.get()) {
      throw failure;
    }
    return answers;
  }

  int mounted() {
    return mounted.get();
  }

  private List<Answer> await(Future<List<Answer>> part, int total, ProgressMonitor progress)
      throws InterruptedIOException {
    while (true) {
      try {
        return part.get(POLL.toMillis(), TimeUnit.MILLISECONDS);
      } catch (TimeoutException _) {
        progress.report("search the snapshots", done.get(), total);
        stopped.compareAndSet(false, progress.isCancelled());
      } catch (ExecutionException e) {
        stopped.set(true);
        throw new IllegalStateException("the search has failed", e.getCause());
      } catch (InterruptedException _) {
        stopped.set(true);
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted");
      }
    }
  }

  private List<Answer> scanInOrder(List<List<VersionSource>> states) {
    var answers = new ArrayList<Answer>();
    int mountsInARow = 0;
    for (var state : states) {
      for (var source : state) {
        if (stopped.get()) {
          return answers;
        }
        try {
          boolean triesDelta = mountsInARow < DELTA_INTERVAL || mountsInARow % DELTA_INTERVAL == 0;
          var answer = answer(source, answers.isEmpty() || !triesDelta ? null : answers.getLast());
          mountsInARow = answer.mountedAs.equals(source) ? mountsInARow + 1 : 0;
          answers.add(answer);
          break;
        } catch (IOException e) {
          firstFailure.compareAndSet(null, e);
          skipped.accept("%s: %s".formatted(source.place().address(), e.getMessage()));
        }
      }
      done.incrementAndGet();
    }
    return answers;
  }

  private Answer answer(VersionSource source, @Nullable Answer previous) throws IOException {
    if (previous != null && cannotDiffer(source, previous)) {
      return new Answer(source.place(), previous.files, previous.mountedAs, previous.reads);
    }
    var reads = new ConcurrentLinkedQueue<VolumeRange>();
    var files =
        switch (source) {
          case VersionSource.Snapshot snapshot ->
              snapshot.reader().withImage(mounter, keyFile, reads::add, query);
          case VersionSource.Backup backup ->
              backup.reader().withImage(mounter, backup.backup(), keyFile, query);
        };
    mounted.incrementAndGet();
    return new Answer(source.place(), files, source, merge(reads));
  }

  private static boolean cannotDiffer(VersionSource source, Answer previous) {
    return source instanceof VersionSource.Snapshot next
        && previous.mountedAs instanceof VersionSource.Snapshot base
        && next.reader()
            .rangesChangedSince(base.reader())
            .filter(changed -> VolumeRange.intersect(changed, previous.reads).isEmpty())
            .isPresent();
  }

  private static List<VolumeRange> merge(Collection<VolumeRange> overlapping) {
    var merged = new ArrayList<VolumeRange>();
    for (var next :
        overlapping.stream().sorted(Comparator.comparingLong(VolumeRange::offset)).toList()) {
      var last =
          !merged.isEmpty() && merged.getLast().end() >= next.offset() ? merged.removeLast() : next;
      merged.add(new VolumeRange(last.offset(), Math.max(last.end(), next.end()) - last.offset()));
    }
    return merged;
  }
}
