package io.lumeo.cluster.metadata.rules;

import io.lumeo.cluster.metadata.ClusterMetadataCommand;
import io.lumeo.cluster.metadata.ClusterMetadataCommandResult;
import io.lumeo.cluster.metadata.files.FileChangeHandler;
import io.lumeo.cluster.metadata.files.FileMaintenanceHandler;
import io.lumeo.cluster.metadata.files.FileNamespaceReader;
import io.lumeo.cluster.metadata.files.FileNamespaceWriter;
import io.lumeo.cluster.metadata.placement.ReplicaCommandHandler;
import io.lumeo.cluster.metadata.restore.BackupCommandHandler;
import io.lumeo.cluster.metadata.restore.LostExtentHandler;
import io.lumeo.cluster.metadata.space.ClusterSpaceScanner;
import io.lumeo.cluster.metadata.stripes.StripeCommandHandler;
import io.lumeo.cluster.metadata.tables.ClusterMetadataTables;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterVolumeChange;
import io.lumeo.cluster.protocol.LoopCaller;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Dispatches each command to its handler, and assigns an index to those that are applied. A
/// handler rejects a command by throwing a [ClusterException] before it changes anything.
public final class ClusterMetadataCommandDispatcher {
  private static final int MAX_RECENT_CHANGES = 4096;

  private final ClusterMetadataTables tables;

  private final LoopCaller loop;

  /// Creates a dispatcher.
  ///
  /// @param loop [LoopCaller#DIRECT], except for a command that [uses the store][#usesStore]
  public ClusterMetadataCommandDispatcher(ClusterMetadataTables tables, LoopCaller loop) {
    this.loop = loop;
    this.tables = tables;
  }

  /// Whether a command, which is not a batch, reads or writes the key-value store.
  public static boolean usesStore(ClusterMetadataCommand command) {
    return command instanceof ClusterMetadataCommand.FileMaintenanceCommand
        || (command instanceof ClusterMetadataCommand.ChangeFiles c
            && FileChangeHandler.usesStore(c.change()));
  }

  public ClusterMetadataCommandResult apply(ClusterMetadataCommand command) {
    try {
      return dispatch(command);
    } catch (ClusterException refusal) {
      return new ClusterMetadataCommandResult.Rejected(
          refusal.code(), String.valueOf(refusal.getMessage()));
    } finally {
      loop.run(tables.accounting.stripes::refresh);
    }
  }

  private ClusterMetadataCommandResult dispatch(ClusterMetadataCommand command)
      throws ClusterException {
    return switch (command) {
      case ClusterMetadataCommand.Batch c ->
          new ClusterMetadataCommandResult.Batch(c.commands().stream().map(this::apply).toList());
      case ClusterMetadataCommand.ChangeVolumes c -> changeVolumes(c);
      case ClusterMetadataCommand.ChangeFiles c -> changeFiles(c);
      case ClusterMetadataCommand.FileMaintenanceCommand c -> maintainFiles(c);
      case ClusterMetadataCommand.BackupCommand c ->
          execute(() -> new BackupCommandHandler(tables).apply(c));
      case ClusterMetadataCommand.ScanSpace _ ->
          execute(() -> new ClusterSpaceScanner(tables).run());
      case ClusterMetadataCommand.SetProfile c -> execute(() -> tables.profile = c.profile());
      case ClusterMetadataCommand.ReportDatanode c ->
          execute(() -> new MembershipCommandHandler(tables).report(c));
      case ClusterMetadataCommand.SetLiveness c ->
          execute(() -> new MembershipCommandHandler(tables).setLiveness(c));
      case ClusterMetadataCommand.SetMode c ->
          execute(() -> new MembershipCommandHandler(tables).setMode(c));
      case ClusterMetadataCommand.RecordGateway c ->
          execute(() -> tables.gateways.put(c.gateway().node(), c.gateway()));
      case ClusterMetadataCommand.RemoveNode c ->
          execute(() -> new MembershipCommandHandler(tables).remove(c));
      case ClusterMetadataCommand.AddToken c ->
          execute(() -> new MembershipCommandHandler(tables).addToken(c));
      case ClusterMetadataCommand.RedeemToken c ->
          execute(() -> new MembershipCommandHandler(tables).redeemToken(c));
      case ClusterMetadataCommand.RevokeTokens _ ->
          execute(() -> new MembershipCommandHandler(tables).revokeTokens());
      case ClusterMetadataCommand.RevokePeer c ->
          execute(() -> new MembershipCommandHandler(tables).revoke(c));
      case ClusterMetadataCommand.SetRepair c ->
          execute(() -> new ReplicaCommandHandler(tables).configure(c));
      case ClusterMetadataCommand.GrantLease c ->
          execute(() -> new LeaseCommandHandler(tables).grant(c));
      case ClusterMetadataCommand.EndLease c ->
          execute(() -> new LeaseCommandHandler(tables).end(c));
      case ClusterMetadataCommand.AbortOpen c ->
          applied(List.of(new LeaseCommandHandler(tables).abortOpen(c)));
      case ClusterMetadataCommand.BeginOpen c ->
          applied(List.of(new ExtentLifecycleHandler(tables).beginOpen(c)));
      case ClusterMetadataCommand.CommitOpen c ->
          applied(List.of(new ExtentLifecycleHandler(tables).commitOpen(c)));
      case ClusterMetadataCommand.CloseExtents c ->
          applied(new ExtentLifecycleHandler(tables).close(c));
      case ClusterMetadataCommand.BeginRecovery c ->
          applied(new ExtentLifecycleHandler(tables).beginRecovery(c));
      case ClusterMetadataCommand.CommitRecovery c ->
          applied(new ExtentLifecycleHandler(tables).commitRecovery(c));
      case ClusterMetadataCommand.BeginErasureCoding c ->
          execute(() -> new StripeCommandHandler(tables).begin(c));
      case ClusterMetadataCommand.FinishErasureCoding c ->
          execute(() -> new StripeCommandHandler(tables).finish(c));
      case ClusterMetadataCommand.AbortErasureCoding c ->
          execute(() -> new StripeCommandHandler(tables).abort(c));
      case ClusterMetadataCommand.MarkLost c ->
          execute(() -> new LostExtentHandler(tables).markLost(c));
      case ClusterMetadataCommand.Salvage c ->
          execute(() -> new LostExtentHandler(tables).salvage(c));
      case ClusterMetadataCommand.AddReplica c ->
          applied(List.of(new ReplicaCommandHandler(tables).add(c)));
      case ClusterMetadataCommand.MarkReplicaCurrent c ->
          applied(List.of(new ReplicaCommandHandler(tables).markCurrent(c)));
      case ClusterMetadataCommand.DropReplica c ->
          applied(List.of(new ReplicaCommandHandler(tables).drop(c)));
    };
  }

