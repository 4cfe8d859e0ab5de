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

/// The rules by which nodes join, report and leave.
public final class Membership {
  /// The spender of a token that nobody may use.
  private static final String VOID = "";

  private final Tables tables;

  public Membership(Tables tables) {
    this.tables = tables;
  }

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
    // Proposals may overtake one another.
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

  /// A repeat does not make a spent token new.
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
      throw denied("has been used already");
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
          "a cluster has at most " + Place.MAX_NODES + " datanodes; remove one first");
    }
    var node = new NodeRow(index, tables.geometry, status);
    tables.add(node);
    return node;
  }

  /// Calls go by address. So a datanode that has taken one over would answer for the one that had
  /// it, keep that from being declared down, and be counted as two replicas.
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
        RemedyAction.CREATE_JOIN_TOKEN.of().withInstruction("make a new one with {command}"));
  }
}
