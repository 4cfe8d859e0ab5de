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

/// An asynchronous client for the files of a cluster; [ClusterFiles] is the blocking form. Results
/// fail with a [io.lumeo.cluster.protocol.ClusterException].
///
/// Confined to the event loop.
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

  /// Creates a client. May be called from any thread.
  ///
  /// @param gateway must use the same loop and settings, and serve no other file client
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

  /// Applies a change. After `UNREACHABLE` or `NOT_LEADER` the outcome is unknown.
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

  /// Compacts one sparse segment. Returns false if there is none.
  public CompletableFuture<Boolean> compactOne() {
    return compactor.compactOne();
  }

  /// Rewrites all live data of a segment from intact replicas or fragments. This repairs
  /// [silent][Flaw#silent] corruption for all files in the segment.
  public CompletableFuture<Done> rewrite(long segment) {
    return compactor.evacuate(segment);
  }

  /// Compacts sparse segments in the background until [#stop].
  public void compactForever() {
    around.loop().schedule(around.timings().scan(), this::compactNext);
  }

  /// Releases the open segments once their spans are committed. Later writes allocate others.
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
              LOG.log(Level.DEBUG, "compaction failed and will be retried", failure);
              compactForever();
            });
  }

  private SegmentWriter writer(Redundancy redundancy) {
    return writers.computeIfAbsent(redundancy, _ -> new SegmentWriter(around, gateway, redundancy));
  }
}
