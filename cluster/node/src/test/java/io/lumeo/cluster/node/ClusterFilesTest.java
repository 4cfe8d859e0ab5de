package io.lumeo.cluster.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.cluster.files.ClusterFiles;
import io.lumeo.cluster.files.Flaw;
import io.lumeo.cluster.network.AdminClient;
import io.lumeo.cluster.protocol.AdminRequest;
import io.lumeo.cluster.protocol.FileRequest;
import io.lumeo.cluster.protocol.FileVersion;
import io.lumeo.cluster.protocol.FolderRule;
import io.lumeo.cluster.protocol.Precondition;
import io.lumeo.cluster.protocol.Redundancy;
import io.lumeo.cluster.protocol.Segment;
import io.lumeo.cluster.protocol.Upload;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Files on real datanodes, through the interface that commands, S3 and FUSE use.
class ClusterFilesTest {
  private static final int MIB = 1 << 20;

  @TempDir static Path folder;
  private static InProcessCluster cluster;
  private static AdminClient admin;
  private static ClusterFiles files;

  @BeforeAll
  static void start() throws IOException {
    cluster = InProcessCluster.start(folder, 1, 3, 0);
    admin = AdminClient.open(cluster.credentials());
    files = ClusterFiles.open(admin);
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
    try (var other = ClusterFiles.open(admin)) {
      for (int size : new int[] {0, 1, 4097, 9 * MIB + 5}) {
        var bytes = random(size);
        var put = files.put("sizes/" + size, new ByteArrayInputStream(bytes));

        assertThat(other.head(put.path())).contains(put);
        assertThat(other.read(put, 0, size).readAllBytes()).isEqualTo(bytes);
        assertThat(other.read(put, size / 3, size - size / 3).readAllBytes())
            .isEqualTo(Arrays.copyOfRange(bytes, size / 3, size));
        assertThat(other.verify(put, _ -> {})).noneMatch(Flaw::damaged);
      }
    }
    assertThat(files.head("sizes/0").orElseThrow().etag())
        .isEqualTo("d41d8cd98f00b204e9800998ecf8427e");
    assertThat(admin.call(new AdminRequest.ListVolumes(null, 10, false)).volumes()).isEmpty();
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
  void anUploadInPartsGoesOnInAnotherProcessAndACopyMovesNoBytes() throws IOException {
    long id;
    try (var first = ClusterFiles.open(admin)) {
      id = first.beginUpload("parts", Map.of("a", "1")).id();
      first.putPart(id, 2, text("world"), () -> "sum");
    }
    var replaced = files.putPart(id, 1, text("bye "), () -> "");
    files.putPart(id, 1, text("hello "), () -> "");
    var parts = files.parts(id);
    assertThat(parts).extracting(Upload.Part::checksum).containsExactly("", "sum");
    assertThat(files.uploads("par", "", 0, 10)).extracting(Upload::id).containsExactly(id);
    var old = List.of(replaced, parts.getLast());
    assertThatThrownBy(() -> files.completeUpload(id, old, Map.of(), Precondition.NONE))
        .hasMessageContaining("replaced");

    var whole = files.completeUpload(id, parts, Map.of("b", "2"), new Precondition.Absent());
    long liveBytes = files.totals().liveBytes();
    var copy = files.copy(whole.id(), "copy", null, Precondition.NONE);
    files.purge(whole.id());

    assertThat(files.read(copy, 0, 11)).hasContent("hello world");
    assertThat(copy.metadata()).isEqualTo(Map.of("a", "1", "b", "2"));
    assertThat(copy.etag()).endsWith("-2");
    assertThat(files.totals().liveBytes()).isEqualTo(liveBytes);
    assertThat(files.upload(id)).isEmpty();
  }

  @Test
  void aSegmentThatIsMostlyGarbageIsCompactedAndDeleted() throws IOException {
    var redundancy = new Redundancy(2, null);
    files.setRule(new FolderRule("gc/", Duration.ZERO, Duration.ZERO, redundancy));
    var kept = random(MIB + 1);
    files.put("gc/kept", new ByteArrayInputStream(kept));
    files.put("gc/junk", new ByteArrayInputStream(random(2 * MIB)));
    var file = files.head("gc/kept").orElseThrow();
    var before = segmentOf(file);

    assertThat(files.delete("gc/junk", Precondition.NONE)).isEmpty();
    files.collect((_, _) -> {});

    assertThat(segmentOf(file)).isNotEqualTo(before);
    var volume = List.of(Segment.volume(before));
    assertThat(admin.call(new AdminRequest.GetVolumes(volume)).volumes()).isEmpty();
    assertThat(files.read(file, 0, kept.length).readAllBytes()).isEqualTo(kept);
  }

  @Test
  void aPropertyChangesOnlyFromTheValueThatWasExpected() throws IOException {
    files.setProperty("keys/a", null, "1");
    files.setProperty("keys/ab", null, "2");

    assertThatThrownBy(() -> files.setProperty("keys/a", null, "3"))
        .hasMessageContaining("changed");
    files.setProperty("keys/a", "1", null);

    assertThat(files.property("keys/a")).isEmpty();
    assertThat(files.properties("keys/")).isEqualTo(Map.of("keys/ab", "2"));
  }

  private static long segmentOf(FileVersion file) throws IOException {
    var locate = new FileRequest.Locate(file.id(), 0);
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
