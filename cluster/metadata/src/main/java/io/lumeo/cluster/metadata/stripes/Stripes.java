package io.lumeo.cluster.metadata.stripes;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Volume;
import io.lumeo.cluster.metadata.placement.Placement;
import io.lumeo.cluster.metadata.rules.Transaction;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.Lineage;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Stripe;
import io.lumeo.cluster.protocol.VolumeChange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/// The rules by which a snapshot of one extent is replaced by a stripe.
public final class Stripes {
  private static final VolumeChange.Options FRAGMENTS =
      new VolumeChange.Options(1, 1, false, null, false);

  private final Tables tables;

  public Stripes(Tables tables) {
    this.tables = tables;
  }

  public static void requireValid(int data, int parity) throws ClusterException {
    if (data < 2 || parity < 1 || data > Stripe.MAX_FRAGMENTS - parity) {
      throw new ClusterException(
          Code.INVALID,
          "there is no coding %d+%d; give at least 2+1 and at most %d fragments in all, such as 6+3"
              .formatted(data, parity, Stripe.MAX_FRAGMENTS));
    }
  }

  /// The fragments have a generation and a place but no current replica, so repair makes them.
  public void begin(Command.BeginCoding command) throws ClusterException {
    var nodes = plan(command);
    var of = tables.volume(command.volume()).volume;
    var lineage = Lineage.ofStripe(tables.lastPid + 1, command.data(), command.blocks());
    var uuid = StripeRow.UNFINISHED + of.uuid();
    var transaction = new Transaction(tables);
    var row = transaction.add(coded(of, uuid, uuid, nodes.size()), lineage);
    transaction.extend(row);
    transaction.share(row);
    transaction.commit();
    for (int number = 0; number < nodes.size(); number++) {
      var fragment = row.slots[number];
      var node = nodes.get(number);
      tables.revise(
          fragment,
          () -> {
            fragment.generation = tables.nextDecision();
            fragment.locate(List.of(node));
            fragment.expectCopy(node, false);
          });
    }
  }

  /// Where the fragments would go; changes nothing.
  public List<NodeRow> plan(Command.BeginCoding command) throws ClusterException {
    requireValid(command.data(), command.parity());
    var row = tables.volume(command.volume());
    if (!row.volume.snapshot()
        || row.slots.length != 1
        || command.blocks() < 1
        || command.blocks() > tables.geometry.extentBlocks()
        || tables.find(StripeRow.UNFINISHED + row.uuid()) != null) {
      throw new ClusterException(
          Code.STALE, row + " is no sealed extent of that length, or is coded already");
    }
    if (tables.ledger.upReplicas(row.slots[0]) == 0) {
      throw new ClusterException(Code.BUSY, "no replica is up; start the datanodes that are down");
    }
    if (tables.extents.size() + command.data() + command.parity() > tables.limits.extents()) {
      throw new ClusterException(
          Code.REFUSED,
          "the masters keep at most %d extents, and each fragment is one; delete something"
              .formatted(tables.limits.extents()));
    }
    return place(command);
  }

  /// The one step after which the fragments count, and the replicas are garbage.
  public void finish(Command.FinishCoding command) throws ClusterException {
    var original = tables.volume(command.volume());
    var row = tables.volume(StripeRow.UNFINISHED + command.volume());
    var stripe = Objects.requireNonNull(row.lineage.stripe);
    if (version(stripe) != command.version()
        || tables.ledger.stripes.upFragments(stripe) < row.slots.length) {
      throw new ClusterException(
          Code.STALE, "the fragments of " + original + " have changed since they were proved");
    }
    var of = original.volume;
    var transaction = new Transaction(tables);
    transaction.remove(original);
    transaction.redefine(row, coded(of, of.uuid(), of.name(), row.slots.length));
    transaction.commit();
    tables.ledger.stripes.changed(stripe);
  }

  public void abandon(Command.AbandonCoding command) throws ClusterException {
    var row = tables.volume(StripeRow.UNFINISHED + command.volume());
    var transaction = new Transaction(tables);
    transaction.remove(row);
    transaction.commit();
  }

  /// Whether a fragment could be computed if none of its replicas were left.
  public boolean isComputable(ExtentRow fragment) {
    var stripe = fragment.stripe();
    if (stripe == null) {
      return false;
    }
    int itself = Math.min(1, tables.ledger.upReplicas(fragment));
    return stripe.original() != null
        || tables.ledger.stripes.upFragments(stripe) - itself >= stripe.data;
  }

  /// How many could take a fragment, if they have room.
  public int machines() {
    return machines(inService());
  }

  /// The last decision that changed where a fragment is.
  public static long version(StripeRow stripe) {
    return stripe.fragments().stream().mapToLong(fragment -> fragment.version).max().orElseThrow();
  }

  /// One on each machine, in the zone that has the fewest, on the datanode that is least full.
  private List<NodeRow> place(Command.BeginCoding command) throws ClusterException {
    int count = command.data() + command.parity();
    var candidates = inService();
    if (machines(candidates) < count) {
      throw new ClusterException(
          Code.REFUSED,
          "%d+%d needs %d machines with a datanode in service, and there are %d; add machines, or choose a rule with fewer fragments"
              .formatted(command.data(), command.parity(), count, machines(candidates)));
    }
    long bytes =
        (long) Math.ceilDiv(command.blocks(), command.data()) * tables.geometry.blockBytes();
    candidates.removeIf(node -> !node.space.hasRoom(bytes, false));
    if (machines(candidates) < count) {
      throw new ClusterException(
          Code.NO_SPACE,
          "%d+%d needs %d machines with room outside the reserve, and there are %d; rebalance, or add disks"
              .formatted(command.data(), command.parity(), count, machines(candidates)));
    }
    var chosen = new ArrayList<NodeRow>();
    while (chosen.size() < count) {
      var best =
          candidates.stream()
              .min(
                  Comparator.<NodeRow>comparingInt(node -> Placement.crowding(node, chosen))
                      .thenComparingDouble(node -> node.space.load()))
              .orElseThrow();
      chosen.add(best);
      candidates.removeIf(best::sharesMachineWith);
    }
    return chosen;
  }

  private List<NodeRow> inService() {
    var nodes = new ArrayList<>(tables.nodes.values());
    nodes.removeIf(node -> !node.takesReplicas() || node.space.validBytes() == 0);
    return nodes;
  }

  private static int machines(List<NodeRow> nodes) {
    return (int) nodes.stream().map(node -> node.status().host()).distinct().count();
  }

  public Volume coded(Volume of, String uuid, String name, int fragments) {
    long sizeBytes = fragments * tables.geometry.extentBytes();
    return new Volume(
        uuid, name, true, false, sizeBytes, FRAGMENTS, null, of.createdAt(), of.tags());
  }
}
