package io.lumeo.cluster.metadata.rules;

import io.lumeo.cluster.metadata.MetadataCommand;
import io.lumeo.cluster.metadata.MetadataCommandResult;
import io.lumeo.cluster.metadata.files.FileChangeHandler;
import io.lumeo.cluster.metadata.placement.ReplicaCommandHandler;
import io.lumeo.cluster.metadata.restore.BackupCommandHandler;
import io.lumeo.cluster.metadata.restore.LostExtentHandler;
import io.lumeo.cluster.metadata.space.SpaceScanner;
import io.lumeo.cluster.metadata.stripes.StripeCommandHandler;
import io.lumeo.cluster.metadata.tables.MetadataTables;
import io.lumeo.cluster.protocol.ClusterException;
import java.util.List;

/// Dispatches each command to its handler, and assigns an index to those that are applied. A
/// handler rejects a command by throwing a [ClusterException] before it changes anything.
public final class MetadataCommandDispatcher {
  private static final int MAX_RECENT_CHANGES = 4096;

  private final MetadataTables tables;

  public MetadataCommandDispatcher(MetadataTables tables) {
    this.tables = tables;
  }

  public MetadataCommandResult apply(MetadataCommand command) {
    try {
      return dispatch(command);
    } catch (ClusterException refusal) {
      return new MetadataCommandResult.Rejected(
          refusal.code(), String.valueOf(refusal.getMessage()));
    } finally {
      tables.accounting.stripes.refresh();
    }
  }

  private MetadataCommandResult dispatch(MetadataCommand command) throws ClusterException {
    return switch (command) {
      case MetadataCommand.Batch c ->
          new MetadataCommandResult.Batch(c.commands().stream().map(this::apply).toList());
      case MetadataCommand.ChangeVolumes c -> changeVolumes(c);
      case MetadataCommand.ChangeFiles c -> applied(List.of(FileChangeHandler.commit(tables, c)));
      case MetadataCommand.BackupCommand c ->
          execute(() -> new BackupCommandHandler(tables).apply(c));
      case MetadataCommand.ScanSpace _ -> execute(() -> new SpaceScanner(tables).run());
      case MetadataCommand.SetProfile c -> execute(() -> tables.profile = c.profile());
      case MetadataCommand.ReportDatanode c ->
          execute(() -> new MembershipCommandHandler(tables).report(c));
      case MetadataCommand.SetLiveness c ->
          execute(() -> new MembershipCommandHandler(tables).setLiveness(c));
      case MetadataCommand.SetMode c ->
          execute(() -> new MembershipCommandHandler(tables).setMode(c));
      case MetadataCommand.RemoveNode c ->
          execute(() -> new MembershipCommandHandler(tables).remove(c));
      case MetadataCommand.AddToken c ->
          execute(() -> new MembershipCommandHandler(tables).addToken(c));
      case MetadataCommand.RedeemToken c ->
          execute(() -> new MembershipCommandHandler(tables).redeemToken(c));
      case MetadataCommand.RevokePeer c ->
          execute(() -> new MembershipCommandHandler(tables).revoke(c));
      case MetadataCommand.SetRepair c ->
          execute(() -> new ReplicaCommandHandler(tables).configure(c));
      case MetadataCommand.GrantLease c -> execute(() -> new LeaseCommandHandler(tables).grant(c));
      case MetadataCommand.EndLease c -> execute(() -> new LeaseCommandHandler(tables).end(c));
      case MetadataCommand.AbortOpen c ->
          applied(List.of(new LeaseCommandHandler(tables).abortOpen(c)));
      case MetadataCommand.BeginOpen c ->
          applied(List.of(new ExtentLifecycleHandler(tables).beginOpen(c)));
      case MetadataCommand.CommitOpen c ->
          applied(List.of(new ExtentLifecycleHandler(tables).commitOpen(c)));
      case MetadataCommand.CloseExtents c -> applied(new ExtentLifecycleHandler(tables).close(c));
      case MetadataCommand.BeginRecovery c ->
          applied(new ExtentLifecycleHandler(tables).beginRecovery(c));
      case MetadataCommand.CommitRecovery c ->
          applied(new ExtentLifecycleHandler(tables).commitRecovery(c));
      case MetadataCommand.BeginErasureCoding c ->
          execute(() -> new StripeCommandHandler(tables).begin(c));
      case MetadataCommand.FinishErasureCoding c ->
          execute(() -> new StripeCommandHandler(tables).finish(c));
      case MetadataCommand.AbortErasureCoding c ->
          execute(() -> new StripeCommandHandler(tables).abort(c));
      case MetadataCommand.MarkLost c -> execute(() -> new LostExtentHandler(tables).markLost(c));
      case MetadataCommand.Salvage c -> execute(() -> new LostExtentHandler(tables).salvage(c));
      case MetadataCommand.AddReplica c ->
          applied(List.of(new ReplicaCommandHandler(tables).add(c)));
      case MetadataCommand.MarkReplicaCurrent c ->
          applied(List.of(new ReplicaCommandHandler(tables).markCurrent(c)));
      case MetadataCommand.DropReplica c ->
          applied(List.of(new ReplicaCommandHandler(tables).drop(c)));
    };
  }

  private MetadataCommandResult changeVolumes(MetadataCommand.ChangeVolumes command)
      throws ClusterException {
    var earlier = tables.recentChanges.get(command.id());
    if (earlier != null) {
      return new MetadataCommandResult.Applied(earlier, List.of());
    }
    VolumeChangeHandler.requireVisible(command.change());
    VolumeChangeHandler.commit(tables, command.change(), command.at());
    tables.volumeChangeCount++;
    tables.recentChanges.put(command.id(), tables.nextCommandIndex());
    if (tables.recentChanges.size() > MAX_RECENT_CHANGES) {
      tables.recentChanges.pollFirstEntry();
    }
    return applied(List.of());
  }

  private MetadataCommandResult execute(CommandAction action) throws ClusterException {
    action.apply();
    return applied(List.of());
  }

  private MetadataCommandResult applied(List<Long> pids) {
    return new MetadataCommandResult.Applied(++tables.commandIndex, List.copyOf(pids));
  }

  private interface CommandAction {
    void apply() throws ClusterException;
  }
}
