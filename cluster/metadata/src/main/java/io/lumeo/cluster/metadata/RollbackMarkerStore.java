package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.files.ClusterFileChange;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;

/// Access to the properties that record each datanode's history marker and any detected rollback.
public record RollbackMarkerStore(ClusterState state) {
  /// The key of the property that names the datanode that revealed a rollback.
  public static final String WITNESS_KEY = "master-history/witness";

  private static final String MARKER_PREFIX = "master-history/marker/";
  private static final String RESTORED_KEY = "master-history/restored";

  /// The highest marker that a datanode can have if this state is current.
  public long expected(String node) {
    return Math.max(number(MARKER_PREFIX + node), number(RESTORED_KEY));
  }

  /// Returns the datanode that revealed a rollback, if any. Only a restore clears it.
  public Optional<String> witness() {
    return state.files().property(WITNESS_KEY);
  }

  /// Returns the command that advances a datanode's marker to the last command index.
  public ClusterMetadataCommand advance(String node, Instant at) {
    return set(MARKER_PREFIX + node, format(state.lastCommandIndex()), at);
  }

  /// The command that records a rollback.
  public ClusterMetadataCommand recordRollback(String witness, Instant at) {
    return set(WITNESS_KEY, witness, at);
  }

  /// A restore accounts for everything that the datanodes have seen so far.
  static void reset(ClusterMetadataTables tables) {
    tables.files.setProperty(WITNESS_KEY, null);
    tables.files.setProperty(RESTORED_KEY, format(tables.commandIndex));
  }

  private ClusterMetadataCommand set(String key, String value, Instant at) {
    var change =
        new ClusterFileChange.SetProperty(key, state.files().property(key).orElse(null), value);
    return new ClusterMetadataCommand.ChangeFiles(0, change, at);
  }

  private long number(String key) {
    return state.files().property(key).map(HexFormat::fromHexDigitsToLong).orElse(0L);
  }

  /// Fixed width: a property may not grow while the memory for files is full.
  private static String format(long marker) {
    return HexFormat.of().toHexDigits(marker);
  }
}
