package io.lumeo.cluster.metadata.rules;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.placement.ReplicaCommandHandler;
import io.lumeo.cluster.metadata.restore.OrphanExtentHandler;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.metadata.tables.DatanodeRow;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.PackedReplicaState;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.problem.RemedyAction;
import java.util.Locale;

/// Applies the commands with which nodes join, report and leave.
public final class MembershipCommandHandler {
  /// The redeemer id that marks a revoked token.
  private static final String REVOKED = "";

  private final ClusterMetadataTables tables;

  public MembershipCommandHandler(ClusterMetadataTables tables) {
    this.tables = tables;
  }

  /// Registers a datanode or applies its report.
  ///
  /// @throws ClusterException `REFUSED` if a new datanode would exceed the limit
  public void report(ClusterMetadataCommand.ReportDatanode command) throws ClusterException {
    var status = command.status();
    var known = tables.nodes.get(status.node());
    var node = known == null ? register(status) : known;
    for (var usage : command.replicas()) {
      var extent = tables.extents.get(usage.pid());
      if (extent != null
          && extent.generation + extent.pendingGeneration > 0
          && extent.replicaIndex(node) >= 0) {
        tables.update(extent, () -> applyUsage(usage, extent, extent.replicaIndex(node)));
      }
    }
    // Proposals may be reordered.
    var last = node.status();
    if (status.incarnation() == last.incarnation() && status.version() < last.version()) {
      return;
    }
    node.space.updateStatus(status);
    if (known == null || !status.address().equals(last.address())) {
      clearDuplicateAddresses(node);
    }
    for (var extent : tables.rows(node.unreported)) {
      if (extent.version <= command.seenCommandIndex()) {
        tables.update(extent, () -> extent.setFlags(node, PackedReplicaState.UNREPORTED, false));
      }
    }
    var tier = node.space.tier();
    node.tierFull = tier != null && tier.shouldThrottle(node.tierFull);
  }

  /// Marks a datanode as up or down.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist
  public void setLiveness(ClusterMetadataCommand.SetLiveness command) throws ClusterException {
    var node = tables.node(command.node());
    if (node.up != command.up()) {
      tables.update(node, () -> node.up = command.up());
    }
  }

  void setMode(ClusterMetadataCommand.SetMode command) throws ClusterException {
    var node = tables.node(command.node());
    if (node.mode != command.mode()) {
      tables.update(node, () -> node.mode = command.mode());
    }
  }

  /// Removes a datanode or a gateway.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist, `REFUSED` if it holds the only
  ///   replica of an extent, `BUSY` if it holds a current replica of an active extent
  public void remove(ClusterMetadataCommand.RemoveNode command) throws ClusterException {
    if (!tables.nodes.containsKey(command.node())
        && tables.gateways.remove(command.node()) != null) {
      return;
    }
    var node = tables.node(command.node());
    var replicaHandler = new ReplicaCommandHandler(tables);
    var extents = tables.rows(node.located);
    new OrphanExtentHandler(tables).requireRemovable(node);
    for (var extent : extents) {
      if (extent.refCount > 0) {
        replicaHandler.requireRemovable(extent, node);
      }
    }
    for (var extent : extents) {
      if (extent.refCount > 0) {
        replicaHandler.unassign(extent, node);
      } else {
        tables.removeExtent(extent);
      }
    }
    new OrphanExtentHandler(tables).removeDatanode(node);
    tables.remove(node);
  }

  /// A retry does not reset a redeemed token.
  void addToken(ClusterMetadataCommand.AddToken command) {
    tables.tokens.putIfAbsent(
        command.secretHash(),
        new ClusterMetadataTables.JoinTokenRow(command.role(), command.expires(), null));
  }

  void redeemToken(ClusterMetadataCommand.RedeemToken command) throws ClusterException {
    var token = validateToken(command);
    tables.tokens.values().removeIf(other -> !command.at().isBefore(other.expires()));
    tables.tokens.put(
        command.secretHash(),
        new ClusterMetadataTables.JoinTokenRow(token.role(), token.expires(), redeemerId(command)));
    tables.enrolled.putIfAbsent(command.node(), 0);
  }

