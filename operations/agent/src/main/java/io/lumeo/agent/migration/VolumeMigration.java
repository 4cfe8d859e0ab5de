package io.lumeo.agent.migration;

import io.lumeo.agent.runs.SnapshotCopyTarget;
import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.NotFound;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.configuration.settings.MigrationSettings;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.settings.SnapshotCopySettings;
import io.lumeo.configuration.settings.VolumeSelector;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeTags;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// A policy that replicates one volume to another pool until a user finishes or cancels it.
///
/// Its progress is derived from the names and tags on both sides and is not stored elsewhere.
public record VolumeMigration(PolicySettings policy, MigrationSettings settings) {
  private static final int MARK_LENGTH = 6;
  private static final int MAX_STEM_LENGTH = 16;

  /// Returns the migration that a policy defines; empty for an ordinary policy.
  public static Optional<VolumeMigration> of(PolicySettings policy) {
    return policy.migration().map(settings -> new VolumeMigration(policy, settings));
  }

  /// The migrations in progress.
  public static List<VolumeMigration> allOf(Configuration configuration) {
    return configuration.policies().stream().flatMap(policy -> of(policy).stream()).toList();
  }

  /// Finds a migration by id.
  ///
  /// @throws NotFound if there is none
  public static VolumeMigration withId(Configuration configuration, String id) throws NotFound {
    return allOf(configuration).stream()
        .filter(migration -> migration.id().equals(id))
        .findFirst()
        .orElseThrow(() ->
            new NotFound("migration '%s' does not exist".formatted(HumanFormat.sanitize(id))));
  }

  /// Checks that a volume is not the target of an unfinished migration.
  ///
  /// @throws StorageException if it is
  public static void checkArrivalFinished(Configuration configuration, Volume volume)
      throws StorageException {
    for (var bringing : allOf(configuration)) {
      if (volume.tags().contains(bringing.tag())) {
        var host = bringing.sourceHost(configuration);
        var system =
            host.location().selectingDirectory().map(StorageAddress::systemOf).orElse(host.name());
        throw new StorageException.Refused(
            "the previous migration of volume %s is not finished".formatted(volume.name()),
            RemedyAction.FINISH_MIGRATION
                .of(system + ":" + bringing.id())
                .withInstruction("finish it first: {command}"));
      }
    }
  }

  /// Generates the id of a new migration. It ends with a random mark, so that nothing that an
  /// earlier migration of the volume has left counts as its own.
  public static String newId(String volume, RandomGenerator random) {
    return "move-%s-%06x".formatted(stem(volume), random.nextInt(1 << (4 * MARK_LENGTH)));
  }

  /// A host that is not configured, with a name that only this migration has.
  static HostSettings ownHost(String id, HostSettings host) {
    return new HostSettings("to-%s-%s".formatted(stem(host.name()), mark(id)), host.location());
  }

  private static String stem(String name) {
    var stem = name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9_-]", "");
    return stem.substring(0, Math.min(stem.length(), MAX_STEM_LENGTH));
  }

  private static String mark(String id) {
    return id.substring(Math.max(0, id.length() - MARK_LENGTH));
  }

  public String id() {
    return policy.id();
  }

  /// The volume as it was called at the start.
  public VolumeSelector source() {
    return policy.volumes().getFirst();
  }

  /// The replication target.
  public SnapshotCopySettings copies() {
    return policy.copies().getFirst();
  }

  /// The SYSTEM of the new volume's address.
  public String targetSystem() {
    return settings.address().orElse(copies().to());
  }

  /// The address that the volume is to have.
  public String destination() {
    var pool = copies().pool().map(name -> name + "/").orElse("");
    return "%s:%s%s".formatted(targetSystem(), pool, settings.name());
  }

  HostSettings sourceHost(Configuration configuration) throws NotFound {
    return host(configuration, source().host().text());
  }

  HostSettings targetHost(Configuration configuration) throws NotFound {
    return settings.host().isPresent() ? settings.host().get() : host(configuration, copies().to());
  }

  private static HostSettings host(Configuration configuration, String name) throws NotFound {
    return configuration.hosts().stream()
        .filter(host -> host.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new NotFound("the configuration has no system '%s'".formatted(name)));
  }

  /// The volume that moves, unless it was deleted.
  public Optional<Volume> volumeIn(Inventory here) {
    return here.volume(settings.volume()).filter(volume -> !VolumeTags.isInTrash(volume.tags()));
  }

  /// The tag of the new volume, and of the snapshot that each side keeps.
  String tag() {
    return "lumeo.migration=" + id();
  }

  /// The tag that the old volume gets just before the commit. It loses it before the draft is
  /// deleted, so with this tag and without a draft the commit has happened.
  String departureTag() {
    return VolumeTags.departed(id());
  }

  boolean isDeparting(Inventory here) {
    return volumeIn(here).filter(volume -> volume.tags().contains(departureTag())).isPresent();
  }

  /// Whether the new volume ever received its final name, regardless of later changes.
  boolean isCommitted(Inventory here, SnapshotCopyTarget there) {
    var draft = draftName(there);
    return createdIn(there).anyMatch(volume -> !volume.name().equals(draft))
        || (isDeparting(here) && createdIn(there).findAny().isEmpty());
  }

  /// The name under which no writer finds the old volume.
  String fencedName(Inventory here, Volume volume) {
    return marked(here, volume.pool(), source().name().text() + "-moved-");
  }

  public boolean isFenced(Inventory here, Volume volume) {
    return volume.name().equals(fencedName(here, volume));
  }

  public boolean isFenced(Inventory here) {
    return volumeIn(here).filter(volume -> isFenced(here, volume)).isPresent();
  }

  /// The name of the new volume until it may be used.
  String draftName(SnapshotCopyTarget there) {
    return marked(there.inventory(), there.pool().uuid(), settings.name() + "-new-");
  }

  /// The new volume, once it may be used and unless another migration has taken it away.
  Optional<Volume> arrivedIn(SnapshotCopyTarget there) {
    return createdIn(there)
        .filter(volume -> !volume.name().equals(draftName(there)))
        .filter(volume -> !VolumeTags.hasDeparted(volume.tags()))
        .findFirst();
  }

  /// The draft or the new volume.
  private Stream<Volume> createdIn(SnapshotCopyTarget there) {
    return there.inventory().volumes().stream()
        .filter(volume ->
            volume.tags().contains(tag())
                && !volume.isSnapshot()
                && !VolumeTags.isInTrash(volume.tags()));
  }

  /// A valid name that ends with the mark.
  String marked(Inventory inventory, String pool, String stem) {
    return inventory.snapshotNames(pool).sanitize(stem + mark(id()));
  }
}
