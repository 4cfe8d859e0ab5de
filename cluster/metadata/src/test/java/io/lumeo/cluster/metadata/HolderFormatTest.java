package io.lumeo.cluster.metadata;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.holder.SerializedHolder;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.common.json.JsonTypes;
import io.lumeo.testing.RecordSamples;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Holders as release 0.3.0 wrote them. Each recorded line has a description, the text and the
/// JSON. The masters compare holders, so a mixed cluster needs them to come back exactly.
class HolderFormatTest {
  @Test
  void recordedHoldersOfEveryKindAreWrittenAsTheyWereRead() throws IOException {
    for (var line : recording()) {
      var holder = SerializedHolder.decode(line.get(1)).resolve();

      assertThat(List.of(holder.describe(), holder.serialized().encode(), Json.writeString(holder)))
          .isEqualTo(line);
      assertThat(read("{\"version\":1,\"entries\":[%s]}".formatted(line.get(2))).entries())
          .containsExactly(holder);
    }
    assertThat(recording())
        .<Class<?>>map(line -> SerializedHolder.decode(line.get(1)).resolve().getClass())
        .hasSameElementsAs(JsonTypes.subtypes(VolumeHolder.class));
  }

  @Test
  void everyHolderSurvivesBothFormats() throws IOException {
    RecordSamples.assertRoundTrip(VolumeHolder.class);
    assertThat(RecordSamples.of(VolumeHolder.class))
        .allMatch(it -> SerializedHolder.decode(it.serialized().encode()).resolve().equals(it));
  }

  @Test
  void guestThatCannotBeRecognizedIsInvalid() throws IOException {
    var guest = recording().getLast().getLast().replace("\"kind\":\"node\"", "\"kind\":\"guest\"");

    assertThatThrownBy(() -> read("{\"version\":1,\"entries\":[%s]}".formatted(guest)))
        .isInstanceOf(InvalidJsonException.class);
  }

  private static VolumeHolders read(String json) throws IOException {
    return JsonRecordMapper.fromStoredTree(Json.read(json.getBytes(UTF_8)), VolumeHolders.class);
  }

  private static List<List<String>> recording() throws IOException {
    var file =
        RepositoryPaths.path(Path.of("cluster/metadata/src/test/resources/holders-0.3.0.tsv"));
    return Files.readAllLines(file).stream().map(line -> List.of(line.split("\t", -1))).toList();
  }
}
