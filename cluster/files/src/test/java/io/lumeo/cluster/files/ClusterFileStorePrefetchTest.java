package io.lumeo.cluster.files;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.gateway.Gateway;
import io.lumeo.cluster.network.SerialEventLoop;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.ClusterTimeouts;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.ExtentMapEntry;
import io.lumeo.cluster.protocol.ReplicaLocation;
import io.lumeo.cluster.protocol.RpcTransport;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileSpan;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.cluster.protocol.files.S3PropertyKeys;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Counts the round trips of a prefetched view, and checks that it never returns to an older state.
class ClusterFileStorePrefetchTest implements RpcTransport {
  private static final byte[] DATA = {1, 2};
  private static final FileVersion FILE =
      new FileVersion(7, "b/k", DATA.length, Instant.EPOCH, "", new TreeMap<>(), false, true);
  private static final ClusterFileRequest.SpanPage SPANS =
      new ClusterFileRequest.SpanPage(
          0,
          List.of(
              new FileSpan(
                  1, 0, DATA.length, List.of(FileSpanData.checksum(MemorySegment.ofArray(DATA))))),
          List.of(
              new FileSegment(
                  1,
                  DATA.length,
                  new RedundancyPolicy(1, null),
                  new ExtentMapEntry(
                      0, 1, 1, false, List.of(new ReplicaLocation("d", "d", "d", false))),
                  null)));

  private final List<Throwable> bugs = new CopyOnWriteArrayList<>();
  private final List<String> sent = new CopyOnWriteArrayList<>();
  private final SerialEventLoop loop = new SerialEventLoop("test", bugs::add);
  private final Gateway.Settings settings =
      new Gateway.Settings(
          "g", "", "", "", List.of("master"), ExtentGeometry.STANDARD, ClusterTimeouts.STANDARD);
  private final ClusterFileStore store =
      new ClusterFileStore(
          new AsyncFileClient(loop, this, new Gateway(loop, this, settings), settings));
  private volatile boolean oldLeader;

  @AfterEach
  void close() {
    loop.close();
    assertThat(bugs).isEmpty();
  }

  @Test
  void aDownloadTakesOneRequestToTheLeaderAndOneToADatanode() throws IOException {
    download(prefetch());

    assertThat(sent).containsExactly("Prefetch", "Read");
  }

  @Test
  void aRepeatedQueryReachesTheLeaderAndDiscardsTheOlderAnswers() throws IOException {
    var files = prefetch();

    files.head(FILE.path());
    files.head(FILE.path());
    files.property("key");

    assertThat(sent).containsExactly("Prefetch", "Head", "GetProperty");
  }

  @Test
  void aChangeDiscardsTheAnswers() throws IOException {
    var files = prefetch();

    files.purge(FILE.id());
    files.rule("b/");

    assertThat(sent).containsExactly("Prefetch", "ApplyChange", "ListRules");
  }

  @Test
  void theStoreItselfKeepsNoAnswers() throws IOException {
    prefetch();

    store.head(FILE.path());

    assertThat(sent).containsExactly("Prefetch", "Head");
  }

  @Test
  void onlyAViewKeepsTheBucketStateOfAChange() throws IOException {
    for (var files : List.of(prefetch(), store)) {
      files.delete(FILE.path(), FilePrecondition.NONE);
      files.rule("b/");
      assertThat(files.property(S3PropertyKeys.VERSIONING + "b")).hasValue("value");
    }
    assertThat(sent)
        .containsExactly("Prefetch", "ApplyChange", "ApplyChange", "ListRules", "GetProperty");
  }

  private VersionedFileStore prefetch() throws IOException {
    return store.prefetch(FILE.path(), "b/", List.of("key"));
  }

  private static void download(VersionedFileStore files) throws IOException {
    assertThat(files.property("key")).hasValue("value");
    assertThat(files.rule("b/")).isEqualTo(DirectoryStorageRule.DEFAULT);
    assertThat(files.head(FILE.path())).hasValue(FILE);
    assertThat(files.read(FILE, 0, DATA.length)).hasBinaryContent(DATA);
  }

  @Override
  @SuppressWarnings("unchecked") // each case returns the reply type of its request
  public <R extends Record> CompletableFuture<R> call(
      String address, ClusterRequest<R> request, Duration timeout) {
    sent.add(request.getClass().getSimpleName());
    if (oldLeader && request instanceof ClusterFileRequest.Prefetch) {
      return ClusterException.failure(ClusterException.Code.INVALID, "unknown request");
    }
    return completedFuture((R) reply(request));
  }

  private static Record reply(ClusterRequest<?> request) {
    var value = new ClusterFileRequest.PropertyValue("value");
    return switch (request) {
      case ClusterFileRequest.Prefetch _ ->
          new ClusterFileRequest.PrefetchReply(
              FILE, SPANS, DirectoryStorageRule.DEFAULT, List.of(value));
      case ClusterFileRequest.GetProperty _ -> value;
      case ClusterFileRequest.ListRules _ ->
          new ClusterFileRequest.RuleList(List.of(DirectoryStorageRule.DEFAULT));
      case ClusterFileRequest.Head _ -> new ClusterFileRequest.VersionReply(FILE, false);
      case ClusterFileRequest.LocateSpans _ -> SPANS;
      case ClusterFileRequest.ApplyChange(_, ClusterFileChange.Delete _) ->
          new ClusterFileRequest.ChangeReply(
              FILE.id(),
              Instant.EPOCH,
              FILE,
              new ClusterFileRequest.BucketState("b", DirectoryStorageRule.DEFAULT, value),
              null);
      case ClusterFileRequest.ApplyChange _ ->
          new ClusterFileRequest.ChangeReply(0, Instant.EPOCH, null, null, null);
      case DatanodeRequest.Read _ -> new DatanodeRequest.DataReply(MemorySegment.ofArray(DATA));
      default -> throw new AssertionError("unexpected request " + request);
    };
  }
}
