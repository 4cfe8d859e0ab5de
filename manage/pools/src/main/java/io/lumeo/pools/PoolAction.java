package io.lumeo.pools;

import io.lumeo.storage.OwnTags;
import io.lumeo.storage.Words;
import io.lumeo.thin.Progress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// One operation on a pool: its command line, its execution and its postcondition. Existing volumes
/// are identified by uuid; the name is the one they have afterwards.
sealed interface PoolAction {

  /// The words of the command that does the same, without those that name the pool; empty when no
  /// command does.
  List<String> words();

  /// Why it cannot be done any more as it was planned, or empty when it can.
  Optional<String> hindrance(PoolState now);

  /// Whether it is so already. False of what leaves no trace.
  boolean isDone(PoolState now);

  /// The names of the volumes that it makes, removes or may give another size.
  default List<String> affected() {
    return List.of();
  }

  /// Does it.
  ///
  /// @return what is to be said of it besides what was expected; empty for nothing
  String run(VolumeService pool, Progress progress) throws IOException;

  /// Makes an empty volume. Its tags say which plan it was.
  record CreateVolume(
      String name,
      long sizeBytes,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      @Nullable String externalOrigin,
      String plan)
      implements PoolAction {
    @Override
    public List<String> words() {
      var words = tagged(tags, "volume", "create", name, Long.toString(sizeBytes));
      option(words, "--quota", quotaBytes);
      option(words, "--external-origin", externalOrigin);
      return words;
    }

    @Override
    public List<String> affected() {
      return List.of(name);
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return nameIsTaken(now, name);
    }

    @Override
    public boolean isDone(PoolState now) {
      return now.made(name, plan).isPresent();
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.create(
          new VolumeRequest(name, sizeBytes, List.copyOf(tags), quotaBytes, externalOrigin, null));
      return "";
    }
  }

  /// Takes snapshots at one instant, all or none.
  record Snapshots(List<Snapshot> snapshots, String plan) implements PoolAction {
    /// The command gives all of them the same tags, so it shows those they have in common.
    @Override
    public List<String> words() {
      var words = new ArrayList<>(List.of("snapshot", "create"));
      var tags = new TreeSet<>(snapshots.getFirst().tags());
      for (var snapshot : snapshots) {
        words.addAll(List.of(snapshot.origin(), snapshot.name()));
        tags.retainAll(snapshot.tags());
      }
      return tagged(tags, words.toArray(String[]::new));
    }

    @Override
    public List<String> affected() {
      return snapshots.stream().map(Snapshot::name).toList();
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return snapshots.stream()
          .flatMap(one ->
              nameIsTaken(now, one.name())
                  .or(() -> isAnother(now, one.originUuid(), one.origin()))
                  .stream())
          .findFirst();
    }

    @Override
    public boolean isDone(PoolState now) {
      return snapshots.stream().anyMatch(one -> now.made(one.name(), plan).isPresent());
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.snapshot(
          snapshots.stream()
              .map(one -> new SnapshotRequest(one.name(), one.origin(), List.copyOf(one.tags())))
              .toList());
      return "";
    }
  }

  /// One of [Snapshots].
  record Snapshot(String originUuid, String origin, String name, SortedSet<String> tags) {}

  /// Makes a writable volume of what another holds.
  record Clone(
      String originUuid,
      String origin,
      String name,
      SortedSet<String> tags,
      @Nullable Long quotaBytes,
      String plan)
      implements PoolAction {
    /// No command gives a clone a quota.
    @Override
    public List<String> words() {
      return quotaBytes == null ? tagged(tags, "clone", origin, name) : List.of();
    }

    @Override
    public List<String> affected() {
      return List.of(name);
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return nameIsTaken(now, name).or(() -> isAnother(now, originUuid, origin));
    }

    @Override
    public boolean isDone(PoolState now) {
      return now.made(name, plan).isPresent();
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.create(new VolumeRequest(name, null, List.copyOf(tags), quotaBytes, null, origin));
      return "";
    }
  }

  /// Removes again what the plan made.
  record RemoveMade(String name, boolean snapshot, String plan) implements PoolAction {
    @Override
    public List<String> words() {
      return deletion(snapshot, name);
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return Optional.empty();
    }

