package io.lumeo.cluster.metadata.stripes;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.VolumeMetadata;
import io.lumeo.cluster.metadata.placement.ReplicaPlacementPolicy;
import io.lumeo.cluster.metadata.rules.VolumeTransaction;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.VolumeLineage;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.Stripe;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/// Applies the commands that replace a single-extent snapshot with an erasure-coded stripe.
public final class StripeCommandHandler {
  private static final ClusterVolumeChange.Options FRAGMENT_OPTIONS =
      new ClusterVolumeChange.Options(1, 1, false, null, false);

  private final ClusterMetadataTables tables;

  public StripeCommandHandler(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  /// Validates an erasure coding scheme.
  ///
  /// @throws ClusterException `INVALID` if it is below 2+1 or has more than [Stripe#MAX_FRAGMENTS]
  ///   fragments
  public static void validateScheme(int data, int parity) throws ClusterException {
    if (data < 2 || parity < 1 || data > Stripe.MAX_FRAGMENTS - parity) {
      throw new ClusterException(
          Code.INVALID,
          ("invalid erasure coding scheme %d+%d: expected at least 2+1 and at most %d"
                  + " fragments in total, such as 6+3")
              .formatted(data, parity, Stripe.MAX_FRAGMENTS));
    }
  }

  /// Creates an unfinished stripe. Its fragments have a generation and a datanode but no current
  /// replica, so repair computes them.
  ///
  /// @throws ClusterException under the same conditions as [#plan]
  public void begin(ClusterMetadataCommand.BeginErasureCoding command) throws ClusterException {
    var nodes = plan(command);
    var source = tables.volume(command.volume()).volume;
    var lineage = VolumeLineage.ofStripe(tables.lastPid + 1, command.data(), command.blocks());
    var uuid = StripeTableEntry.UNFINISHED_PREFIX + source.uuid();
    var transaction = new VolumeTransaction(tables);
    var row = transaction.add(stripeVolume(source, uuid, uuid, nodes.size()), lineage);
    transaction.extend(row);
    transaction.share(row);
    transaction.commit();
    for (int number = 0; number < nodes.size(); number++) {
      var fragment = row.slots[number];
      var node = nodes.get(number);
      tables.updateVersioned(
          fragment,
          () -> {
            fragment.generation = tables.nextCommandIndex();
            fragment.assignTo(List.of(node));
            fragment.expectCopy(node, false);
          });
    }
  }

  /// Chooses datanodes for the fragments without modifying the state.
  ///
  /// @throws ClusterException if the scheme or volume is invalid, no replica is up, the extent
  ///   limit is reached, or too few machines have free space
  public List<DatanodeRow> plan(ClusterMetadataCommand.BeginErasureCoding command)
      throws ClusterException {
    validateScheme(command.data(), command.parity());
    var row = tables.volume(command.volume());
    if (!row.volume.snapshot()
        || row.slots.length != 1
        || command.blocks() < 1
        || command.blocks() > tables.geometry.extentBlocks()
        || tables.find(StripeTableEntry.UNFINISHED_PREFIX + row.uuid()) != null) {
      throw new ClusterException(
          Code.STALE,
          row
              + " cannot be erasure-coded: it is not a sealed extent of the requested"
              + " length, or is already erasure-coded");
    }
    if (tables.accounting.upReplicas(row.slots[0]) == 0) {
      throw new ClusterException(Code.BUSY, "no replica is up; start the datanodes that are down");
    }
    if (tables.extents.size() + command.data() + command.parity() > tables.limits.extents()) {
      throw new ClusterException(
          Code.REFUSED,
          "the fragments would exceed the masters' limit of %d extents; delete files or volumes"
              .formatted(tables.limits.extents()));
    }
    return place(command);
  }

  /// Atomically replaces the replicas with the fragments.
  ///
  /// @throws ClusterException `NOT_FOUND` if the volume or stripe does not exist, `STALE` if a
  ///   fragment has changed or is down
  public void finish(ClusterMetadataCommand.FinishErasureCoding command) throws ClusterException {
    var original = tables.volume(command.volume());
    var row = tables.volume(StripeTableEntry.UNFINISHED_PREFIX + command.volume());
    var stripe = Objects.requireNonNull(row.lineage.stripe);
    if (version(stripe) != command.version()
        || tables.accounting.stripes.upFragments(stripe) < row.slots.length) {
      throw new ClusterException(
          Code.STALE, "the fragments of " + original + " have changed since they were verified");
    }
    var source = original.volume;
    var transaction = new VolumeTransaction(tables);
    transaction.remove(original);
    transaction.updateMetadata(
        row, stripeVolume(source, source.uuid(), source.name(), row.slots.length));
    transaction.commit();
    tables.accounting.stripes.markDirty(stripe);
  }

  /// Deletes an unfinished stripe.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist
  public void abort(ClusterMetadataCommand.AbortErasureCoding command) throws ClusterException {
    var row = tables.volume(StripeTableEntry.UNFINISHED_PREFIX + command.volume());
    var transaction = new VolumeTransaction(tables);
    transaction.remove(row);
    transaction.commit();
  }

  /// Whether a fragment could be reconstructed after losing all its replicas.
  public boolean isReconstructible(ExtentRow fragment) {
    var stripe = fragment.stripe();
    if (stripe == null) {
      return false;
    }
    int itself = Math.min(1, tables.accounting.upReplicas(fragment));
    return stripe.original() != null
        || tables.accounting.stripes.upFragments(stripe) - itself >= stripe.data;
  }

  /// Returns the number of machines that could store a fragment, ignoring free space.
  public int machineCount() {
    return machineCount(inService());
  }

  /// Returns the index of the last command that changed a fragment's placement.
  public static long version(StripeTableEntry stripe) {
    return stripe.fragments().stream().mapToLong(fragment -> fragment.version).max().orElseThrow();
  }

  /// Places each fragment on a different machine, preferring the zone with the fewest fragments and
  /// then the least utilized datanode.
  private List<DatanodeRow> place(ClusterMetadataCommand.BeginErasureCoding command)
      throws ClusterException {
    int count = command.data() + command.parity();
    var candidates = inService();
    if (machineCount(candidates) < count) {
      throw new ClusterException(
          Code.REFUSED,
          ("erasure coding %d+%d needs %d machines with a datanode in service, but the"
                  + " cluster has %d; add machines, or choose a rule with fewer fragments")
              .formatted(command.data(), command.parity(), count, machineCount(candidates)));
    }
    long bytes =
        (long) Math.ceilDiv(command.blocks(), command.data()) * tables.geometry.blockBytes();
    candidates.removeIf(node -> !node.space.hasCapacity(bytes, false));
    if (machineCount(candidates) < count) {
      throw new ClusterException(
          Code.NO_SPACE,
          ("erasure coding %d+%d needs %d machines with free space beyond the reserve that"
                  + " must stay free, but the cluster has %d; rebalance, or add disks")
              .formatted(command.data(), command.parity(), count, machineCount(candidates)));
    }
    var chosen = new ArrayList<DatanodeRow>();
    while (chosen.size() < count) {
      var best =
          candidates.stream()
              .min(
                  Comparator.<DatanodeRow>comparingInt(
                          node -> ReplicaPlacementPolicy.colocationScore(node, chosen))
                      .thenComparingDouble(node -> node.space.load()))
              .orElseThrow();
      chosen.add(best);
      candidates.removeIf(best::sharesMachineWith);
    }
    return chosen;
  }

  private List<DatanodeRow> inService() {
    var nodes = new ArrayList<>(tables.nodes.values());
    nodes.removeIf(node -> !node.acceptsReplicas() || node.space.validBytes() == 0);
    return nodes;
  }

  private static int machineCount(List<DatanodeRow> nodes) {
    return (int) nodes.stream().map(node -> node.status().host()).distinct().count();
  }

  public VolumeMetadata stripeVolume(
      VolumeMetadata source, String uuid, String name, int fragments) {
    long sizeBytes = fragments * tables.geometry.extentBytes();
    return new VolumeMetadata(
        uuid,
        name,
        true,
        false,
        sizeBytes,
        FRAGMENT_OPTIONS,
        null,
        source.createdAt(),
        source.tags());
  }
}
