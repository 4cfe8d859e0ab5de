package io.lumeo.cluster.network;

import static io.lumeo.cluster.protocol.ProtocolVersion.CURRENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/// Holds the messages to what was recorded of each version.
class WireFormatTest {

  @BeforeAll
  static void recordIfAsked() throws IOException {
    if (Boolean.getBoolean("rewrite")) {
      Files.write(recording(CURRENT), WireFormat.facts());
    }
  }

  @Test
  void theMessagesAreThoseThatWereRecordedForThisVersion() throws IOException {
    var differences = WireFormat.facts();
    for (var fact : Files.readAllLines(recording(CURRENT))) {
      if (!differences.remove(fact)) {
        differences.add("gone: " + fact);
      }
    }
    assertThat(differences)
        .as(
            "the messages have changed: raise ProtocolVersion.CURRENT unless %s was never released, and record them with -Drewrite=true",
            CURRENT)
        .isEmpty();
  }

  @Test
  void theMessagesAreCompatibleWithThePreviousVersion() throws IOException {
    var recorded = Files.readAllLines(recording(ProtocolVersion.PREVIOUS));

    assertThat(recorded).hasSizeGreaterThan(300);
    assertThat(ProtocolVersion.PREVIOUS.minor()).isEqualTo(CURRENT.minor() - 1);
    assertThat(incompatibilities(recorded, WireFormat.facts())).isEmpty();
  }

  @Test
  void aNextVersionMayNeitherRemoveAFieldNorAddARequiredOne() {
    var before = List.of("record A", "field A removed int required");
    var next =
        List.of(
            "record A",
            "field A added int required",
            "field A note String nullable",
            "record B",
            "field B id int required");

    assertThat(incompatibilities(before, next))
        .containsExactly("field A removed int required", "field A added int required");
  }

  private static List<String> incompatibilities(List<String> before, Collection<String> after) {
    var removed = before.stream().filter(fact -> !after.contains(fact));
    var newlyRequired =
        after.stream()
            .filter(fact -> fact.endsWith(" required") && !before.contains(fact))
            .filter(fact -> before.contains("record " + fact.split(" ", -1)[1]));
    return Stream.concat(removed, newlyRequired).toList();
  }

  private static Path recording(ProtocolVersion version) {
    return RepositoryPaths.path(
            Path.of("cluster/network/src/main/resources/io/lumeo/cluster/network"))
        .resolve("wire-%s.txt".formatted(version));
  }
}