    @Override
    public boolean isDone(PoolState now) {
      return now.made(name, plan).isEmpty();
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.delete(name, progress);
      return "";
    }
  }

  /// Removes a volume for good, if it still has the tags that it had when that was decided.
  record Delete(String uuid, String name, boolean snapshot, SortedSet<String> tags)
      implements PoolAction {
    @Override
    public List<String> affected() {
      return List.of(name);
    }

    @Override
    public List<String> words() {
      return OwnTags.isInTrash(tags)
          ? List.of("trash", "purge", name, "--yes")
          : deletion(snapshot, name);
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return isAnother(now, uuid, name).or(() -> hasOtherTags(now, uuid, tags));
    }

    @Override
    public boolean isDone(PoolState now) {
      return now.volume(uuid).isEmpty();
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.delete(name, progress);
      return "";
    }
  }

  /// Gives a volume another size, if it still has the size that was seen.
  record Resize(String uuid, String name, long fromBytes, long sizeBytes) implements PoolAction {
    @Override
    public List<String> words() {
      var size = Long.toString(sizeBytes);
      return sizeBytes < fromBytes
          ? List.of("volume", "resize", name, size, "--yes")
          : List.of("volume", "resize", name, size);
    }

    @Override
    public List<String> affected() {
      return List.of(name);
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return isAnother(now, uuid, name);
    }

    @Override
    public boolean isDone(PoolState now) {
      return now.volume(uuid).filter(volume -> volume.sizeBytes() == sizeBytes).isPresent();
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.change(name, VolumeChange.size(fromBytes, sizeBytes));
      return "";
    }
  }

  /// Sets a volume's quota; 0 is none.
  record Quota(String uuid, String name, long bytes) implements PoolAction {
    @Override
    public List<String> words() {
      return List.of("volume", "set", name, "--quota", Long.toString(bytes));
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return isAnother(now, uuid, name);
    }

    @Override
    public boolean isDone(PoolState now) {
      return now.volume(uuid)
          .filter(volume -> Objects.requireNonNullElse(volume.quotaBytes(), 0L) == bytes)
          .isPresent();
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.change(name, new VolumeChange(null, null, null, bytes, null));
      return "";
    }
  }

  /// Makes a snapshot of a volume itself.
  record Freeze(String uuid, String name) implements PoolAction {
    @Override
    public List<String> words() {
      return List.of();
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return isAnother(now, uuid, name);
    }

    @Override
    public boolean isDone(PoolState now) {
      return now.volume(uuid).filter(VolumeView::isSnapshot).isPresent();
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.change(name, VolumeChange.freeze());
      return "";
    }
  }

  /// Sets a volume's name and tags in one write, if its tags are still those that were seen.
  record Relabel(
      String uuid, String name, SortedSet<String> tags, String newName, SortedSet<String> newTags)
      implements PoolAction {
    @Override
    public List<String> words() {
      return List.of();
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return isAnother(now, uuid, name).or(() -> hasOtherTags(now, uuid, tags));
    }

    @Override
    public boolean isDone(PoolState now) {
      return now.volume(uuid)
          .filter(volume -> volume.name().equals(newName) && newTags.equals(set(volume.tags())))
          .isPresent();
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.change(name, VolumeChange.relabel(newName, newTags));
      return "";
    }
  }

  /// Makes a volume what its snapshot is.
  ///
  /// @param since the pool's snapshot clock when that was planned. A rollback gives both a later
  ///   time in the very transaction that it is made in; nothing else that this plan does gives the
  ///   snapshot one
  record RollBack(String uuid, String name, String snapshotUuid, String snapshot, long since)
      implements PoolAction {
    @Override
    public List<String> affected() {
      return List.of(name);
    }

    @Override
    public List<String> words() {
      return List.of("snapshot", "rollback", name, "--to", snapshot, "--yes");
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return isAnother(now, uuid, name).or(() -> isAnother(now, snapshotUuid, snapshot));
    }

    @Override
    public boolean isDone(PoolState now) {
      return tookPart(now, uuid) && tookPart(now, snapshotUuid);
    }

    private boolean tookPart(PoolState now, String volume) {
      return now.volume(volume).filter(found -> found.snapshotTime() > since).isPresent();
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.rollback(name, snapshot, progress);
      return "";
    }
  }

