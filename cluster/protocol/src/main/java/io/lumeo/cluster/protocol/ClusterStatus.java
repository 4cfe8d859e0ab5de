package io.lumeo.cluster.protocol;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// The state of a cluster for people. Sizes are bytes, over all replicas.
///
/// @param stale whether it comes from a master that could not confirm that it leads
/// @param attention what needs an operator, the most urgent first, each with what to do; the lines
///   are those of [Attention]
/// @param versions what the nodes ran when they last answered the leader; empty if it is stale
/// @param vitals of the datanodes whose heartbeats reach the leader
public record ClusterStatus(
    String uuid,
    boolean stale,
    Geometry geometry,
    Timings timings,
    ReplicatedLog.Status masters,
    List<Datanode> datanodes,
    List<Gateway> gateways,
    Space space,
    Healing healing,
    List<String> attention,
    List<Version> versions,
    List<Vitals> vitals) {
  private static final Pattern VOLUME_NAMES =
      Pattern.compile(
          "(?<=cannot be read, in ).*(?=: no current replica)"
              + "|(?<=no gateway can serve ).*(?=; start a datanode)");

  /// Whether all data is fully replicated and no operator has to act. Every interface that shows
  /// the health of a cluster decides by this.
  public boolean isHealthy() {
    return !stale
        && healing.degraded() + healing.unavailable() + healing.damaged() == 0
        && actionRequired().isEmpty();
  }

  /// The lines of [#attention] that make the cluster unhealthy: all but the [#notes].
  public List<String> actionRequired() {
    return attention.stream().filter(line -> !isNote(line)).toList();
  }

  /// The lines of [#attention] that only report on work that an operator has started.
  public List<String> notes() {
    return attention.stream().filter(this::isNote).toList();
  }

  private boolean isNote(String line) {
    return Attention.read(line)
        .map(Attention.Line::kind)
        .filter(kind ->
            kind == Attention.BACKUP_RUNNING
                || kind == Attention.DECOMMISSIONED
                || (kind == Attention.NOT_HEALED
                    && healing.degraded() + healing.unavailable() + healing.damaged() == 0))
        .isPresent();
  }

  /// The [#attention] for those who have not said who they are: it names no volume.
  public List<String> publicAttention() {
    return attention.stream()
        .map(line -> VOLUME_NAMES.matcher(line).replaceAll("some volumes or files"))
        .toList();
  }

  /// The line of [#attention] about a datanode that is silent, and not yet declared down.
  public static String unheard(String datanode, String leader) {
    return Attention.UNHEARD.line(datanode, leader);
  }

  /// The names of the datanodes that are [#unheard]. Having no [#vitals] does not tell: an older
  /// datanode sends none, and a new leader has none yet.
  public List<String> unheardDatanodes() {
    return datanodes.stream()
        .map(datanode -> datanode.status().node())
        .filter(node -> attention.contains(unheard(node, masters.self())))
        .toList();
  }

  /// The line of [#attention] of that kind, or the first of several.
  public Optional<String> line(Attention kind) {
    return attention.stream()
        .filter(text -> Attention.read(text).filter(line -> line.kind() == kind).isPresent())
        .findFirst();
  }

  /// Why the leader serves nothing; empty if it serves.
  public Optional<String> haltReason() {
    return line(Attention.ROLLED_BACK).or(() -> line(Attention.HISTORY_UNCONFIRMED));
  }

  /// Those of one datanode.
  public Optional<Vitals> vitals(String node) {
    return vitals.stream().filter(each -> each.node().equals(node)).findFirst();
  }

  /// Whether a datanode is known to have `wal_sync_mode: async`.
  public boolean hasAsyncWal(String node) {
    return vitals(node).filter(Vitals::asyncWal).isPresent();
  }

  public record Version(String node, Software software) {}

  /// A datanode.
  ///
  /// @param safeToStop whether every extent has a current replica on another datanode that is up
  /// @param remainingExtents of a decommission, those still to be moved
  public record Datanode(
      DatanodeStatus status,
      boolean up,
      NodeMode mode,
      Space space,
      int extents,
      boolean safeToStop,
      int remainingExtents) {}

  /// A gateway.
  ///
  /// @param uri what clients connect to, with `{name}` in place of a volume's name
  public record Gateway(
      String node, String address, String host, String uri, boolean up, int volumes) {}

  /// The space of a datanode or of all.
  ///
  /// @param validBytes the capacity of the disks that work
  /// @param allocatedBytes thick extents, reported thin use, and thin extents not yet reported
  /// @param promisedBytes admitted for extents that the next scan turns thick
  /// @param usedBytes what the disks really hold
  /// @param reserveBytes what placement keeps free for repair and copy-on-write
  public record Space(
      long validBytes,
      long failedBytes,
      long allocatedBytes,
      long promisedBytes,
      long thinUsedBytes,
      long usedBytes,
      long reserveBytes) {}

  /// What is being healed.
  ///
  /// @param degraded extents with fewer current replicas up than wanted
  /// @param unavailable extents with none
  /// @param mendedReplicas damaged replicas that this leader has mended
  /// @param waiting why repair, decommission or rebalance wait, if they do
  /// @param unreadableVolumes the names of the first that have an unavailable extent, for people
  /// @param overdueDatanodes those whose maintenance has lasted too long
  public record Healing(
      int extents,
      int degraded,
      int unavailable,
      int damaged,
      long mendedReplicas,
      boolean rebalancing,
      long bytesPerSecond,
      List<Copy> copies,
      List<Wait> waiting,
      List<String> unreadableVolumes,
      List<String> overdueDatanodes) {}

  public record Copy(
      long pid, String target, String purpose, long copiedBytes, long remainingBytes) {}

  public record Wait(int extents, String reason) {}
}
