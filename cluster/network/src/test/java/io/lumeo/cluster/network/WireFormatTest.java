package io.lumeo.cluster.network;

import static io.lumeo.cluster.protocol.ProtocolVersion.CURRENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.testing.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Holds the messages to what was recorded of this version and the one before.
class WireFormatTest {
  private static final ProtocolVersion PREVIOUS =
      new ProtocolVersion(CURRENT.major(), CURRENT.minor() - 1);

  @Test
  void theMessagesAreThoseThatWereRecordedForThisVersion() throws IOException {
    if (Boolean.getBoolean("rewrite")) {
      Files.write(recording(CURRENT), WireFormat.facts());
    }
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
  void nothingOfTheVersionBeforeIsChangedOrGone() throws IOException {
    var gone = new TreeSet<>(Files.readAllLines(recording(PREVIOUS)));
    assertThat(gone).hasSizeGreaterThan(300);
    gone.removeAll(WireFormat.facts());
    assertThat(gone).as("what nodes of %s rely on", PREVIOUS).isEmpty();
  }

  @Test
  void noFieldIsRequiredThatTheVersionBeforeDoesNotSend() throws IOException {
    var before = new TreeSet<>(Files.readAllLines(recording(PREVIOUS)));
    var added = WireFormat.facts();
    added.removeAll(before);
    assertThat(added)
        .filteredOn(fact ->
            fact.endsWith(" required") && before.contains("record " + fact.split(" ", -1)[1]))
        .as("make these @Nullable")
        .isEmpty();
  }

  private static Path recording(ProtocolVersion version) {
    return Repository.path(Path.of("cluster/network/src/main/resources/io/lumeo/cluster/network"))
        .resolve("wire-%s.txt".formatted(version));
  }
}
