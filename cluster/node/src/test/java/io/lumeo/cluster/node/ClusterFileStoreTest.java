package io.lumeo.cluster.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lumeo.cluster.files.ClusterFileStore;
import io.lumeo.cluster.files.DamagedFileRange;
import io.lumeo.cluster.network.ClusterAdminClient;
import io.lumeo.cluster.protocol.ClusterAdminRequest;
import io.lumeo.cluster.protocol.ClusterFileRequest;
import io.lumeo.cluster.protocol.files.DirectoryStorageRule;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileSegment;
import io.lumeo.cluster.protocol.files.FileVersion;
import io.lumeo.cluster.protocol.files.MultipartUpload;
import io.lumeo.cluster.protocol.files.RedundancyPolicy;
import io.lumeo.testing.TestTimeouts;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Files on real datanodes, through the interface that commands, S3 and FUSE use.
class ClusterFileStoreTest {
  private static final int MIB = 1 << 20;

  @TempDir static Path directory;
  private static InProcessCluster cluster;
  private static ClusterAdminClient admin;
  private static ClusterFileStore files;

  @BeforeAll
  static void start() throws IOException {
    var own = new ClusterAdminDirectory(directory);
    LocalCluster.create(
        own, new LocalCluster.ClusterTopology(1, 3, 1, LocalCluster.randomLoopback()));
    for (var name : List.of("master-1", "gateway-1")) {
      var file = directory.resolve("configs/" + name + ".json");
      var trust = "{\"api_trusted_addresses\": [\"127.0.0.1\"],";
      Files.writeString(file, Files.readString(file).replace("{", trust));
    }
    cluster = InProcessCluster.start(LocalCluster.open(own));
    admin = ClusterAdminClient.open(cluster.credentials());
    files = ClusterFileStore.open(admin);
  }

  @AfterAll
  static void stop() throws IOException {
    files.close();
    admin.close();
    cluster.close();
  }

  @Test
  void anotherClientReadsEveryRangeAsItWasWrittenWhileTheWriterHoldsTheSegment()
      throws IOException {
    try (var other = ClusterFileStore.open(admin)) {
      for (int size : new int[] {0, 1, 4097, 9 * MIB + 5}) {
        var bytes = random(size);
        var put = files.put("sizes/" + size, new ByteArrayInputStream(bytes));

        assertThat(other.head(put.path())).contains(put);
        assertThat(other.read(put, 0, size).readAllBytes()).isEqualTo(bytes);
        assertThat(other.read(put, size / 3, size - size / 3).readAllBytes())
            .isEqualTo(Arrays.copyOfRange(bytes, size / 3, size));
        assertThat(other.verify(put, _ -> {})).noneMatch(DamagedFileRange::damaged);
      }
    }
    assertThat(files.head("sizes/0").orElseThrow().etag())
        .isEqualTo("d41d8cd98f00b204e9800998ecf8427e");
    assertThat(admin.call(new ClusterAdminRequest.ListVolumes(null, 10, false)).volumes())
        .isEmpty();
  }

  /// The manual gives this figure. Two in a row may be in different segments.
  @Test
  void smallFileUsesItsSizePlusASpanHeader() throws IOException {
    var ends = new HashMap<Long, Integer>();
    for (int number = 0; ; number++) {
      var file = files.put("small/%033d".formatted(number), new ByteArrayInputStream(random(4096)));
      var span = admin.call(new ClusterFileRequest.LocateSpans(file.id(), 0)).spans().getFirst();
      int end = span.offset() + span.lengthBytes();
      var before = ends.put(span.segment(), end);
      if (before != null) {
        assertThat(end - before).isEqualTo(4248);
        return;
      }
    }
  }

  @Test
  void anUploadWhoseStreamBreaksLeavesNothing() throws IOException {
    var before = files.totals();
    var breaking =
        new FilterInputStream(new ByteArrayInputStream(random(8 * MIB + 1))) {
          @Override
          public int read(byte[] target, int offset, int length) throws IOException {
            int count = super.read(target, offset, length);
            if (count < 0) {
              throw new IOException("the cable was pulled");
            }
            return count;
          }
        };

    assertThatThrownBy(() -> files.put("broken", breaking)).hasMessage("the cable was pulled");

    assertThat(files.head("broken")).isEmpty();
    assertThat(files.totals().uploads()).isZero();
    assertThat(files.totals().liveBytes()).isEqualTo(before.liveBytes());
  }

  @Test
  void multipartUploadResumesElsewhereAndCopyMovesNoData() throws IOException {
    long id;
    try (var first = ClusterFileStore.open(admin)) {
      id = first.beginUpload("parts", Map.of("a", "1")).id();
      first.putPart(id, 2, text("world"), () -> "sum");
    }
    var replaced = files.putPart(id, 1, text("bye "), () -> "");
    files.putPart(id, 1, text("hello "), () -> "");
    var parts = files.parts(id);
    assertThat(parts).extracting(MultipartUpload.Part::checksum).containsExactly("", "sum");
    assertThat(files.uploads("par", "", 0, 10)).extracting(MultipartUpload::id).containsExactly(id);
    var old = List.of(replaced, parts.getLast());
    assertThatThrownBy(() -> files.completeUpload(id, old, Map.of(), FilePrecondition.NONE))
        .hasMessageContaining("replaced");

    var whole = files.completeUpload(id, parts, Map.of("b", "2"), new FilePrecondition.Absent());
    long liveBytes = files.totals().liveBytes();
    var copy = files.copy(whole.id(), "copy", null, FilePrecondition.NONE);
    files.purge(whole.id());

    assertThat(files.read(copy, 0, 11)).hasContent("hello world");
    assertThat(copy.metadata()).isEqualTo(Map.of("a", "1", "b", "2"));
    assertThat(copy.etag()).endsWith("-2");
    assertThat(files.totals().liveBytes()).isEqualTo(liveBytes);
    assertThat(files.upload(id)).isEmpty();
  }

