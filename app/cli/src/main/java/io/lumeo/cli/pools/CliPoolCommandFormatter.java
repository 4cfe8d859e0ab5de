package io.lumeo.cli.pools;

import io.lumeo.cli.ProgramInvocation;
import io.lumeo.pools.PoolAction;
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
import io.lumeo.storage.property.PropertyTable;
import io.lumeo.storage.property.PropertyTags;
import io.lumeo.storage.property.PropertyValues;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Formats the steps of a pool's plan as commands that work in the user's shell. Stateless.
public final class CliPoolCommandFormatter implements PoolCommandFormatter {
  private final ProgramInvocation invocation;

  /// Called by [java.util.ServiceLoader].
  public CliPoolCommandFormatter() {
    this(ProgramInvocation.current());
  }

  public CliPoolCommandFormatter(ProgramInvocation invocation) {
    this.invocation = invocation;
  }

  @Override
  public List<String> format(PoolAction action, List<String> options) {
    var arguments = arguments(action);
    return arguments.isEmpty()
        ? List.of()
        : Stream.of(invocation.program(false), arguments, options).flatMap(List::stream).toList();
  }

  private static List<String> arguments(PoolAction action) {
    return switch (action) {
      case CreateVolume a -> {
        var arguments =
            tagged(a.tags(), List.of("volume", "create", a.name(), Long.toString(a.sizeBytes())));
        option(arguments, "-O", a.quotaBytes() == null ? null : quota(a.quotaBytes()));
        option(arguments, "--external-origin", a.externalOrigin());
        yield arguments;
      }
      case Snapshots a -> snapshotArguments(a.snapshots());
      case Clone a -> {
        var arguments = tagged(a.tags(), List.of("volume", "clone", a.origin(), a.name()));
        option(arguments, "-O", a.quotaBytes() == null ? null : quota(a.quotaBytes()));
        yield arguments;
      }
      case UndoCreate a -> deleteArguments(a.snapshot(), a.name());
      case Delete a when VolumeTags.isInTrash(a.tags()) ->
          List.of("trash", "purge", a.name(), "--yes");
      case Delete a -> deleteArguments(a.snapshot(), a.name());
      case Resize a when a.sizeBytes() < a.fromBytes() ->
          List.of("volume", "resize", a.name(), Long.toString(a.sizeBytes()), "--yes");
      case Resize a -> List.of("volume", "resize", a.name(), Long.toString(a.sizeBytes()));
      case Quota a ->
          List.of("volume", "set", a.name(), quota(Objects.requireNonNullElse(a.bytes(), 0L)));
      case Freeze _, Relabel _ -> List.of();
      case RollBack a ->
          List.of("snapshot", "rollback", a.name(), "--to", a.snapshot(), "--yes", "--no-safety");
      case Trim a -> List.of("volume", "trim", a.name());
      case ExtendData a -> List.of("pool", "extend", "--data-size", Long.toString(a.sizeBytes()));
      case ExtendMetadata a ->
          List.of("pool", "extend", "--meta-size", Long.toString(a.sizeBytes()));
      case Configure a ->
          Stream.concat(Stream.of("pool", "set"), a.properties().assignments().stream()).toList();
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

  private static String quota(long bytes) {
    return PropertyValues.of(PropertyTable.QUOTA, bytes).toString();
  }

  private static void option(List<String> arguments, String name, @Nullable Object value) {
    if (value != null) {
      arguments.addAll(List.of(name, value.toString()));
    }
  }

  private static List<String> tagged(Collection<String> tags, List<String> arguments) {
    var all = new ArrayList<>(arguments);
    // The command adds reserved tags automatically and rejects them as user input.
    new TreeSet<>(VolumeTags.withoutReserved(tags))
        .stream()
            .filter(tag -> !PropertyTags.isProperty(tag))
            .forEach(tag -> option(all, "--tag", tag));
    PropertyTags.decode(tags).assignments().forEach(value -> option(all, "-O", value));
    return all;
  }
}