  /// Gives blocks of zeroes back.
  record Trim(String uuid, String name) implements PoolAction {
    @Override
    public List<String> words() {
      return List.of("volume", "trim", name);
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return isAnother(now, uuid, name);
    }

    @Override
    public boolean isDone(PoolState now) {
      return false;
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      return "%s given back by '%s'"
          .formatted(Words.bytes(pool.trim(name, progress).freedBytes()), name);
    }
  }

  /// Makes the pool's data larger.
  record ExtendData(long sizeBytes) implements PoolAction {
    @Override
    public List<String> words() {
      return List.of("pool", "extend", "--data-size", Long.toString(sizeBytes));
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return Optional.empty();
    }

    @Override
    public boolean isDone(PoolState now) {
      return now.pool().dataSizeBytes() >= sizeBytes;
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.changePool(PoolChange.extension(sizeBytes, null));
      return "";
    }
  }

  /// Makes the pool's metadata larger.
  record ExtendMetadata(long sizeBytes) implements PoolAction {
    @Override
    public List<String> words() {
      return List.of("pool", "extend", "--meta-size", Long.toString(sizeBytes));
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return Optional.empty();
    }

    @Override
    public boolean isDone(PoolState now) {
      return now.pool().metadataSizeBytes() >= sizeBytes;
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.changePool(PoolChange.extension(null, sizeBytes));
      return "";
    }
  }

  /// Sets options of the pool.
  record Configure(PoolChange options) implements PoolAction {
    @Override
    public List<String> words() {
      var words = new ArrayList<>(List.of("pool", "set"));
      var discard = options.discard();
      option(
          words,
          "--discard",
          discard == null ? null : discard.name().toLowerCase(Locale.ROOT).replace('_', '-'));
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

    @Override
    public Optional<String> hindrance(PoolState now) {
      return Optional.empty();
    }

    /// Read-only takes effect at the next opening, so the pool does not show whether it is set.
    @Override
    public boolean isDone(PoolState now) {
      return options.readOnly() == null && !options.isChangeOf(now.pool());
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.changePool(options);
      return "";
    }
  }

  /// Sends the pool one of the kernel's messages.
  record Message(String text) implements PoolAction {
    @Override
    public List<String> words() {
      return List.of("pool", "message", text);
    }

    @Override
    public Optional<String> hindrance(PoolState now) {
      return Optional.empty();
    }

    @Override
    public boolean isDone(PoolState now) {
      return false;
    }

    @Override
    public String run(VolumeService pool, Progress progress) throws IOException {
      pool.message(text);
      return "";
    }
  }

  private static List<String> deletion(boolean isSnapshot, String name) {
    return List.of(isSnapshot ? "snapshot" : "volume", "delete", name, "--now", "--yes");
  }

  private static void option(List<String> words, String name, @Nullable Object value) {
    if (value != null) {
      words.addAll(List.of(name, value.toString()));
    }
  }

  private static List<String> tagged(Collection<String> tags, String... words) {
    var all = new ArrayList<>(List.of(words));
    // The command adds Lumeo's own tags by itself, and refuses them from a person.
    new TreeSet<>(OwnTags.without(tags)).forEach(tag -> all.addAll(List.of("--tag", tag)));
    return all;
  }

  private static Optional<String> nameIsTaken(PoolState now, String name) {
    return now.named(name).map(_ -> "there is a volume '%s' already".formatted(name));
  }

  /// Whatever is called so must still be what was meant.
  private static Optional<String> isAnother(PoolState now, String uuid, String name) {
    var found = now.volume(uuid);
    if (found.isEmpty()) {
      return Optional.of("'%s' is no longer there".formatted(name));
    }
    return found.get().name().equals(name)
        ? Optional.empty()
        : Optional.of("'%s' is called '%s' now".formatted(name, found.get().name()));
  }

  private static Optional<String> hasOtherTags(PoolState now, String uuid, SortedSet<String> tags) {
    return now.volume(uuid)
        .filter(volume -> !tags.equals(set(volume.tags())))
        .map(volume -> "'%s' has other tags now".formatted(volume.name()));
  }

  private static SortedSet<String> set(Collection<String> tags) {
    return new TreeSet<>(tags);
  }
}
