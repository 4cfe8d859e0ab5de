package io.lumeo.agent.runs;

import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.CopySettings;
import io.lumeo.configuration.MigrationSettings;
import io.lumeo.configuration.PolicySettings;
import io.lumeo.configuration.Selector;
import io.lumeo.storage.ChangeLocks;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.OwnTags;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.Volume;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// A policy that copies one volume to another pool until somebody finishes or cancels it.
///
/// How far it has come is read from the names and tags on both sides, and kept nowhere else.
public record Migration(PolicySettings policy, MigrationSettings settings) {
  private static final int MARK_LENGTH = 6;
  private static final int LONGEST_STEM = 16;

  /// Empty for an ordinary policy.
  public static Optional<Migration> of(PolicySettings policy) {
    return policy.migration().map(settings -> new Migration(policy, settings));
  }

  /// Those that are under way.
  public static List<Migration> allOf(Configuration configuration) {
    return configuration.policies().stream().flatMap(policy -> of(policy).stream()).toList();
  }

  /// The id of a new one. It ends with a random mark, so that nothing that an earlier migration of
  /// the volume has left counts as its own.
  public static String newId(String volume, RandomGenerator random) {
    var stem = volume.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9_-]", "");
    return "move-%s-%06x"
        .formatted(
            stem.substring(0, Math.min(stem.length(), LONGEST_STEM)),
            random.nextInt(1 << (4 * MARK_LENGTH)));
  }

  public String id() {
    return policy.id();
  }

  /// The volume as it was called at the start.
  public Selector source() {
    return policy.volumes().getFirst();
  }

  /// Where it goes.
  public CopySettings copies() {
    return policy.copies().getFirst();
  }

  /// Takes the lock that the agent and commands hold while they carry its snapshots.
  ///
  /// @return empty if somebody has it
  public Optional<ChangeLocks.Held> lockIfFree(Configuration configuration) throws StorageFailure {
    return new ChangeLocks(configuration.state()).takeIfFree(id(), id());
  }

  /// The volume that moves, unless it was deleted.
  Optional<Volume> volumeIn(Inventory here) {
    return here.volume(settings.volume()).filter(volume -> !OwnTags.isInTrash(volume.tags()));
  }

  /// The tag of the new volume, and of the snapshot that each side keeps.
  String tag() {
    return "lumeo.migration=" + id();
  }

  /// The name under which no writer finds the old volume.
  String fencedName(Inventory here, Volume volume) {
    return marked(here, volume.pool(), source().name().text() + "-moved-");
  }

  boolean isFenced(Inventory here, Volume volume) {
    return volume.name().equals(fencedName(here, volume));
  }

  /// The name of the new volume until it may be used.
  String draftName(CopyTarget there) {
    return marked(there.inventory(), there.pool().uuid(), settings.name() + "-new-");
  }

  /// The new volume, once it may be used.
  Optional<Volume> arrivedIn(CopyTarget there) {
    return there.inventory().volumes().stream()
        .filter(volume ->
            volume.tags().contains(tag())
                && !volume.isSnapshot()
                && !OwnTags.isInTrash(volume.tags())
                && !volume.name().equals(draftName(there)))
        .findFirst();
  }

  /// A valid name that ends with the mark.
  String marked(Inventory inventory, String pool, String stem) {
    var mark = id().substring(Math.max(0, id().length() - MARK_LENGTH));
    return inventory.snapshotNames(pool).safe(stem + mark);
  }
}