  @Test
  void aSegmentThatIsMostlyGarbageIsCompactedAndDeleted() throws IOException {
    var redundancy = new RedundancyPolicy(2, null);
    files.setRule(new DirectoryStorageRule("gc/", Duration.ZERO, Duration.ZERO, redundancy));
    var kept = random(MIB + 1);
    files.put("gc/kept", new ByteArrayInputStream(kept));
    files.put("gc/junk", new ByteArrayInputStream(random(2 * MIB)));
    var file = files.head("gc/kept").orElseThrow();
    var before = segmentOf(file);

    assertThat(files.delete("gc/junk", FilePrecondition.NONE)).isEmpty();
    // The gateway may have taken the segment first; then the collection does not wait for it.
    var ask = new ClusterAdminRequest.GetVolumes(List.of(FileSegment.volume(before)));
    await()
        .atMost(TestTimeouts.HANG)
        .until(() -> {
          files.collect((_, _) -> {});
          return admin.call(ask).volumes().isEmpty();
        });

    assertThat(segmentOf(file)).isNotEqualTo(before);
    assertThat(files.read(file, 0, kept.length).readAllBytes()).isEqualTo(kept);
  }

  @Test
  void aPropertyChangesOnlyFromTheValueThatWasExpected() throws IOException {
    files.setProperty("keys/a", null, "1");
    files.setProperty("keys/ab", null, "2");

    assertThatThrownBy(() -> files.setProperty("keys/a", null, "3"))
        .hasMessageContaining("modified concurrently");
    files.setProperty("keys/a", "1", null);

    assertThat(files.property("keys/a")).isEmpty();
    assertThat(files.properties("keys/")).isEqualTo(Map.of("keys/ab", "2"));
  }

  @Test
  void restValidatesUploadsAndOverwritesOnlyOnRequest() throws IOException {
    var target = "/files?path=rest/%C3%A9%20%2B&metadata=%7B%22k%22:%22v%22%7D";
    assertThat(rest("POST", target + "&md5=00", "hello")).startsWith("400");
    assertThat(files.head("rest/é +")).isEmpty();
    assertThat(rest("POST", target + "&md5=5d41402abc4b2a76b9719d911017c592", "hello"))
        .startsWith("200");
    assertThat(rest("POST", target, "other")).startsWith("409");
    var file = files.head("rest/é +").orElseThrow();
    assertThat(file.metadata()).isEqualTo(Map.of("k", "v"));

    var own = "/files/" + file.id();
    assertThat(rest("GET", own, "")).contains("\"size_bytes\":5", "\"lost_bytes\":0");
    assertThat(rest("GET", own + "/content", "")).isEqualTo("200 hello");
    assertThat(rest("GET", own + "/content", "bytes=1-2")).isEqualTo("206 el");
    assertThat(rest("GET", own + "/content", "bytes=-9")).isEqualTo("206 hello");
    assertThat(rest("GET", own + "/content", "bytes=5-")).startsWith("416");
    assertThat(rest("DELETE", own, "")).startsWith("200");
    assertThat(rest("DELETE", own, "")).startsWith("409");
    assertThat(rest("GET", "/files?prefix=rest/&scope=trash", "")).contains("rest/é +");
    assertThat(rest("POST", own + "/restore", "")).contains("\"latest\":true");
    assertThat(rest("DELETE", own + "?purge=1", "")).startsWith("200");
    assertThat(rest("GET", own, "")).startsWith("404");
  }

  @Test
  void restCompletesAnUploadOnlyWithAllItsParts() throws IOException {
    assertThat(rest("POST", "/uploads?path=by-rest", "")).startsWith("200");
    var upload = "/uploads/" + files.uploads("by-rest", "", 0, 1).getFirst().id();
    rest("PUT", upload + "/parts/2", "b");
    assertThat(rest("POST", upload + "/complete?parts=2", "")).startsWith("400");
    rest("PUT", upload + "/parts/1", "a");

    assertThat(rest("POST", upload + "/complete?parts=2", "")).startsWith("200");

    assertThat(files.read(files.head("by-rest").orElseThrow(), 0, 2)).hasContent("ab");
    assertThat(rest("GET", upload, "")).startsWith("404");
  }

  /// Asks the master, and follows it. Gives the status and the body.
  ///
  /// @param content the body, or of a `GET` the range
  private static String rest(String method, String target, String content) throws IOException {
    var url = "http://" + admin.masters().getFirst() + "/api/v1" + target;
    while (true) {
      var call = (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
      call.setInstanceFollowRedirects(false);
      call.setRequestMethod(method);
      if (method.equals("GET")) {
        call.setRequestProperty("Range", content);
      } else {
        call.setDoOutput(true);
        call.getOutputStream().write(content.getBytes(UTF_8));
      }
      int status = call.getResponseCode();
      try (var body = status < 400 ? call.getInputStream() : call.getErrorStream()) {
        if (status != 307) {
          return status + " " + new String(body.readAllBytes(), UTF_8);
        }
      }
      url = call.getHeaderField("Location");
    }
  }

  private static long segmentOf(FileVersion file) throws IOException {
    var locate = new ClusterFileRequest.LocateSpans(file.id(), 0);
    var page = admin.call(admin.masters().getFirst(), locate, Duration.ofMinutes(1));
    return page.spans().getFirst().segment();
  }

  private static InputStream text(String text) {
    return new ByteArrayInputStream(text.getBytes(UTF_8));
  }

  private static byte[] random(int size) {
    var bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }
}
