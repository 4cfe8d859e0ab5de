package io.lumeo.pools;

import io.lumeo.storage.Change;
import io.lumeo.storage.FlatNamespace;
import io.lumeo.storage.OwnTags;
import io.lumeo.thin.Volume;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One commit of the engine, as a step of a plan; [OpenPool#run] executes it. Existing volumes are
/// identified by uuid, and their names are those at planning time. `plan` is the id in the tags of
/// a new volume, by which a plan recognizes what it made.
///
/// Journals store these records, so their components are a file format.
sealed interface PoolAction {
  record CreateVolume(
      String name,
      long sizeBytes,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin,
      String plan)
      implements PoolAction {}

  /// Takes snapshots at one instant, all or none.
  record Snapshots(List<Snapshot> snapshots, String plan) implements PoolAction {}

  /// One of [Snapshots].
  record Snapshot(String originUuid, String origin, String name, SortedSet<String> tags) {}

  record Clone(
      String originUuid,
      String origin,
      String name,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      String plan)
      implements PoolAction {}

  /// Removes again what the plan made.
  record RemoveMade(String name, boolean snapshot, String plan) implements PoolAction {}

  /// Removes a volume for good, if it still has these tags.
  record Delete(String uuid, String name, boolean snapshot, SortedSet<String> tags)
      implements PoolAction {}

  record Resize(String uuid, String name, long fromBytes, long sizeBytes) implements PoolAction {}

  /// Sets a volume's quota; null is none.
  record Quota(String uuid, String name, @Nullable Long bytes) implements PoolAction {}

  /// Turns a volume into a snapshot.
  record Freeze(String uuid, String name) implements PoolAction {}

  /// Sets a volume's name and tags in one write, if it still has `tags`.
  record Relabel(
      String uuid, String name, SortedSet<String> tags, String newName, SortedSet<String> newTags)
      implements PoolAction {}

  /// Gives a volume the content of a snapshot.
  ///
  /// @param since the pool's snapshot clock at planning time. A rollback gives volume and snapshot
  ///   a later time in its own transaction; no other step of the plan gives the snapshot one
  record RollBack(String uuid, String name, String snapshotUuid, String snapshot, long since)
      implements PoolAction {}

  record Trim(String uuid, String name) implements PoolAction {}

  record ExtendData(long sizeBytes) implements PoolAction {}

  record ExtendMetadata(long sizeBytes) implements PoolAction {}

  record Configure(Change.SetPoolOptions options) implements PoolAction {}

  /// Sends the pool one of the kernel's messages.
  record Message(String text) implements PoolAction {}

  /// The arguments of the command that does the same, without those that name the pool; empty if no
  /// command does.
  default List<String> words() {
    return switch (this) {
      case CreateVolume a -> {
        var words =
            tagged(a.tags(), List.of("volume", "create", a.name(), Long.toString(a.sizeBytes())));
        option(words, "--quota", a.quotaBytes());
        option(words, "--external-origin", a.externalOrigin());
        yield words;
      }
      case Snapshots a -> snapshotWords(a.snapshots());
      // No command gives a clone a quota.
      case Clone a ->
          a.quotaBytes() == null
              ? tagged(a.tags(), List.of("clone", a.origin(), a.name()))
              : List.of();
      case RemoveMade a -> deleteWords(a.snapshot(), a.name());
      case Delete a when OwnTags.isInTrash(a.tags()) ->
          List.of("trash", "purge", a.name(), "--yes");
      case Delete a -> deleteWords(a.snapshot(), a.name());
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
      case Configure a -> optionWords(a.options());
      case Message a -> List.of("pool", "message", a.text());
    };
  }

  /// Whether its effect is there. False for actions that leave no trace.
  default boolean isDone(PoolState now) {
    return switch (this) {
      case CreateVolume a -> now.made(a.name(), a.plan()).isPresent();
      case Snapshots a ->
          newNames().stream().anyMatch(name -> now.made(name, a.plan()).isPresent());
      case Clone a -> now.made(a.name(), a.plan()).isPresent();
      case RemoveMade a -> now.made(a.name(), a.plan()).isEmpty();
      case Delete a -> now.volume(a.uuid()).isEmpty();
      case Resize a -> now.has(a.uuid(), volume -> volume.sizeBytes() == a.sizeBytes());
      case Quota a -> now.has(a.uuid(), volume -> Objects.equals(volume.quotaBytes(), a.bytes()));
      case Freeze a -> now.has(a.uuid(), Volume::isSnapshot);
      case Relabel a ->
          now.has(
              a.uuid(),
              volume -> volume.name().equals(a.newName()) && volume.tags().equals(a.newTags()));
      case RollBack a ->
          Stream.of(a.uuid(), a.snapshotUuid())
              .allMatch(uuid -> now.has(uuid, volume -> now.snapshotTime(volume) > a.since()));
      case ExtendData a -> now.pool().status().dataTotalBytes() >= a.sizeBytes();
      case ExtendMetadata a -> now.pool().status().metadataTotalBytes() >= a.sizeBytes();
      case Configure a -> PoolOptionChanges.isInEffect(a.options(), now.pool());
      case Trim _, Message _ -> false;
    };
  }

  /// The names of the volumes that it creates.
  default List<String> newNames() {
    return switch (this) {
      case CreateVolume a -> List.of(a.name());
      case Snapshots a -> a.snapshots().stream().map(Snapshot::name).toList();
      case Clone a -> List.of(a.name());
      default -> List.of();
    };
  }

  /// Why it can no longer run as planned; empty if it can. Asked only in plans of several steps: a
  /// single step is planned again right before it runs.
  default Optional<String> hindrance(PoolState now) {
    return switch (this) {
      case Snapshots a ->
          a.snapshots().stream()
              .flatMap(one ->
                  taken(now, one.name())
                      .or(() -> moved(now, one.originUuid(), one.origin()))
                      .stream())
              .findFirst();
      case Delete a -> moved(now, a.uuid(), a.name()).or(() -> retagged(now, a.uuid(), a.tags()));
      case Relabel a -> moved(now, a.uuid(), a.name()).or(() -> retagged(now, a.uuid(), a.tags()));
      case Freeze a -> moved(now, a.uuid(), a.name());
      case RollBack a ->
          moved(now, a.uuid(), a.name()).or(() -> moved(now, a.snapshotUuid(), a.snapshot()));
      case CreateVolume _,
          Clone _,
          RemoveMade _,
          Resize _,
          Quota _,
          Trim _,
          ExtendData _,
          ExtendMetadata _,
          Configure _,
          Message _ ->
          throw new AssertionError(this + " is no step of a longer plan");
    };
  }

  /// The command gives all snapshots the same tags, so it shows those they have in common.
  private static List<String> snapshotWords(List<Snapshot> snapshots) {
    var words = new ArrayList<>(List.of("snapshot", "create"));
    var tags = new TreeSet<>(snapshots.getFirst().tags());
    for (var snapshot : snapshots) {
      words.addAll(
          List.of(snapshot.origin(), FlatNamespace.nameOf(snapshot.name(), snapshot.tags())));
      tags.retainAll(snapshot.tags());
    }
    return tagged(tags, words);
  }

  private static List<String> deleteWords(boolean isSnapshot, String name) {
    return List.of(isSnapshot ? "snapshot" : "volume", "delete", name, "--now", "--yes");
  }

  private static List<String> optionWords(Change.SetPoolOptions options) {
    var words = new ArrayList<>(List.of("pool", "set"));
    option(
        words,
        "--discard",
        "nopassdown".equals(options.discards()) ? "no-passdown" : options.discards());
    option(words, "--low-water", options.lowWaterBytes());
    option(words, "--auto-extend-step", options.autoExtendStepBytes());
    option(words, "--auto-extend-max", options.autoExtendMaximumBytes());
    option(words, "--zero-new-blocks", options.zeroNewBlocks());
    option(words, "--error-if-no-space", options.errorIfNoSpace());
    option(words, "--no-space-timeout", options.noSpaceTimeoutSeconds());
    option(words, "--commit-period", options.commitPeriodSeconds());
    option(words, "--read-only", options.readOnly());
    return words;
  }

  private static void option(List<String> words, String name, @Nullable Object value) {
    if (value != null) {
      words.addAll(List.of(name, value.toString()));
    }
  }

  private static List<String> tagged(Collection<String> tags, List<String> words) {
    var all = new ArrayList<>(words);
    // The command adds Lumeo's own tags by itself, and refuses them from a person.
    new TreeSet<>(OwnTags.without(tags)).forEach(tag -> option(all, "--tag", tag));
    return all;
  }

  private static Optional<String> taken(PoolState now, String name) {
    return now.named(name).map(_ -> "there is a volume '%s' already".formatted(name));
  }

  /// A volume that was renamed since is wanted by somebody.
  private static Optional<String> moved(PoolState now, String uuid, String name) {
    var found = now.volume(uuid);
    if (found.isEmpty()) {
      return Optional.of("'%s' is no longer there".formatted(name));
    }
    return found
        .filter(volume -> !volume.name().equals(name))
        .map(volume -> "'%s' is called '%s' now".formatted(name, volume.name()));
  }

  private static Optional<String> retagged(PoolState now, String uuid, SortedSet<String> tags) {
    return now.volume(uuid)
        .filter(volume -> !tags.equals(volume.tags()))
        .map(volume -> "'%s' has other tags now".formatted(volume.name()));
  }
}
