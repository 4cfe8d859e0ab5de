package io.lumeo.cluster.metadata;

import static io.lumeo.cluster.metadata.ModelCluster.TINY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lumeo.cluster.protocol.ReplicatedLog;
import io.lumeo.testing.RecordSamples;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CommandCodecTest {
  @Test
  void everyCommandIsReadAsItWasWrittenAndNoPartOfOneIs() {
    for (var command : RecordSamples.of(Command.class)) {
      var entry = CommandCodec.encode(command);
      assertEquals(command, CommandCodec.decode(entry));
      for (int length : new int[] {entry.length - 1, entry.length + 1}) {
        assertThrows(
            IllegalArgumentException.class,
            () -> CommandCodec.decode(Arrays.copyOf(entry, length)));
      }
    }
  }

  @Test
  void theLongestListsFitAnEntry() {
    long large = Long.MAX_VALUE;
    int most = CommandCodec.MAX_LIST;
    var nodes = Stream.of("a", "b", "c").map(id -> id.repeat(255)).toList();
    var status = new ModelDatanode("d", "h", "z", TINY, large).report(0).status();
    var usage = new Command.Usage(large, 1024, true, large, 1024, 1024);
    var numbers = Collections.nCopies(most, large);
    for (var command :
        List.<Command>of(
            new Command.Report(status, large, Collections.nCopies(most, usage)),
            new Command.CloseExtents("v", large, numbers, numbers),
            new Command.CommitRecovery(
                large, Collections.nCopies(most, new Command.Recovered(large, nodes))))) {
      assertTrue(CommandCodec.encode(command).length < ReplicatedLog.MAX_COMMAND_BYTES);
    }
  }
}
