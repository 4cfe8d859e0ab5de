package io.lumeo.cluster.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.metadata.codec.RaftSnapshotFrameCodec;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.common.binary.BinaryEncoder;
import io.lumeo.testing.RepositoryPaths;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// In a rolling upgrade, masters with files on the heap and in the store apply the same log. The
/// recording was made by the former: it has the snapshot after six rounds of [FileHistory], and the
/// checksum of each round. Never regenerate it.
class FileMigrationTest {
  private final FileHistory history = new FileHistory();
  private final List<String> recording =
      Files.readAllLines(
          RepositoryPaths.path(Path.of("cluster/metadata/src/test/resources/files-1.1.txt")));
  private final byte[] oldSnapshot = Base64.getDecoder().decode(recording.getFirst());

  FileMigrationTest() throws IOException {}

  @Test
  void everyCommandHasItsOldResultBeforeAndAfterAMigration() throws IOException {
    for (int round = 1; round < recording.size(); round++) {
      assertEquals(recording.get(round), history.advance(), "round " + round);
      if (round == 6) {
        var before = contents(history.state);
        history.state.load(new ByteArrayInputStream(oldSnapshot));
        assertEquals(before, contents(history.state));
      }
      assertEquals(List.of(), history.state.invariantViolations());
    }
  }

  @Test
  void interruptedMigrationIsRepeated() throws IOException {
    var state = history.state;
    state.load(new ByteArrayInputStream(oldSnapshot));
    var expected = contents(state);
    assertThrows(
        IOException.class,
        () -> state.load(new ByteArrayInputStream(oldSnapshot, 0, oldSnapshot.length - 1)));
    state.load(new ByteArrayInputStream(oldSnapshot));
    while (state.files().hasPendingScans()) {
      state.apply(new ClusterMetadataCommand.AdvanceFileScans(Instant.EPOCH));
    }
    assertEquals(expected, contents(state));
    assertEquals(List.of(), state.invariantViolations());
  }

  @Test
  void backupsOfBothFormatsStreamTheirRowsAndReplaceAnEarlierAttempt() throws IOException {
    var restored = new ClusterState(ExtentGeometry.STANDARD);
    history.advance();
    long attempt = 0;
    for (var image : List.of(ModelCluster.image(history.state), oldSnapshot)) {
      attempt++;
      try (var reader =
          new StateImageReader(ExtentGeometry.STANDARD, new ByteArrayInputStream(image))) {
        for (var rows = reader.nextRows(); rows.length > 0; rows = reader.nextRows()) {
          restored.apply(
              new ClusterMetadataCommand.LoadFileRows(attempt, MemorySegment.ofArray(rows)));
        }
      }
      history.state.load(new ByteArrayInputStream(image));
      assertEquals(contents(history.state), contents(restored));
      assertEquals(
          history.state.files().totals(),
          StateImageReader.verify(ExtentGeometry.STANDARD, new ByteArrayInputStream(image))
              .files()
              .totals());
    }
    assertInstanceOf(
        ClusterMetadataCommandResult.Rejected.class,
        history.state.apply(
            new ClusterMetadataCommand.LoadFileRows(9, MemorySegment.ofArray(new byte[0]))));
  }

  @ParameterizedTest
  @CsvSource({"3, only unreleased builds", "7, upgrade Lumeo"})
  void onlyANewerFormatAsksForAnUpgrade(int format, String advice) throws IOException {
    var image = new ByteArrayOutputStream();
    new RaftSnapshotFrameCodec()
        .write(image, new BinaryEncoder().text("lumeofs-state").number(format).drain());
    var in = new ByteArrayInputStream(image.toByteArray());

    var failure = assertThrows(IOException.class, () -> history.state.load(in));

    assertTrue(failure.toString().contains(advice), failure::toString);
  }

  @Test
  void filesAreUnlimitedOnceTheLimitIsLifted() {
    putFiles(200);
    assertTrue(history.state.files().versionCount() < 100);
    history.state.apply(new ClusterMetadataCommand.LiftFileLimit());
    putFiles(200);
    assertEquals(200, history.state.files().versionCount());
  }

  private void putFiles(int count) {
    var empty = new ClusterFileChange.UploadContent(0, 0, null, "");
    var puts =
        IntStream.range(0, count)
            .<ClusterMetadataCommand>mapToObj(i ->
                new ClusterMetadataCommand.ChangeFiles(
                    0,
                    new ClusterFileChange.Put(
                        "f" + i, empty, new TreeMap<>(), FilePrecondition.NONE),
                    Instant.EPOCH));
    var _ =
        history
            .state
            .prepare(new ClusterMetadataCommand.Batch(puts.toList()), LoopCaller.DIRECT)
            .get();
  }

  private static List<?> contents(ClusterState state) {
    var files = state.namespace();
    return files.usage(0, 1000).stream()
        .map(it -> List.of(files.version(it.id()), files.locate(it.id(), 0)))
        .toList();
  }
}
