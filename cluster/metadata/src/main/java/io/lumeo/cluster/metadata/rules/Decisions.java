package io.lumeo.cluster.metadata.rules;

import io.lumeo.cluster.metadata.Command;
import io.lumeo.cluster.metadata.Outcome;
import io.lumeo.cluster.metadata.files.FileChanges;
import io.lumeo.cluster.metadata.placement.Repairs;
import io.lumeo.cluster.metadata.restore.BackupRules;
import io.lumeo.cluster.metadata.restore.Losses;
import io.lumeo.cluster.metadata.space.SpaceScan;
import io.lumeo.cluster.metadata.stripes.Stripes;
import io.lumeo.cluster.metadata.tables.Tables;
import io.lumeo.cluster.protocol.ClusterException;
import java.util.List;

/// Dispatches each command to its handler, and assigns an index to those that are applied. A
/// handler rejects a command by throwing a [ClusterException] before it changes anything.
public final class Decisions {
  private static final int RECENT_CHANGES = 4096;

  private final Tables tables;

  public Decisions(Tables tables) {
    this.tables = tables;
  }

  public Outcome apply(Command command) {
    try {
      return decide(command);
    } catch (ClusterException refusal) {
      return new Outcome.Refused(refusal.code(), String.valueOf(refusal.getMessage()));
    } finally {
      tables.ledger.stripes.settle();
    }
  }

  private Outcome decide(Command command) throws ClusterException {
    return switch (command) {
      case Command.Batch c -> new Outcome.Batch(c.commands().stream().map(this::apply).toList());
      case Command.ChangeVolumes c -> changeVolumes(c);
      case Command.ChangeFiles c -> applied(List.of(FileChanges.commit(tables, c)));
      case Command.OfBackups c -> done(() -> new BackupRules(tables).apply(c));
      case Command.Scan _ -> done(() -> new SpaceScan(tables).run());
      case Command.SetProfile c -> done(() -> tables.profile = c.profile());
      case Command.Report c -> done(() -> new Membership(tables).report(c));
      case Command.SetLiveness c -> done(() -> new Membership(tables).setLiveness(c));
      case Command.SetMode c -> done(() -> new Membership(tables).setMode(c));
      case Command.RemoveNode c -> done(() -> new Membership(tables).remove(c));
      case Command.AddToken c -> done(() -> new Membership(tables).addToken(c));
      case Command.SpendToken c -> done(() -> new Membership(tables).spendToken(c));
      case Command.Revoke c -> done(() -> new Membership(tables).revoke(c));
      case Command.SetRepair c -> done(() -> new Repairs(tables).configure(c));
      case Command.GrantLease c -> done(() -> new Leases(tables).grant(c));
      case Command.EndLease c -> done(() -> new Leases(tables).end(c));
      case Command.AbandonOpen c -> applied(List.of(new Leases(tables).abandon(c)));
      case Command.BeginOpen c -> applied(List.of(new Generations(tables).beginOpen(c)));
      case Command.CommitOpen c -> applied(List.of(new Generations(tables).commitOpen(c)));
      case Command.CloseExtents c -> applied(new Generations(tables).close(c));
      case Command.BeginRecovery c -> applied(new Generations(tables).beginRecovery(c));
      case Command.CommitRecovery c -> applied(new Generations(tables).commitRecovery(c));
      case Command.BeginCoding c -> done(() -> new Stripes(tables).begin(c));
      case Command.FinishCoding c -> done(() -> new Stripes(tables).finish(c));
      case Command.AbandonCoding c -> done(() -> new Stripes(tables).abandon(c));
      case Command.MarkLost c -> done(() -> new Losses(tables).markLost(c));
      case Command.Salvage c -> done(() -> new Losses(tables).salvage(c));
      case Command.AddReplica c -> applied(List.of(new Repairs(tables).add(c)));
      case Command.ReplicaSynced c -> applied(List.of(new Repairs(tables).synced(c)));
      case Command.DropReplica c -> applied(List.of(new Repairs(tables).drop(c)));
    };
  }

  private Outcome changeVolumes(Command.ChangeVolumes command) throws ClusterException {
    var earlier = tables.recentChanges.get(command.id());
    if (earlier != null) {
      return new Outcome.Applied(earlier, List.of());
    }
    VolumeChanges.requireVisible(command.change());
    VolumeChanges.commit(tables, command.change(), command.at());
    tables.volumeChanges++;
    tables.recentChanges.put(command.id(), tables.nextDecision());
    if (tables.recentChanges.size() > RECENT_CHANGES) {
      tables.recentChanges.pollFirstEntry();
    }
    return applied(List.of());
  }

  private Outcome done(Rule rule) throws ClusterException {
    rule.apply();
    return applied(List.of());
  }

  private Outcome applied(List<Long> pids) {
    return new Outcome.Applied(++tables.decision, List.copyOf(pids));
  }

  private interface Rule {
    void apply() throws ClusterException;
  }
}
