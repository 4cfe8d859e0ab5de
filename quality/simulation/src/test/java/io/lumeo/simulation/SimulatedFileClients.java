package io.lumeo.simulation;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.lumeo.block.aio.Payload;
import io.lumeo.cluster.files.AsyncFileClient;
import io.lumeo.cluster.files.FileSpanData;
import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.protocol.Ack;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.testing.SimulatedEventLoop;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// The [AsyncFileClient] of each gateway of a simulated cluster; a gateway that has restarted gets
/// a new one. Each compacts, as in a real gateway.
final class SimulatedFileClients {
  private record Run(SimulatedEventLoop loop, AsyncFileClient client) {}

  private final SimulatedCluster cluster;
  private final RedundancyPolicy redundancy;
  private final Map<String, Run> runs = new HashMap<>();

  SimulatedFileClients(SimulatedCluster cluster) {
    this(cluster, RedundancyPolicy.DEFAULT);
  }

  /// @param redundancy of all uploads, as a rule would give it
  SimulatedFileClients(SimulatedCluster cluster, RedundancyPolicy redundancy) {
    this.cluster = cluster;
    this.redundancy = redundancy;
  }

  /// Begins work on the loop of a gateway. It never ends if the gateway dies.
  <T> CompletableFuture<T> on(
      String gateway, Function<AsyncFileClient, CompletableFuture<T>> work) {
    var run = run(gateway);
    var result = new CompletableFuture<T>();
    var loop = run.loop();
    loop.execute(() ->
        loop.onComplete(work.apply(run.client()), result::complete, result::completeExceptionally));
    return result;
  }

  /// Uploads a file as `ClusterFileStore` does.
  CompletableFuture<ClusterFileRequest.ChangeReply> put(String gateway, String path, byte[] bytes) {
    return upload(
        gateway,
        bytes,
        content ->
            new ClusterFileChange.Put(path, content, new TreeMap<>(), FilePrecondition.NONE));
  }

  /// The etag is the bytes in hex, so that every version says what it must hold.
  CompletableFuture<ClusterFileRequest.ChangeReply> upload(
      String gateway,
      byte[] bytes,
      Function<ClusterFileChange.UploadContent, ClusterFileChange> change) {
    return on(
        gateway,
        client -> {
          var draft = client.newUpload("");
          var kept = redundancy.forFileSize(bytes.length);
          var all = MemorySegment.ofArray(bytes);
          int spanBytes = FileSpan.maxBytes(cluster.shape.geometry());
          CompletableFuture<?> earlier = completedFuture(Ack.OK);
          CompletableFuture<?> appended = earlier;
          for (int at = 0; at + spanBytes <= bytes.length; at += spanBytes) {
            var span =
                FileSpanData.of(
                    Payload.copyOf(all.asSlice(at, spanBytes)), cluster.shape.geometry());
            var next = earlier.thenCompose(_ -> draft.append(span, kept));
            earlier = appended;
            appended = next;
          }
          var last =
              FileSpanData.of(
                  Payload.copyOf(all.asSlice(bytes.length - bytes.length % spanBytes)),
                  cluster.shape.geometry());
          return earlier
              .thenCompose(_ -> draft.finish(last, kept, etag(bytes), change))
              .exceptionallyCompose(why -> draft.discard().thenCompose(_ -> failedFuture(why)));
        });
  }

  CompletableFuture<byte[]> read(String gateway, FileVersion file) {
    return on(
        gateway,
        client ->
            client
                .reader(file.id())
                .read(0, (int) file.sizeBytes())
                .thenApply(SimulatedFileClients::join));
  }

  static byte[] join(List<Payload> parts) {
    var joined = ByteBuffer.allocate((int) parts.stream().mapToLong(Payload::byteSize).sum());
    parts.forEach(part -> joined.put(part.moveToHeap().asByteBuffer()));
    return joined.array();
  }

  static String etag(byte[] bytes) {
    return HexFormat.of().formatHex(bytes);
  }

  private Run run(String name) {
    var loop = cluster.loop(name);
    var run = runs.get(name);
    if (run == null || !run.loop().equals(loop)) {
      var settings =
          new Gateway.Settings(
              name, name, "", "", List.of(), cluster.shape.geometry(), cluster.timings);
      var network =
          cluster.network.from(name, new PeerIdentity(PeerIdentity.Role.GATEWAY, name), loop);
      run = new Run(loop, new AsyncFileClient(loop, network, cluster.gateway(name), settings));
      run.client().scheduleCompaction();
      runs.put(name, run);
    }
    return run;
  }
}
