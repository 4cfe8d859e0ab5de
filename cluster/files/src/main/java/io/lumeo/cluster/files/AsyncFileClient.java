package io.lumeo.cluster.files;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterFutures;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.ClusterFileStats;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An asynchronous client for the files of a cluster; [ClusterFileStore] is the blocking form.
/// Results fail with a [io.lumeo.cluster.protocol.ClusterException].
///
/// Confined to the event loop.
public final class AsyncFileClient {
  private static final Logger LOG = System.getLogger(AsyncFileClient.class.getName());

  private record WriterKey(RedundancyPolicy redundancy, boolean forCompaction) {}

  private final FileClientContext context;
  private final Gateway gateway;
  private final FileSegmentReader reader;
  private final SegmentCompactor compactor;
  private final DownloadReporter reporter;
  private final DownloadCache downloads = new DownloadCache(256L << 20);
  private final Map<WriterKey, FileSegmentWriter> writers = new LinkedHashMap<>();
  private final Map<Long, CompletableFuture<Ack>> attached = new TreeMap<>();
  private @Nullable CompletableFuture<ClusterFileRequest.RuleList> rules;
  private long rulesNanos;
  private boolean stopped;

  /// Creates a client. May be called from any thread.
  ///
  /// @param gateway must use the same loop and settings, and serve no other file client
  public AsyncFileClient(
      EventLoop loop, RpcTransport network, Gateway gateway, Gateway.Settings settings) {
    this.gateway = gateway;
    context =
        new FileClientContext(
            loop,
            network,
            gateway.masters(),
            settings.host(),
            settings.geometry(),
            settings.timings(),
            new OutagePolicy(loop));
    reader = new FileSegmentReader(context);
    reporter = new DownloadReporter(context);
    compactor = new SegmentCompactor(context, reader, it -> writer(it, true));
  }

  /// Makes later requests, reads and uploads wait without a limit while the cluster is unavailable.
  ///
  /// @param warnings is told why they wait, at most once a minute
  public void waitThroughOutages(Consumer<String> warnings) {
    context.outages().waitFromNowOn(warnings);
  }

  public <R extends Record> CompletableFuture<R> call(ClusterFileRequest<R> request) {
    return context.callMaster(request);
  }

  /// Applies a change. After `UNREACHABLE` or `NOT_LEADER` the outcome is unknown.
  public CompletableFuture<ClusterFileRequest.ChangeReply> change(ClusterFileChange change) {
    var changed = context.change(change);
    return change instanceof ClusterFileChange.SetRule
            || change instanceof ClusterFileChange.SetRuleReplicas
            || change instanceof ClusterFileChange.RemoveRule
            || change instanceof ClusterFileChange.EnableVersioning
            || change instanceof ClusterFileChange.EndVersioning
        ? ClusterFutures.andFinally(changed, () -> rules = null)
        : changed;
  }

  /// The rule for a path, as it was at most two heartbeats ago.
  public CompletableFuture<DirectoryStorageRule> rule(String path) {
    long now = context.loop().nanos();
    if (rules == null
        || rules.isCompletedExceptionally()
        || now - rulesNanos > 2 * context.timings().heartbeat().toNanos()) {
      rules = context.callMaster(new ClusterFileRequest.ListRules());
      rulesNanos = now;
    }
    return rules.thenApply(all -> DirectoryStorageRule.of(path, all.rules()));
  }

  /// Begins an upload.
  ///
  /// @param path selects the rule that an error tells the administrator to change
  public PendingUpload newUpload(String path) {
    return new PendingUpload(context, it -> writer(it, false), () -> rule(path));
  }

  /// Creates a reader. May be called from any thread.
  public FileVersionReader reader(long version) {
    return new FileVersionReader(context, reader, version);
  }

  /// Keeps a version readable, even if it is replaced or purged. May be called from any thread.
  ///
  /// @return ends the download; further calls have no effect
  public Runnable beginDownload(long version) {
    var ended = new AtomicBoolean();
    context.loop().execute(() -> reporter.onStart(version));
    return () -> {
      if (!ended.getAndSet(true)) {
        context.loop().execute(() -> reporter.onEnd(version));
      }
    };
  }

  /// Collects garbage, and compacts the segments that no gateway is compacting: the sparse ones,
  /// and in a nearly full cluster others too.
  ///
  /// @param progress receives the compacted and known numbers of segments
  public CompletableFuture<ClusterFileStats> collect(BiConsumer<Long, Long> progress) {
    return new GarbageCollectionRun(context, compactor, this::release, progress).start();
  }

  /// Rewrites all live data of a segment from intact replicas or fragments. This repairs
  /// [silent][DamagedFileRange#silent] corruption for all files in the segment.
  public CompletableFuture<Ack> rewrite(long segment) {
    return compactor.evacuate(segment);
  }

  /// Compacts sparse segments in the background until [#stop].
  public void scheduleCompaction() {
    context.loop().schedule(context.timings().scan(), this::compactNext);
  }

  /// Releases the open segments once their spans are committed. Later writes allocate others.
  public CompletableFuture<Ack> release() {
    return ClusterFutures.all(writers.values().stream().map(FileSegmentWriter::release).toList());
  }

  public void stop() {
    stopped = true;
  }

  CompletableFuture<Payload> read(ChecksummedFileChunk chunk) {
    return reader.read(chunk);
  }

  /// Writes like an upload: unlike compaction it frees nothing, so it must not use the reserve.
  CompletableFuture<Ack> relocate(FileSpan span, RedundancyPolicy policy, FileSpanData data) {
    return new SegmentCompactor(context, reader, it -> writer(it, false))
        .relocate(span, policy, data, null);
  }

  EventLoop loop() {
    return context.loop();
  }

  DownloadCache downloads() {
    return downloads;
  }

  ExtentGeometry geometry() {
    return context.geometry();
  }

  private void compactNext() {
    if (stopped) {
      return;
    }
    context
        .loop()
        .onComplete(
            compactor.compactOne(),
            found -> {
              if (found) {
                compactNext();
              } else {
                scheduleCompaction();
              }
            },
            failure -> {
              LOG.log(Level.DEBUG, "compaction failed and will be retried", failure);
              scheduleCompaction();
            });
  }

  private FileSegmentWriter writer(RedundancyPolicy redundancy, boolean forCompaction) {
    return writers.computeIfAbsent(
        new WriterKey(redundancy, forCompaction),
        _ -> new FileSegmentWriter(context, gateway, redundancy, forCompaction, attached));
  }
}
