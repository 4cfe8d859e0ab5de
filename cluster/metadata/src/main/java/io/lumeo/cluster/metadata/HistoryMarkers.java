package io.lumeo.cluster.metadata;

import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.protocol.files.FileChange;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;

/// Access to the properties that record each datanode's history marker and any detected rollback.
public record HistoryMarkers(ClusterState state) {
  /// The key of the property that names the datanode that revealed a rollback.
  public static final String WITNESS = "master-history/witness";

  private static final String MARKER = "master-history/marker/";
  private static final String RESTORED = "master-history/restored";

  /// The highest marker that a datanode can have if this state is current.
  public long expected(String node) {
    return Math.max(number(MARKER + node), number(RESTORED));
  }

  /// Returns the datanode that revealed a rollback, if any. Only a restore clears it.
  public Optional<String> witness() {
    return state.files().property(WITNESS);
  }

  /// Returns the command that advances a datanode's marker to the last command index.
  public Command advance(String node, Instant at) {
    return set(MARKER + node, format(state.lastDecision()), at);
  }

  /// The command that records a rollback.
  public Command recordRollback(String witness, Instant at) {
    return set(WITNESS, witness, at);
  }

  /// A restore accounts for everything that the datanodes have seen so far.
  static void reset(Tables tables) {
    tables.files.setProperty(WITNESS, null);
    tables.files.setProperty(RESTORED, format(tables.decision));
  }

  private Command set(String key, String value, Instant at) {
    var change = new FileChange.SetProperty(key, state.files().property(key).orElse(null), value);
    return new Command.ChangeFiles(0, change, at);
  }

  private long number(String key) {
    return state.files().property(key).map(HexFormat::fromHexDigitsToLong).orElse(0L);
  }

  /// Fixed width: a property may not grow while the memory for files is full.
  private static String format(long marker) {
    return HexFormat.of().toHexDigits(marker);
  }
}
