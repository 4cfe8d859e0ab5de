package io.lumeo.cluster.master.restore;

import io.lumeo.cluster.master.MasterMetadataBackup;
import io.lumeo.cluster.master.term.LeaderTermContext;
import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.StateImageReader;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterException;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletableFuture;

/// Streams the file rows of a backup through the log, one batch at a time. All masters thus get the
/// same rows, whichever backup they have.
final class FileRowLoader {
  private static final System.Logger LOG = System.getLogger(FileRowLoader.class.getName());
  private static final long PROGRESS_BYTES = 256 << 20;

  private final LeaderTermContext term;
  private final CompletableFuture<Ack> done = new CompletableFuture<>();
  private long loadedBytes;

  FileRowLoader(LeaderTermContext term) {
    this.term = term;
  }

  CompletableFuture<Ack> load(MasterMetadataBackup backup) {
    var loop = term.loop();
    term.onEnd(() ->
        done.completeExceptionally(
            new ClusterException(ClusterException.Code.NOT_LEADER, "the term has ended")));
    loop.onComplete(
        loop.runBlocking(backup::open),
        reader -> {
          loop.onComplete(done, _ -> close(reader), _ -> close(reader));
          loadNext(reader);
        },
        done::completeExceptionally);
    return done;
  }

  /// The last batch is empty, and is sent too: it may have to remove the rows of another backup.
  private void loadNext(StateImageReader reader) {
    term.onComplete(
        term.loop().runBlocking(reader::nextRows),
        rows ->
            term.onComplete(
                term.commit(
                    new ClusterMetadataCommand.LoadFileRows(
                        term.leaderEpoch(), MemorySegment.ofArray(rows))),
                _ -> onLoaded(reader, rows.length),
                done::completeExceptionally),
        done::completeExceptionally);
  }

  private void onLoaded(StateImageReader reader, int batchBytes) {
    loadedBytes += batchBytes;
    if (loadedBytes % PROGRESS_BYTES < batchBytes) {
      LOG.log(System.Logger.Level.INFO, "restored {0} MiB of file metadata", loadedBytes >> 20);
    }
    if (batchBytes == 0) {
      done.complete(Ack.OK);
    } else {
      loadNext(reader);
    }
  }

  private void close(StateImageReader reader) {
    term.runInBackground(
        term.loop()
            .runBlocking(() -> {
              reader.close();
              return Ack.OK;
            }));
  }
}
