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

class ClusterMetadataCommandCodecTest {
  @Test
  void everyCommandRoundTripsAndTruncationIsRejected() {
    for (var command : RecordSamples.of(ClusterMetadataCommand.class)) {
      var entry = ClusterMetadataCommandCodec.encode(command);
      assertEquals(command, ClusterMetadataCommandCodec.decode(entry));
      for (int length : new int[] {entry.length - 1, entry.length + 1}) {
        assertThrows(
            IllegalArgumentException.class,
            () -> ClusterMetadataCommandCodec.decode(Arrays.copyOf(entry, length)));
      }
    }
  }

  @Test
  void theLongestListsFitAnEntry() {
    long large = Long.MAX_VALUE;
    int most = ClusterMetadataCommandCodec.MAX_LIST_SIZE;
    var nodes = Stream.of("a", "b", "c").map(id -> id.repeat(255)).toList();
    var status = new ModelDatanode("d", "h", "z", TINY, large).report(0).status();
    var usage = new ClusterMetadataCommand.ReplicaUsage(large, 1024, true, large, 1024, 1024);
    var numbers = Collections.nCopies(most, large);
    for (var command :
        List.<ClusterMetadataCommand>of(
            new ClusterMetadataCommand.ReportDatanode(
                status, large, Collections.nCopies(most, usage)),
            new ClusterMetadataCommand.CloseExtents("v", large, numbers, numbers),
            new ClusterMetadataCommand.CommitRecovery(
                large,
                Collections.nCopies(
                    most, new ClusterMetadataCommand.RecoveredExtent(large, nodes))))) {
      assertTrue(
          ClusterMetadataCommandCodec.encode(command).length < ReplicatedLog.MAX_COMMAND_BYTES);
    }
  }
}