  private ClusterMetadataCommandResult changeVolumes(ClusterMetadataCommand.ChangeVolumes command)
      throws ClusterException {
    var earlier = tables.recentChanges.get(command.id());
    if (earlier != null) {
      return new ClusterMetadataCommandResult.Applied(earlier, List.of());
    }
    VolumeChangeHandler.requireVisible(command.change());
    VolumeChangeHandler.commit(tables, command.change(), command.at());
    if (!(command.change() instanceof ClusterVolumeChange.SetHolders)) {
      tables.volumeChangeCount++; // a guest that starts must not make plans stale
    }
    tables.recentChanges.put(command.id(), tables.nextCommandIndex());
    if (tables.recentChanges.size() > MAX_RECENT_CHANGES) {
      tables.recentChanges.pollFirstEntry();
    }
    return applied(List.of());
  }

  private ClusterMetadataCommandResult changeFiles(ClusterMetadataCommand.ChangeFiles command)
      throws ClusterException {
    tables.backups.checkExpiry(command);
    var writer = fileWriter();
    long id = FileChangeHandler.commit(tables, command, loop, writer);
    var reader = new FileNamespaceReader(tables.files.store);
    return appliedToFiles(
        writer,
        List.of(id),
        usesStore(command) ? reader.version(id).map(reader::view).orElse(null) : null);
  }

  private ClusterMetadataCommandResult maintainFiles(
      ClusterMetadataCommand.FileMaintenanceCommand command) throws ClusterException {
    tables.backups.checkExpiry(command);
    var writer = fileWriter();
    new FileMaintenanceHandler(tables, loop, writer).apply(command);
    return appliedToFiles(writer, List.of(), null);
  }

  private FileNamespaceWriter fileWriter() {
    return tables.files.isProtocolActivated
        ? new FileNamespaceWriter(tables.files, tables.nextCommandIndex())
        : new FileNamespaceWriter(tables.files);
  }

  private ClusterMetadataCommandResult appliedToFiles(
      FileNamespaceWriter writer, List<Long> ids, @Nullable FileVersion file) {
    return loop.call(() -> {
      writer.updateHeap();
      return new ClusterMetadataCommandResult.Applied(++tables.commandIndex, ids, file);
    });
  }

  private ClusterMetadataCommandResult execute(CommandAction action) throws ClusterException {
    action.apply();
    return applied(List.of());
  }

  private ClusterMetadataCommandResult applied(List<Long> pids) {
    return new ClusterMetadataCommandResult.Applied(++tables.commandIndex, List.copyOf(pids));
  }

  private interface CommandAction {
    void apply() throws ClusterException;
  }
}
