package io.lumeo.cluster.driver;

import static io.lumeo.cluster.driver.ClusterInventory.POOL;

import io.lumeo.cluster.driver.ClusterTroubles.Problem;
import io.lumeo.cluster.protocol.Attention;
import io.lumeo.cluster.protocol.ClusterStatus;
import io.lumeo.storage.Trouble;
import io.lumeo.storage.Words;
import java.util.List;
import java.util.Optional;

/// Turns what the masters call to attention into troubles of the one table, unless the figures of
/// the status have shown the same. A new kind of line breaks the build here, and a line that only a
/// later version knows is a warning.
///
/// @param found what the figures have shown; it is changed
record AttentionTroubles(ClusterStatus status, List<Problem> found) {
  void addAll() {
    for (var text : status.attention()) {
      Attention.read(text)
          .map(line -> problem(line, text))
          .orElseGet(() -> alert(Trouble.CLUSTER_ATTENTION, POOL, text))
          .ifPresent(found::add);
    }
  }

  private Optional<Problem> problem(Attention.Line line, String text) {
    var object = line.values().isEmpty() ? POOL : line.values().getFirst();
    return switch (line.kind()) {
      // The figures always show these.
      case NO_MAJORITY,
          ROLLED_BACK,
          HISTORY_UNCONFIRMED,
          FILE_SYSTEM_FULL,
          MASTER_SILENT,
          DATANODE_DOWN,
          GATEWAY_DOWN,
          DISK_FAILED,
          UNREADABLE ->
          Optional.empty();
      case UNHEARD ->
          has(Trouble.NODE_DOWN, object)
              ? Optional.empty()
              : alert(Trouble.NODE_DOWN, object, text);
      case MAINTENANCE_OVERDUE ->
          has(Trouble.NODE_DOWN, object)
              ? Optional.empty()
              : withRemedy(
                  Trouble.FLAG_LEFT_SET,
                  object,
                  text,
                  "End the maintenance: lumeo cluster maintenance %s --stop"
                      .formatted(Words.quoted(object)));
      case DUPLICATE_IDENTITY -> alert(Trouble.CLUSTER_ATTENTION, object, text);
      case KEPT_OUT -> insteadOfDown(Trouble.RESTORE_UNFINISHED, object, text);
      case PROTOCOL_CONFLICT -> insteadOfDown(Trouble.NODE_DOWN, object, text);
      case EXTENTS_FOUND ->
          withRemedy(
              Trouble.RESTORE_UNFINISHED, POOL, text, "List the extents: lumeo cluster restore");
      case SEGMENTS_HELD ->
          withRemedy(
              Trouble.RESTORE_UNFINISHED,
              POOL,
              text,
              "Get the files back: lumeo cluster recover-files");
      case LEFT_OPEN -> alert(Trouble.DATA_UNAVAILABLE, POOL, text);
      case CROWDED -> alert(Trouble.REPLICAS_CROWDED, POOL, text);
      case NOT_CODED -> alert(Trouble.CODING_STALLED, POOL, text);
      case NOT_HEALED -> notHealed(text);
      case DISK_FULL ->
          withRemedy(
              Trouble.DISK_NEARLY_FULL,
              POOL,
              text,
              "Delete snapshots, rebalance, or add a disk or a datanode.");
      case ZONES_TOO_FEW ->
          withRemedy(
              Trouble.ZONES_TOO_FEW,
              POOL,
              text,
              "Add machines in other zones, or choose a rule with more parity.");
      case DECOMMISSIONED -> note(object, text);
      case BACKUP_RUNNING -> note(POOL, text);
    };
  }

  /// A node that is refused counts as down, but starting it would not help.
  private Optional<Problem> insteadOfDown(Trouble trouble, String node, String text) {
    found.removeIf(it -> it.trouble() == Trouble.NODE_DOWN && it.object().equals(node));
    return alert(trouble, node, text);
  }

  private Optional<Problem> notHealed(String text) {
    if (has(Trouble.REPLICAS_MISSING, POOL)
        || has(Trouble.REPLICA_DAMAGED, POOL)
        || has(Trouble.DATA_UNAVAILABLE, POOL)) {
      return Optional.empty();
    }
    return status.healing().degraded() > 0
        ? alert(Trouble.REPLICAS_MISSING, POOL, text)
        : note(POOL, text);
  }

  private boolean has(Trouble trouble, String object) {
    return found.stream().anyMatch(it -> it.trouble() == trouble && it.object().equals(object));
  }

  /// Cuts the line's own remedy off. The lines of one alert are joined, and it is to be said once;
  /// and a master does not know the options by which a command finds its cluster.
  private static Optional<Problem> withRemedy(
      Trouble trouble, String object, String text, String remedy) {
    return Optional.of(
        new Problem(trouble, object, text.substring(0, text.lastIndexOf(';')), remedy));
  }

  private static Optional<Problem> note(String object, String text) {
    return Optional.of(new Problem(Trouble.CLUSTER_ATTENTION, object, text, null, true));
  }

  private static Optional<Problem> alert(Trouble trouble, String object, String text) {
    return Optional.of(new Problem(trouble, object, text, null, false));
  }
}