  /// Returns the token if the command may redeem it.
  ///
  /// @throws ClusterException `DENIED` if it is unknown, expired, revoked, already used or for
  ///   another role
  public ClusterMetadataTables.JoinTokenRow validateToken(
      ClusterMetadataCommand.RedeemToken command) throws ClusterException {
    var token = tables.tokens.get(command.secretHash());
    if (token == null || !command.at().isBefore(token.expires())) {
      throw denied("is unknown or has expired");
    }
    if (token.role() != command.node().role()) {
      throw denied("is for the role " + token.role().name().toLowerCase(Locale.ROOT));
    }
    if (REVOKED.equals(token.redeemedBy())) {
      throw denied("was revoked");
    }
    if (token.redeemedBy() != null && !token.redeemedBy().equals(redeemerId(command))) {
      throw denied("has already been used");
    }
    return token;
  }

  void revoke(ClusterMetadataCommand.RevokePeer command) {
    var peer = command.peer();
    boolean canCreateTokens =
        peer.role() == PeerIdentity.Role.ADMIN || peer.role() == PeerIdentity.Role.MASTER;
    tables.enrolled.merge(peer, 1, Integer::sum);
    tables.revocationDigest = null;
    tables.tokens.replaceAll((_, token) -> {
      boolean mayHoldIt =
          token.redeemedBy() == null
              ? canCreateTokens
              : token.role() == peer.role() && token.redeemedBy().startsWith(peer.id() + "/");
      return mayHoldIt
          ? new ClusterMetadataTables.JoinTokenRow(token.role(), token.expires(), REVOKED)
          : token;
    });
  }

  void revokeTokens() {
    tables.tokens.replaceAll((_, token) ->
        new ClusterMetadataTables.JoinTokenRow(token.role(), token.expires(), REVOKED));
  }

  private static String redeemerId(ClusterMetadataCommand.RedeemToken command) {
    return command.node().id() + "/" + command.keyHash();
  }

  private DatanodeRow register(DatanodeStatus status) throws ClusterException {
    int index = tables.accounting.freeIndex();
    if (index >= PackedReplicaState.MAX_NODES) {
      throw new ClusterException(
          Code.REFUSED,
          "a cluster can have at most "
              + PackedReplicaState.MAX_NODES
              + " datanodes; remove one first");
    }
    var node = new DatanodeRow(index, tables.geometry, status);
    tables.add(node);
    return node;
  }

  /// Requests are routed by address. A datanode that took over another's address would otherwise
  /// reply in its place, keep it from being declared down, and count as two replicas.
  private void clearDuplicateAddresses(DatanodeRow node) {
    for (var other : tables.nodes.values()) {
      var old = other.status();
      if (other != node && old.address().equals(node.status().address())) {
        other.space.updateStatus(old.withAddress(""));
      }
    }
  }

  private void applyUsage(ClusterMetadataCommand.ReplicaUsage usage, ExtentRow extent, int at) {
    int held = Math.clamp(usage.heldBlocks(), 0, tables.geometry.extentBlocks());
    int mapped = Math.clamp(usage.mappedBlocks(), held, tables.geometry.extentBlocks());
    long replica =
        PackedReplicaState.withBlockCounts(
            extent.replicas[at], held, Math.clamp(usage.sharedBlocks(), 0, held), mapped);
    replica = PackedReplicaState.withFlags(replica, PackedReplicaState.REPORTED_THIN, usage.thin());
    boolean confirmed =
        extent.provisionIndex == 0
            || (usage.provisionIndex() >= extent.provisionIndex && usage.thin() == extent.isThin());
    if (confirmed) {
      replica =
          PackedReplicaState.withFlags(
              replica, PackedReplicaState.PROVISION_PENDING | PackedReplicaState.RELEASING, false);
    } else {
      replica |=
          PackedReplicaState.PROVISION_PENDING
              | (extent.isThin() && !usage.thin() ? PackedReplicaState.RELEASING : 0);
    }
    extent.replicas[at] = replica;
  }

  private static ClusterException denied(String reason) {
    return new ClusterException(
        Code.DENIED,
        "the join token %s".formatted(reason),
        RemedyAction.CREATE_JOIN_TOKEN.of().withInstruction("create a new one with '{command}'"));
  }
}
