package io.lumeo.cluster.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.files.ClusterFileChange;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BatchEncodingTest {
  @Test
  void reusedEncodingsOfFileChangesGiveTheSameBytes() {
    assertSameBytes(List.of(change(1)));
    assertSameBytes(IntStream.range(0, 200).mapToObj(BatchEncodingTest::change).toList());
  }

  @Test
  void commandsThatShareTextsGiveTheSameBytes() {
    assertSameBytes(
        List.of(
            change(1),
            new ClusterMetadataCommand.SetLiveness("a", true),
            new ClusterMetadataCommand.RemoveNode("a")));
  }

  private static ClusterMetadataCommand change(int id) {
    var change = new ClusterFileChange.SetProperty("key", null, "value");
    return new ClusterMetadataCommand.ChangeFiles(id, change, Instant.ofEpochSecond(id));
  }

  private static void assertSameBytes(List<ClusterMetadataCommand> commands) {
    var batch = new ClusterMetadataCommand.Batch(commands);
    var encoded = commands.stream().map(ClusterMetadataCommandCodec::encode).toList();
    assertThat(ClusterMetadataCommandCodec.encodeBatch(batch, encoded))
        .isEqualTo(ClusterMetadataCommandCodec.encode(batch));
  }
}
