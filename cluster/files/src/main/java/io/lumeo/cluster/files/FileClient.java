package io.lumeo.cluster.files;

import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.protocol.Done;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.Geometry;
import io.lumeo.cluster.protocol.Network;
import io.lumeo.cluster.protocol.files.DirectoryRule;
import io.lumeo.cluster.protocol.files.FileChange;
import io.lumeo.cluster.protocol.files.Redundancy;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Reads and writes the files of a cluster on an event loop; [ClusterFiles] is the blocking form.
/// Results fail with a [io.lumeo.cluster.protocol.ClusterException].
///
/// For use on the loop.
public final class FileClient {
  private static final Logger LOG = System.getLogger(FileClient.class.getName());

  private final Surroundings around;
  private final Gateway gateway;
  private final SegmentReader reader;
  private final Compactor compactor;
  private final Map<Redundancy, SegmentWriter> writers = new LinkedHashMap<>();
  private @Nullable CompletableFuture<FileRequest.Rules> rules;
  private long rulesNanos;
  private boolean stopped;

  /// Creates one, on any thread.
  ///
  /// @param gateway on the same loop, with these settings, and of no other `FileClient`
  public FileClient(EventLoop loop, Network network, Gateway gateway, Gateway.Settings settings) {
    this.gateway = gateway;
    around =
        new Surroundings(
            loop,
            network,
            gateway.masters(),
            settings.host(),
            settings.geometry(),
            settings.timings());
    reader = new SegmentReader(around);
    compactor = new Compactor(around, reader, this::writer);
  }

  public <R extends Record> CompletableFuture<R> ask(FileRequest<R> question) {
    return around.ask(question);
  }

  /// After `UNREACHABLE` or `NOT_LEADER` it may or may not have been made.
  public CompletableFuture<FileRequest.Changed> change(FileChange change) {
    var changed = around.change(change);
    return change instanceof FileChange.SetRule
            || change instanceof FileChange.RemoveRule
            || change instanceof FileChange.EnableVersioning
            || change instanceof FileChange.EndVersioning
        ? Surroundings.andFinally(changed, () -> rules = null)
        : changed;
  }

  /// The rule for a path, as it was at most two heartbeats ago.
  public CompletableFuture<DirectoryRule> rule(String path) {
    long now = around.loop().nanos();
    if (rules == null
        || rules.isCompletedExceptionally()
        || now - rulesNanos > 2 * around.timings().heartbeat().toNanos()) {
      rules = around.ask(new FileRequest.ListRules());
      rulesNanos = now;
    }
    return rules.thenApply(all -> DirectoryRule.of(path, all.rules()));
  }

  public Draft draft() {
    return new Draft(around, this::writer);
  }

  public FileReader reader(long version) {
    return new FileReader(around, reader, version);
  }

  /// Compacts one sparse segment, and tells whether there was one.
  public CompletableFuture<Boolean> compactOne() {
    return compactor.compactOne();
  }

  /// Writes all bytes of files in a segment anew, from the replicas or fragments that have them as
  /// they were uploaded. That mends a [silent][Flaw#silent] flaw, also for its neighbors.
  public CompletableFuture<Done> rewrite(long segment) {
    return compactor.evacuate(segment);
  }

  /// Compacts whatever becomes sparse, until [#stop].
  public void compactForever() {
    around.loop().schedule(around.timings().scan(), this::compactNext);
  }

  /// Gives back the segments that it writes, once their spans are committed. It takes others when
  /// it needs them.
  public CompletableFuture<Done> release() {
    return Surroundings.all(writers.values().stream().map(SegmentWriter::release).toList());
  }

  public void stop() {
    stopped = true;
  }

  CompletableFuture<MemorySegment> read(Chunk chunk) {
    return reader.read(chunk);
  }

  EventLoop loop() {
    return around.loop();
  }

  Geometry geometry() {
    return around.geometry();
  }

  private void compactNext() {
    if (stopped) {
      return;
    }
    around
        .loop()
        .when(
            compactOne(),
            found -> {
              if (found) {
                compactNext();
              } else {
                compactForever();
              }
            },
            failure -> {
              LOG.log(Level.DEBUG, "compaction is to be tried again", failure);
              compactForever();
            });
  }

  private SegmentWriter writer(Redundancy redundancy) {
    return writers.computeIfAbsent(redundancy, _ -> new SegmentWriter(around, gateway, redundancy));
  }
}
