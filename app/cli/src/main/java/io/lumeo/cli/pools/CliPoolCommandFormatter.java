package io.lumeo.cli.pools;

import io.lumeo.pools.PoolAction;
import io.lumeo.pools.PoolAction.AutoExtend;
import io.lumeo.pools.PoolAction.Clone;
import io.lumeo.pools.PoolAction.Configure;
import io.lumeo.pools.PoolAction.CreateVolume;
import io.lumeo.pools.PoolAction.Delete;
import io.lumeo.pools.PoolAction.ExtendData;
import io.lumeo.pools.PoolAction.ExtendMetadata;
import io.lumeo.pools.PoolAction.Freeze;
import io.lumeo.pools.PoolAction.Message;
import io.lumeo.pools.PoolAction.Quota;
import io.lumeo.pools.PoolAction.Relabel;
import io.lumeo.pools.PoolAction.Resize;
import io.lumeo.pools.PoolAction.RollBack;
import io.lumeo.pools.PoolAction.Snapshot;
import io.lumeo.pools.PoolAction.Snapshots;
import io.lumeo.pools.PoolAction.Trim;
import io.lumeo.pools.PoolAction.UndoCreate;
import io.lumeo.pools.PoolCommandFormatter;
import io.lumeo.storage.naming.SnapshotAliasMapper;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Formats the steps of a pool's plan as `lumeo` commands. Stateless.
public final class CliPoolCommandFormatter implements PoolCommandFormatter {
  /// Called by [java.util.ServiceLoader].
  public CliPoolCommandFormatter() {}

  @Override
  public List<String> format(PoolAction action, List<String> options) {
    var arguments = arguments(action);
    return arguments.isEmpty()
        ? List.of()
        : Stream.of(List.of("lumeo"), arguments, options).flatMap(List::stream).toList();
  }

  private static List<String> arguments(PoolAction action) {
    return switch (action) {
      case CreateVolume a -> {
        var arguments =
            tagged(a.tags(), List.of("volume", "create", a.name(), Long.toString(a.sizeBytes())));
        option(arguments, "--quota", a.quotaBytes());
        option(arguments, "--external-origin", a.externalOrigin());
        yield arguments;
      }
      case Snapshots a -> snapshotArguments(a.snapshots());
      // No command gives a clone a quota.
      case Clone a ->
          a.quotaBytes() == null
              ? tagged(a.tags(), List.of("volume", "clone", a.origin(), a.name()))
              : List.of();
      case UndoCreate a -> deleteArguments(a.snapshot(), a.name());
      case Delete a when VolumeTags.isInTrash(a.tags()) ->
          List.of("trash", "purge", a.name(), "--yes");
      case Delete a -> deleteArguments(a.snapshot(), a.name());
      case Resize a when a.sizeBytes() < a.fromBytes() ->
          List.of("volume", "resize", a.name(), Long.toString(a.sizeBytes()), "--yes");
      case Resize a -> List.of("volume", "resize", a.name(), Long.toString(a.sizeBytes()));
      case Quota a ->
          List.of("volume", "set", a.name(), "--quota", Objects.toString(a.bytes(), "0"));
      case Freeze _, Relabel _ -> List.of();
      case RollBack a ->
          List.of("snapshot", "rollback", a.name(), "--to", a.snapshot(), "--yes", "--no-safety");
      case Trim a -> List.of("volume", "trim", a.name());
      case ExtendData a -> List.of("pool", "extend", "--data-size", Long.toString(a.sizeBytes()));
      case ExtendMetadata a ->
          List.of("pool", "extend", "--meta-size", Long.toString(a.sizeBytes()));
      case Configure a -> optionArguments(a.options());
      case AutoExtend a -> {
        var arguments = new ArrayList<>(List.of("pool", "set"));
        option(arguments, "--auto-extend-at", a.thresholdPercent());
        option(arguments, "--auto-extend-step", a.stepPercent() + "%");
        option(arguments, "--auto-extend-max", a.maximumBytes());
        yield arguments;
      }
      case PoolAction.ClearErrors _ -> List.of("pool", "clear-errors");
      case PoolAction.ResolveDamage _, PoolAction.SetHolders _ -> List.of();
      case Message a -> List.of("pool", "message", a.text());
    };
  }

  /// The command gives all snapshots the same tags, so it shows those they have in common.
  private static List<String> snapshotArguments(List<Snapshot> snapshots) {
    var arguments = new ArrayList<>(List.of("snapshot", "create"));
    var tags = new TreeSet<>(snapshots.getFirst().tags());
    for (var snapshot : snapshots) {
      arguments.addAll(
          List.of(snapshot.origin(), SnapshotAliasMapper.nameOf(snapshot.name(), snapshot.tags())));
      tags.retainAll(snapshot.tags());
    }
    return tagged(tags, arguments);
  }

  private static List<String> deleteArguments(boolean isSnapshot, String name) {
    return List.of(isSnapshot ? "snapshot" : "volume", "delete", name, "--now", "--yes");
  }

  private static List<String> optionArguments(Change.SetPoolOptions options) {
    var arguments = new ArrayList<>(List.of("pool", "set"));
    option(
        arguments,
        "--discard",
        "nopassdown".equals(options.discards()) ? "no-passdown" : options.discards());
    option(arguments, "--low-water", options.lowWaterBytes());
    option(arguments, "--auto-extend-step", options.autoExtendStepBytes());
    option(arguments, "--auto-extend-max", options.autoExtendMaximumBytes());
    option(arguments, "--zero-new-blocks", options.zeroNewBlocks());
    option(arguments, "--error-if-no-space", options.errorIfNoSpace());
    option(arguments, "--no-space-timeout", options.noSpaceTimeoutSeconds());
    option(arguments, "--reserve-space", options.reserveSpace());
    option(arguments, "--commit-period", options.commitPeriodSeconds());
    option(arguments, "--read-only", options.readOnly());
    return arguments;
  }

  private static void option(List<String> arguments, String name, @Nullable Object value) {
    if (value != null) {
      arguments.addAll(List.of(name, value.toString()));
    }
  }

  private static List<String> tagged(Collection<String> tags, List<String> arguments) {
    var all = new ArrayList<>(arguments);
    // The command adds reserved tags automatically and rejects them as user input.
    new TreeSet<>(VolumeTags.withoutReserved(tags)).forEach(tag -> option(all, "--tag", tag));
    return all;
  }
}
