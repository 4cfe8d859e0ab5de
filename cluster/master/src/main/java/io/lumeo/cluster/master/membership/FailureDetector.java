package io.lumeo.cluster.master.membership;

import io.lumeo.cluster.master.leader.Futures;
import io.lumeo.cluster.master.leader.MovingAverage;
import io.lumeo.cluster.master.leader.Term;
import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Node;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.Timings;
import io.lumeo.cluster.protocol.status.DatanodeStatus;
import io.lumeo.cluster.protocol.status.Vitals;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Detects datanode failures. Missed heartbeats alone are not enough: a suspected datanode is
/// probed directly and through a peer, and is declared down only if both probes fail. A leader that
/// was paused or partitioned from one node therefore starts no repair.
public final class FailureDetector {
  private static final Logger LOG = System.getLogger(FailureDetector.class.getName());

  /// This leader's view of a datanode's liveness.
  private static final class Contact {
    /// The time of its last heartbeat or reply to this master.
    long heardNanos;

    /// The time of its last response to any node.
    long aliveNanos;

    long heartbeatNanos;
    @Nullable Long incarnation;
    @Nullable Vitals vitals;
    boolean probing;
    boolean probeFailed;
    boolean deciding;
  }

  private final Term term;
  private final Timings timings;
  private final Map<String, Contact> contacts = new HashMap<>();
  private final MovingAverage failureRatio = new MovingAverage();

  public FailureDetector(Term term) {
    this.term = term;
    this.timings = term.timings();
    term.every(timings.heartbeat().dividedBy(2), this::check);
  }

  public void heartbeat(DatanodeStatus status, @Nullable Vitals vitals) {
    var node = status.node();
    var contact = contact(node);
    boolean down = term.state().node(node).filter(known -> !known.up()).isPresent();
    if (down || !Objects.equals(contact.incarnation, status.incarnation())) {
      LOG.log(Level.INFO, () -> "heartbeat from datanode " + node + " at " + status.address());
    }
    contact.incarnation = status.incarnation();
    contact.vitals = vitals != null && vitals.node().equals(node) ? vitals : null;
    contact.heartbeatNanos = term.nanos();
    heard(contact);
    if (down) {
      declare(node, contact, true);
    }
  }

  /// Whether the datanode is not declared down.
  public boolean isUp(String node) {
    return term.state().node(node).filter(Node::up).isPresent();
  }

  /// Whether the datanode is up and has recently been in contact with this master.
  public boolean answers(String node) {
    return isUp(node) && !term.hasPassed(timings.suspect(), contact(node).heardNanos);
  }

  /// Whether the datanode is up but its heartbeats are missing.
  public boolean isSuspected(String node) {
    return isUp(node) && term.hasPassed(timings.suspect(), contact(node).heartbeatNanos);
  }

  /// Returns the statistics of the datanodes that are sending heartbeats, sorted by name.
  public List<Vitals> vitals() {
    return contacts.values().stream()
        .flatMap(contact -> Stream.ofNullable(contact.vitals))
        .filter(vitals -> isUp(vitals.node()) && !isSuspected(vitals.node()))
        .sorted(Comparator.comparing(Vitals::node))
        .toList();
  }

  public double failureRatio() {
    return failureRatio.value();
  }

  private void check() {
    for (var node : term.state().nodes()) {
      if (!node.up()) {
        continue;
      }
      var contact = contact(node.id());
      boolean late = term.hasPassed(timings.heartbeat().multipliedBy(2), contact.heartbeatNanos);
      failureRatio.add(late ? 1 : 0);
      // Act one tick early to meet the deadline.
      var patience = timings.down().minus(timings.heartbeat().dividedBy(2));
      if (contact.probeFailed && term.hasPassed(patience, contact.aliveNanos)) {
        declare(node.id(), contact, false);
      } else if (!contact.probing && term.hasPassed(timings.suspect(), contact.heardNanos)) {
        probe(node, contact);
      }
    }
  }

  private void probe(Node node, Contact contact) {
    if (!contact.probeFailed && contact.aliveNanos == contact.heardNanos) {
      LOG.log(Level.WARNING, () -> "no heartbeat from datanode " + node.id() + "; probing it");
    }
    long alive = contact.aliveNanos;
    var limit = timings.down().minus(timings.suspect()).dividedBy(2);
    var others = term.state().nodes().stream().map(Node::id).filter(this::answers).toList();
    var asked = new ArrayList<>(List.of(node.id()));
    if (!others.isEmpty()) {
      asked.add(others.get(term.loop().random().nextInt(others.size())));
    }
    contact.probing = true;
    var probes =
        Futures.failures(
            asked,
            via ->
                via.equals(node.id())
                    ? term.ask(via, new DatanodeRequest.Ping(null), limit)
                        .thenRun(() -> heard(contact))
                    : term.ask(via, new DatanodeRequest.Ping(node.address()), limit)
                        .thenRun(() -> contact.aliveNanos = term.nanos()));
    term.background(
        probes.thenRun(() -> {
          contact.probing = false;
          contact.probeFailed = contact.aliveNanos == alive;
        }));
  }

  private void heard(Contact contact) {
    contact.heardNanos = term.nanos();
    contact.aliveNanos = contact.heardNanos;
    contact.probeFailed = false;
  }

  private void declare(String node, Contact contact, boolean up) {
    if (contact.deciding) {
      return;
    }
    contact.deciding = true;
    LOG.log(
        up ? Level.INFO : Level.WARNING,
        () ->
            "datanode "
                + node
                + (up ? " is up again" : " is down: no heartbeat and no response to probes"));
    term.background(
        Futures.andFinally(
            term.propose(new Command.SetLiveness(node, up)), () -> contact.deciding = false));
  }

  private Contact contact(String node) {
    return contacts.computeIfAbsent(
        node,
        _ -> {
          var contact = new Contact();
          heard(contact);
          contact.heartbeatNanos = contact.heardNanos;
          return contact;
        });
  }
}
