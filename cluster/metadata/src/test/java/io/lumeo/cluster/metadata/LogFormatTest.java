package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static io.lumeo.cluster.protocol.ProtocolVersion.CURRENT;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.protocol.ProtocolVersion;
import io.lumeo.testing.RecordSamples;
import io.lumeo.testing.RepositoryPaths;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/// Checks the masters' log and snapshot formats against the recording of each version. A recording
/// has the lines `entry KIND BYTES`, `state BYTES`, and `holds WHAT`, which describes that state.
class LogFormatTest {
  private static final HexFormat HEX = HexFormat.of();

  /// The holders in the recording of 1.3 combine fields at random, as no node did. See
  /// [#decodesHoldersOfRelease030].
  private static final String HOLDER = HEX.formatHex(":ATTACHMENT:".getBytes(US_ASCII));

  @BeforeAll
  static void recordIfAsked() throws IOException {
    if (Boolean.getBoolean("rewrite")) {
      Files.write(recording(CURRENT), record());
    }
  }

  @Test
  void entriesMatchRecordingOfCurrentVersion() throws IOException {
    assertEquals(
        recorded(CURRENT, "entry"),
        RecordSamples.of(ClusterMetadataCommand.class).stream().map(LogFormatTest::entry).toList(),
        "the log has changed: raise ProtocolVersion.CURRENT unless it was never released, and record it with -Drewrite=true");
  }

  /// They must also encode identically, for masters that still run that version.
  @Test
  void decodesEntriesOfEveryVersion() throws IOException {
    for (var version : versions()) {
      for (var entry : recorded(version, "entry")) {
        if (version.equals(new ProtocolVersion(1, 3)) && entry.contains(HOLDER)) {
          continue;
        }
        var command = ClusterMetadataCommandCodec.decode(HEX.parseHex(entry.split(" ", -1)[1]));
        assertEquals(entry, entry(command), "an entry of " + version);
      }
    }
  }

  @Test
  void decodesHoldersOfRelease030() throws IOException {
    var entry =
        Files.readString(recording(CURRENT).resolveSibling("set-holders-0.3.0.hex")).strip();

    assertEquals(
        "ChangeVolumes " + entry, entry(ClusterMetadataCommandCodec.decode(HEX.parseHex(entry))));
  }

  @Test
  void everyCommandDeclaresItsRequiredVersion() throws IOException {
    for (var command : RecordSamples.of(ClusterMetadataCommand.class)) {
      var kind = command.getClass().getSimpleName() + " ";
      assertTrue(
          recorded(ClusterMetadataCommandCodec.requiredVersion(command), "entry").stream()
              .anyMatch(entry -> entry.startsWith(kind)),
          "ClusterMetadataCommandCodec.requiredVersion is wrong about " + kind);
    }
  }

  @Test
  void theSnapshotOfEveryVersionIsLoaded() throws IOException {
    for (var version : versions()) {
      var state = new ClusterState(TINY);
      state.load(new ByteArrayInputStream(HEX.parseHex(recorded(version, "state").getFirst())));
      assertEquals(List.of(), state.invariantViolations());
      assertEquals(recorded(version, "holds"), contents(state), "the snapshot of " + version);
    }
  }

  private static List<String> record() throws IOException {
    var lines = new ArrayList<String>();
    RecordSamples.of(ClusterMetadataCommand.class)
        .forEach(command -> lines.add("entry " + entry(command)));
    var state = new ClusterState(TINY);
    var commands = new RandomCommandGenerator(new Random(1), state);
    IntStream.range(0, 300).forEach(_ -> state.apply(commands.next()));
    lines.add("state " + HEX.formatHex(ModelCluster.image(state)));
    contents(state).forEach(line -> lines.add("holds " + line));
    return lines;
  }

  private static String entry(ClusterMetadataCommand command) {
    return command.getClass().getSimpleName()
        + " "
        + HEX.formatHex(ClusterMetadataCommandCodec.encode(command));
  }

  private static List<String> contents(ClusterState state) {
    var lines = new ArrayList<String>();
    state.nodes().forEach(node -> lines.add("datanode at " + node.address()));
    for (var volume : state.volumes(null, Integer.MAX_VALUE)) {
      var slots =
          state.slots(volume.uuid(), 0, Integer.MAX_VALUE).stream()
              .map(slot -> slot.pid() + "/" + slot.generation())
              .toList();
      lines.add("%s of %d bytes in %s".formatted(volume.name(), volume.sizeBytes(), slots));
    }
    return lines;
  }

  /// Returns all minor versions of this major version: after a restart, a master must read data
  /// from any of them.
  private static List<ProtocolVersion> versions() {
    return IntStream.rangeClosed(ProtocolVersion.FIRST.minor(), CURRENT.minor())
        .mapToObj(minor -> new ProtocolVersion(CURRENT.major(), minor))
        .toList();
  }

  private static List<String> recorded(ProtocolVersion version, String kind) throws IOException {
    var lines =
        Files.readAllLines(recording(version)).stream()
            .filter(line -> line.startsWith(kind + " "))
            .map(line -> line.substring(kind.length() + 1))
            .toList();
    assertFalse(lines.isEmpty(), "%s has no %s".formatted(version, kind));
    return lines;
  }

  private static Path recording(ProtocolVersion version) {
    return RepositoryPaths.path(Path.of("cluster/metadata/src/test/resources"))
        .resolve("log-%s.txt".formatted(version));
  }
}
