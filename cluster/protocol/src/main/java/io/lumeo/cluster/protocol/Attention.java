package io.lumeo.cluster.protocol;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The kinds of lines in [ClusterStatus#attention]. A line travels as text, so its wording is part
/// of the protocol: it is written and recognized by the one format here, and must not change.
public enum Attention {
  NO_MAJORITY(
      "no majority of the masters can vote, so nothing can be decided; start any that are stopped, and check the network; a master that has lost its directory cannot vote even while it runs; if most have lost theirs, recover from a remaining one: lumeo cluster export-master --help"),
  ROLLED_BACK(
      "the masters were rolled back to an earlier state: datanode %s has seen later decisions than they know, so the cluster serves nothing and deletes nothing; restore the masters, which recovers the newer data from the datanodes: lumeo cluster export-master --help"),
  HISTORY_UNCONFIRMED(
      "the masters have restarted, and serve nothing until most datanodes confirm that their state is current; start %s; to go on without a datanode that is lost, run: lumeo cluster decommission NODE"),
  DUPLICATE_IDENTITY(
      "duplicate identity: datanode %s runs at %s, and a second process with its identity at %s is refused; stop the clone, and let it join with its own node_id, an empty data directory and empty disks"),
  FILE_SYSTEM_FULL(
      "the file system of disk %s of datanode %s is full, so the disk is offline; free space there, and restart the datanode"),
  MASTER_SILENT("master %s does not answer; start it, or replace it"),
  DATANODE_DOWN("datanode %s is down; start it, or remove it"),
  GATEWAY_DOWN("gateway %s is down; start it, or remove it"),
  UNHEARD(
      "the heartbeats of datanode %s do not reach master %s; check the node and the network between them"),
  DECOMMISSIONED("datanode %s is decommissioned; stop it and remove it"),
  MAINTENANCE_OVERDUE(
      "datanode %s has been in maintenance for more than %d h, and is not replaced meanwhile; end that with: lumeo cluster maintenance %s --stop"),
  DISK_FAILED("disk %s of datanode %s has failed (%s); replace it"),
  DISK_FULL(
      "disk %s of datanode %s is more than %d %% full; delete snapshots, rebalance, or add a disk or a datanode"),
  ZONES_TOO_FEW(
      "files that are coded %d+%d do not outlive the loss of a zone: each may hold %d of the %d fragments, which leaves %d without a place; add machines in other zones, or choose a rule with more parity"),
  KEPT_OUT(
      "datanode %s has missed the restore, and may hold newer data than the cluster; restore again while it runs, or discard what it holds"),
  EXTENTS_FOUND(
      "a restore has found %d extents that belong to no volume; lumeo cluster restore lists them"),
  SEGMENTS_HELD(
      "a restore keeps %d segments that may have files newer than its backup; lumeo cluster recover-files gets them back"),
  BACKUP_RUNNING("a backup of the data is being taken; what is deleted is freed when it has ended"),

  // Those that begin with a value are tried last, and the vaguest at the very end.
  UNREADABLE(
      "%s cannot be read, in %s: no current replica is up; start the datanodes that are down, or bring back their disks; if they are gone for good, see: lumeo cluster salvage --help"),
  LEFT_OPEN(
      "%s left open by a gateway cannot be recovered, so no gateway can serve %s; start a datanode with a replica, or see: lumeo cluster salvage --help"),
  CROWDED(
      "%s would lose two replicas with one zone or host; they are spread again as soon as a datanode elsewhere is up and has room"),
  NOT_HEALED("%s cannot be healed now: %s"),
  NOT_CODED("%s of files cannot be erasure-coded now: %s"),
  PROTOCOL_CONFLICT("%s runs %s: %s");

  private final String format;

  Attention(String format) {
    this.format = format;
  }

  /// A line that was recognized.
  ///
  /// @param values what was put into the format, in its order
  public record Line(Attention kind, List<String> values) {}

  /// The line of this kind.
  public String line(Object... values) {
    return format.formatted(values);
  }

  /// What a line says; empty if only a later version knows its kind.
  public static Optional<Line> read(String line) {
    return Stream.of(values()).flatMap(kind -> kind.match(line).stream()).findFirst();
  }

  private Optional<Line> match(String line) {
    var pattern =
        Stream.of(format.split("%[sd]", -1))
            .map(literal -> Pattern.quote(literal.replace("%%", "%")))
            .collect(Collectors.joining("(.*?)"));
    var parts = Pattern.compile(pattern, Pattern.DOTALL).matcher(line);
    return parts.matches()
        ? Optional.of(
            new Line(
                this, IntStream.rangeClosed(1, parts.groupCount()).mapToObj(parts::group).toList()))
        : Optional.empty();
  }
}
