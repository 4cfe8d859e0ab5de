package io.lumeo.cluster.metadata.rules;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.placement.Repairs;
import io.lumeo.cluster.metadata.restore.FoundExtents;
import io.lumeo.cluster.metadata.tables.ExtentRow;
import io.lumeo.cluster.metadata.tables.NodeRow;
import io.lumeo.cluster.metadata.tables.Place;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.Peer;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.problem.RemedyAction;
import java.util.Locale;

/// Applies the commands with which nodes join, report and leave.
public final class Membership {
  /// The redeemer id that marks a revoked token.
  private static final String VOID = "";

  private final Tables tables;

  public Membership(Tables tables) {
    this.tables = tables;
  }

  /// Registers a datanode or applies its report.
  ///
  /// @throws ClusterException `REFUSED` if a new datanode would exceed the limit
  public void report(Command.Report command) throws ClusterException {
    var status = command.status();
    var known = tables.nodes.get(status.node());
    var node = known == null ? register(status) : known;
    for (var usage : command.replicas()) {
      var extent = tables.extents.get(usage.pid());
      if (extent != null && extent.generation + extent.pending > 0 && extent.placeOf(node) >= 0) {
        tables.change(extent, () -> take(usage, extent, extent.placeOf(node)));
      }
    }
    // Proposals may be reordered.
    var last = node.status();
    if (status.incarnation() == last.incarnation() && status.version() < last.version()) {
      return;
    }
    node.space.report(status);
    takeAddressFromOthers(node);
    for (var extent : tables.rows(node.unreported)) {
      if (extent.version <= command.seenDecision()) {
        tables.change(extent, () -> extent.flag(node, Place.UNREPORTED, false));
      }
    }
    var tier = node.space.tier();
    node.throttled = tier != null && tier.throttles(node.throttled);
  }

  /// Marks a datanode as up or down.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist
  public void setLiveness(Command.SetLiveness command) throws ClusterException {
    var node = tables.node(command.node());
    if (node.up != command.up()) {
      tables.change(node, () -> node.up = command.up());
    }
  }

  void setMode(Command.SetMode command) throws ClusterException {
    var node = tables.node(command.node());
    if (node.mode != command.mode()) {
      tables.change(node, () -> node.mode = command.mode());
    }
  }

  /// Removes a datanode.
  ///
  /// @throws ClusterException `NOT_FOUND` if it does not exist, `REFUSED` if it holds the only
  ///     replica of an extent, `BUSY` if it holds a current replica of an active extent
  public void remove(Command.RemoveNode command) throws ClusterException {
    var node = tables.node(command.node());
    var repairs = new Repairs(tables);
    var extents = tables.rows(node.located);
    new FoundExtents(tables).requireDispensable(node);
    for (var extent : extents) {
      if (extent.referrers > 0) {
        repairs.requireDispensable(extent, node);
      }
    }
    for (var extent : extents) {
      if (extent.referrers > 0) {
        repairs.displace(extent, node);
      } else {
        tables.forget(extent);
      }
    }
    new FoundExtents(tables).leave(node);
    tables.nodes.remove(node.id());
    tables.ledger.setNode(node.index, null);
  }

  /// A retry does not reset a redeemed token.
  void addToken(Command.AddToken command) {
    tables.tokens.putIfAbsent(
        command.secretHash(), new Tables.Token(command.role(), command.expires(), null));
  }

  void spendToken(Command.SpendToken command) throws ClusterException {
    var token = goodToken(command);
    tables.tokens.values().removeIf(other -> !command.at().isBefore(other.expires()));
    tables.tokens.put(
        command.secretHash(), new Tables.Token(token.role(), token.expires(), spender(command)));
    tables.enrolled.putIfAbsent(command.node(), 0);
  }

  /// Returns the token if the command may redeem it.
  ///
  /// @throws ClusterException `DENIED` if it is unknown, expired, revoked, already used or for
  ///     another role
  public Tables.Token goodToken(Command.SpendToken command) throws ClusterException {
    var token = tables.tokens.get(command.secretHash());
    if (token == null || !command.at().isBefore(token.expires())) {
      throw denied("is unknown or has expired");
    }
    if (token.role() != command.node().role()) {
      throw denied("is for the role " + token.role().name().toLowerCase(Locale.ROOT));
    }
    if (VOID.equals(token.spentBy())) {
      throw denied("was revoked");
    }
    if (token.spentBy() != null && !token.spentBy().equals(spender(command))) {
      throw denied("has already been used");
    }
    return token;
  }

  void revoke(Command.Revoke command) {
    var peer = command.peer();
    boolean makesTokens = peer.role() == Peer.Role.ADMIN || peer.role() == Peer.Role.MASTER;
    tables.enrolled.merge(peer, 1, Integer::sum);
    tables.tokens.replaceAll((_, token) -> {
      boolean mayHoldIt =
          token.spentBy() == null
              ? makesTokens
              : token.role() == peer.role() && token.spentBy().startsWith(peer.id() + "/");
      return mayHoldIt ? new Tables.Token(token.role(), token.expires(), VOID) : token;
    });
  }

  private static String spender(Command.SpendToken command) {
    return command.node().id() + "/" + command.keyHash();
  }

  private NodeRow register(DatanodeStatus status) throws ClusterException {
    int index = tables.ledger.freeIndex();
    if (index >= Place.MAX_NODES) {
      throw new ClusterException(
          Code.REFUSED,
          "a cluster can have at most " + Place.MAX_NODES + " datanodes; remove one first");
    }
    var node = new NodeRow(index, tables.geometry, status);
    tables.add(node);
    return node;
  }

  /// Requests are routed by address. A datanode that took over another's address would otherwise
  /// reply in its place, keep it from being declared down, and count as two replicas.
  private void takeAddressFromOthers(NodeRow node) {
    for (var other : tables.nodes.values()) {
      var old = other.status();
      if (other != node && old.address().equals(node.status().address())) {
        other.space.report(
            new DatanodeStatus(
                old.node(),
                "",
                old.host(),
                old.zone(),
                old.incarnation(),
                old.version(),
                old.thinUsedBytes(),
                old.disks(),
                old.performance()));
      }
    }
  }

  private void take(Command.Usage usage, ExtentRow extent, int at) {
    int held = Math.clamp(usage.heldBlocks(), 0, tables.geometry.extentBlocks());
    int mapped = Math.clamp(usage.mappedBlocks(), held, tables.geometry.extentBlocks());
    long place =
        Place.holding(extent.places[at], held, Math.clamp(usage.sharedBlocks(), 0, held), mapped);
    place = Place.with(place, Place.REPORTED_THIN, usage.thin());
    boolean obeyed =
        extent.provisioned == 0
            || (usage.provisioned() >= extent.provisioned && usage.thin() == extent.isThin());
    if (obeyed) {
      place = Place.with(place, Place.DISOBEDIENT | Place.RELEASING, false);
    } else {
      place |= Place.DISOBEDIENT | (extent.isThin() && !usage.thin() ? Place.RELEASING : 0);
    }
    extent.places[at] = place;
  }

  private static ClusterException denied(String why) {
    return new ClusterException(
        Code.DENIED,
        "the join token %s".formatted(why),
        RemedyAction.CREATE_JOIN_TOKEN.of().withInstruction("create a new one with '{command}'"));
  }
}
