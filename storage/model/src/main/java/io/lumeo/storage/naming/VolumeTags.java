package io.lumeo.storage.naming;

import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.holder.LegacyHolderTags;
import io.lumeo.common.Sha256;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.problem.Message;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.TrashPlanner;
import io.lumeo.storage.property.PropertyTags;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Builds and parses Lumeo's internal volume tags. They are stored with the volume, by LVM or in
/// the pool's catalog, so they survive a rename, a move to another host and the loss of Lumeo's
/// state.
public final class VolumeTags {
  /// Marks a volume that Lumeo created. Policies delete only such volumes; on LVM, so do all
  /// commands.
  public static final String MANAGED = "lumeo.managed";

  /// Marks a clone, which LVM does not distinguish from a snapshot.
  public static final String CLONE = "lumeo.clone";

  /// Marks a volume that was read-only when it was moved to the trash.
  public static final String TRASH_READ_ONLY = "lumeo.trash-read-only";

  /// Marks the temporary clone of an inspection.
  public static final String VERIFY = "lumeo.verify";

  /// Marks the old metadata of a repaired pool.
  public static final String REPAIRED = "lumeo.repaired";

  /// A copy that was found to differ from its source snapshot. It no longer counts as a copy, and
  /// no policy deletes it: the source may be the one that changed.
  public static final String DIVERGED = "lumeo.diverged";

  /// Marks a snapshot of a volume that was in use and could not be frozen. It has what the volume
  /// would have had after a power failure.
  public static final String CRASH_CONSISTENT = "lumeo.crash-consistent";

  /// Marks a [crash-consistent][#CRASH_CONSISTENT] snapshot whose volume should have been frozen.
  public static final String FREEZE_FAILED = "lumeo.freeze-failed";

  /// Marks a snapshot for which the virtual machine that uses the volume was frozen or shut off.
  public static final String QUIESCED = "lumeo.quiesced";

  /// Marks a snapshot that a recovery needs only until it has restored all volumes.
  public static final String RECOVERY_BASE = "lumeo.recovery-base";

  /// Marks data that has zeroes or wrong bytes where its source was damaged. It [follows that
  /// data][#ofContent] until a user removes it.
  public static final String SALVAGED = "lumeo.salvaged";

  /// Marks an [encrypted][#encrypted] volume that has no key, and whose clients can write plaintext
  /// to it. A driver derives it from the volume's header; it is not stored.
  public static final String KEYLESS = "lumeo.keyless";

  /// Marks a [keyless][#KEYLESS] volume whose header a client has overwritten.
  public static final String PLAINTEXT = "lumeo.plaintext";

  private static final String BACKUP = "lumeo.backup=";
  private static final String BACKUP_HISTORY = "lumeo.backup-history=";
  private static final String RESTORED = "lumeo.restored=";
  private static final String TAKEN_FOR = "lumeo.taken-for=";
  private static final String DRILL = "lumeo.drill=";
  private static final String FINGERPRINT = "lumeo.fingerprint=";
  private static final String SECTOR_SIZE = "lumeo.sector-size=";
  private static final String INCOMPLETE_COPY = "lumeo.arriving=";
  private static final String NO_BASE = "nothing";
  private static final String COPY = "lumeo.copy=";
  private static final String SAME_AS = "lumeo.same-as=";
  private static final String FROM = "lumeo.from=";
  private static final String CONTENT = "lumeo.content=";
  private static final String RUN = "lumeo.run=";
  private static final String ORIGIN = "lumeo.origin=";
  private static final String CREATED = "lumeo.created=";
  private static final String IDENTITY = "lumeo.id=";
  private static final String SEQUENCE = "lumeo.sequence=";
  private static final String SOURCE_SEQUENCE = "lumeo.source-sequence=";
  private static final String TRASH = "lumeo.trash=";
  private static final String TRASH_UNTIL = "lumeo.trash-until=";
  private static final String HOLD = "lumeo.hold=";
  private static final String POLICY = "lumeo.policy=";
  private static final String INSTALLATION = "lumeo.installation=";
  private static final String DEPARTED = "lumeo.departed=";
  private static final String ENCRYPTED = "lumeo.encrypted=";
  private static final String KEY_FILE = "lumeo.key-file=";

  /// Releases 0.2.0 and 0.3.0 set it at a rollback. Nothing reads it.
  private static final String GENERATION = "lumeo.generation=";

  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,18}");

  private VolumeTags() {}

  /// The tag of a volume created by this plan.
  public static String planTag(PlanId plan) {
    return RUN + plan;
  }

  /// The tag that records the origin of a snapshot or clone, which LVM forgets after a merge.
  public static String origin(String uuid) {
    return ORIGIN + uuid;
  }

  /// The tag that stores [io.lumeo.storage.Volume.Attributes#sequence] where the system has no
  /// counter of its own.
  public static String sequence(long number) {
    return SEQUENCE + number;
  }

  /// The number in the tag of [#sequence].
  public static Optional<Long> sequenceIn(Collection<String> tags) {
    return numberOf(SEQUENCE, tags);
  }

  /// The tag of a copy that records the [sequence][Timeline#sequenceOf] of the original snapshot.
  public static String sourceSequence(long number) {
    return SOURCE_SEQUENCE + number;
  }

  /// The number in the tag of [#sourceSequence].
  public static Optional<Long> sourceSequenceIn(Collection<String> tags) {
    return numberOf(SOURCE_SEQUENCE, tags);
  }

  private static Optional<Long> numberOf(String key, Collection<String> tags) {
    return valueOf(key, tags).filter(NUMBER.asMatchPredicate()).map(Long::valueOf);
  }

  /// The tag of the replacement that a rollback creates for the volume or snapshot with this uuid.
  public static String identity(String uuid) {
    return IDENTITY + uuid;
  }

  /// The uuid in the tag of [#identity].
  public static Optional<String> identityIn(Collection<String> tags) {
    return valueOf(IDENTITY, tags);
  }

  /// The tag of a copy of this snapshot from another system.
  public static String copy(String snapshotUuid) {
    return COPY + snapshotUuid;
  }

  /// The tag of an incomplete copy, which records its base.
  ///
  /// @param base the base's UUID on the source, its own UUID if it is not a copy, or null if the
  ///   copy started empty
  public static String incompleteCopy(@Nullable String base) {
    return INCOMPLETE_COPY + (base == null ? NO_BASE : base);
  }

  /// The tag of a migrated volume's snapshot that has the same content as this snapshot on the old
  /// system.
  public static String sameAs(String snapshotUuid) {
    return SAME_AS + snapshotUuid;
  }

  /// The uuid in the tag of [#sameAs].
  public static Optional<String> sameAsIn(Collection<String> tags) {
    return valueOf(SAME_AS, tags);
  }

  /// The creation time, to the second, of the snapshot that this one copies or replaces.
  public static String created(Instant at) {
    return CREATED + at.getEpochSecond();
  }

  /// The tag of a trashed volume, which records its former name.
  public static String trash(String name) {
    return TRASH + name;
  }

  /// The tag with a trashed volume's expiry time, to the second.
  public static String trashUntil(Instant expiry) {
    return TRASH_UNTIL + expiry.getEpochSecond();
  }

  /// The tag of a volume created by this Lumeo installation; several may manage one host.
  public static String installation(String id) {
    return INSTALLATION + id;
  }

  /// The tag of a volume that its clients encrypt. It has the size of the LUKS header, and cannot
  /// be removed.
  public static String encrypted(int headerBytes) {
    return ENCRYPTED + headerBytes;
  }

  /// The size in the tag of [#encrypted], in bytes.
  public static Optional<Integer> luksHeaderBytesIn(Collection<String> tags) {
    return valueOf(ENCRYPTED, tags)
        .filter(bytes -> bytes.matches("[0-9]{1,8}"))
        .map(Integer::valueOf);
  }

  /// Whether a volume has the tag of [#encrypted].
  public static boolean isEncrypted(Collection<String> tags) {
    return valueOf(ENCRYPTED, tags).isPresent();
  }

  /// Whether lists call a volume encrypted: it was created so, and cannot have plaintext.
  public static boolean isListedAsEncrypted(Collection<String> tags) {
    return isEncrypted(tags) && !tags.contains(KEYLESS);
  }

  /// The tag with the host path of an encrypted volume's key file.
  public static String keyFile(String path) {
    return KEY_FILE + path;
  }

  /// The host path of an encrypted volume's key file, if recorded.
  public static Optional<String> keyFileIn(Collection<String> tags) {
    return valueOf(KEY_FILE, tags);
  }

  /// The node name in the tag with which 0.2.0 restricted a cluster volume to one gateway.
  public static Optional<String> attachedToIn(Collection<String> tags) {
    return valueOf(LegacyHolderTags.ATTACHED_TO, tags);
  }

  /// Tags as one installation sees them. On another installation's volumes, policy and trash tags
  /// get that one's id appended, `web@3f2a…`, so that nothing here acts on them.
  public static SortedSet<String> scopedTo(String installation, SortedSet<String> tags) {
    var other = foreignInstallation(installation, tags);
    return other.isEmpty()
        ? tags
        : tags.stream()
            .map(tag ->
                tag.startsWith(POLICY) || tag.startsWith(TRASH_UNTIL)
                    ? tag + "@" + other.get()
                    : tag)
            .collect(Collectors.toCollection(TreeSet::new));
  }

  /// The installation that created the volume, unless it is the given one.
  public static Optional<String> foreignInstallation(String installation, Collection<String> tags) {
    return valueOf(INSTALLATION, tags).filter(creator -> !creator.equals(installation));
  }

  /// The tag of a hold, which prevents policies from deleting the volume.
  public static String hold(String holder) {
    return HOLD + holder;
  }

  /// Whether the volume has a hold.
  public static boolean isHeld(Collection<String> tags) {
    return valueOf(HOLD, tags).isPresent();
  }

  /// The name of the first holder.
  public static Optional<String> holderIn(Collection<String> tags) {
    return valueOf(HOLD, tags);
  }

  /// The tag that records the source volume of a copy.
  ///
  /// @param volume its name on the source system: `vg0/home`
  public static String copiedFrom(String system, String volume) {
    return FROM + system + ":" + volume;
  }

  /// The source volume of a copy: `alpha:vg0/home`.
  public static Optional<String> copiedFromIn(Collection<String> tags) {
    return valueOf(FROM, tags);
  }

  /// The unqualified name of a copy's source volume: `home`.
  public static Optional<String> copiedVolumeIn(Collection<String> tags) {
    return copiedFromIn(tags)
        .map(from -> from.substring(Math.max(from.lastIndexOf(':'), from.lastIndexOf('/')) + 1));
  }

  /// The tag of a volume that records its last good backup at one destination.
  ///
  /// @param takenAt the creation time of the snapshot that was backed up
  public static String lastBackup(String destination, Instant takenAt) {
    return BACKUP + destination + ":" + takenAt.getEpochSecond();
  }

  /// The time in the [#lastBackup] tag of one destination.
  public static Optional<Instant> lastBackupIn(Collection<String> tags, String destination) {
    return instantOf(BACKUP + destination + ":", tags);
  }

  /// The latest time in any [#lastBackup] tag.
  public static Optional<Instant> lastBackupIn(Collection<String> tags) {
    return tags.stream()
        .filter(tag -> tag.startsWith(BACKUP))
        .flatMap(tag -> instantOf(tag.substring(0, tag.indexOf(':') + 1), List.of(tag)).stream())
        .max(Comparator.naturalOrder());
  }

  /// The tag of a recovered volume that continues the backups of the volume with this UUID.
  public static String backupHistory(String uuid) {
    return BACKUP_HISTORY + uuid;
  }

  /// The UUID in the tag of [#backupHistory].
  public static Optional<String> backupHistoryIn(Collection<String> tags) {
    return valueOf(BACKUP_HISTORY, tags);
  }

  /// The tag of a volume that was created from the backup with this ID.
  public static String restoredFrom(String backup) {
    return RESTORED + backup;
  }

  /// The tag of a snapshot that a command took only in order to send it to a destination.
  ///
  /// @param name of the snapshot, so that the tag no longer matches after a rename
  public static String takenFor(String destination, String name) {
    return TAKEN_FOR + Sha256.hex(destination + " " + name).substring(0, 16);
  }

  /// Whether a tag is backed up and restored with its volume: a user or a container plug-in has set
  /// it. A client's grant is excluded, because restoring a backup must not undo the revocation of a
  /// certificate.
  public static boolean isRestorable(String tag) {
    return !isInternal(tag)
        || isPluginTag(tag)
        || VolumeGrant.parse(tag).filter(it -> it.key() == null).isPresent();
  }

  /// Whether the CSI driver or the Docker plug-in has set a tag.
  public static boolean isPluginTag(String tag) {
    return Stream.of("lumeo.csi.", "lumeo.docker.").anyMatch(tag::startsWith);
  }

  /// The tag of the temporary volume of a restore drill.
  public static String drill(String owner) {
    return DRILL + owner;
  }

  /// The tag of a copy whose source identifies its content by a checksum.
  public static String content(String checksum) {
    return CONTENT + checksum;
  }

  /// The checksum in the tag of [#content].
  public static Optional<String> contentIn(Collection<String> tags) {
    return valueOf(CONTENT, tags);
  }

  /// The tag of a copy whose content was written for another sector size than its pool has.
  public static String sectorSize(int bytes) {
    return SECTOR_SIZE + bytes;
  }

  /// Those of a volume's tags that describe its data, and so pass to every snapshot, clone and
  /// copy.
  public static SortedSet<String> ofContent(Collection<String> tags) {
    var own = new TreeSet<String>();
    if (!tags.contains(PLAINTEXT)) {
      luksHeaderBytesIn(tags).map(VolumeTags::encrypted).ifPresent(own::add);
    }
    if (tags.contains(SALVAGED)) {
      own.add(SALVAGED);
    }
    return own;
  }

  /// The tags of a new snapshot or clone: `tags`, those [of its source's data][#ofContent], and its
  /// source's [#sectorSize] unless they name one.
  public static SortedSet<String> withInherited(
      Collection<String> tags, Collection<String> sourceTags) {
    var all = new TreeSet<>(tags);
    sectorSizeIn(tags)
        .or(() -> sectorSizeIn(sourceTags))
        .map(VolumeTags::sectorSize)
        .ifPresent(all::add);
    all.addAll(ofContent(sourceTags));
    return all;
  }

  /// The size in the tag of [#sectorSize], in bytes.
  public static Optional<Integer> sectorSizeIn(Collection<String> tags) {
    return valueOf(SECTOR_SIZE, tags)
        .filter(bytes -> bytes.matches("[0-9]{3,5}"))
        .map(Integer::valueOf);
  }

  /// The tag with a checksum of those blocks of a copy that could be overwritten in place.
  public static String fingerprint(String checksum) {
    return FINGERPRINT + checksum;
  }

  /// The checksum in the tag of [#fingerprint].
  public static Optional<String> fingerprintIn(Collection<String> tags) {
    return valueOf(FINGERPRINT, tags);
  }

  /// The tag of a volume that a migration has replaced.
  public static String departed(String migration) {
    return DEPARTED + migration;
  }

  /// Whether a migration has replaced the volume.
  public static boolean hasDeparted(Collection<String> tags) {
    return valueOf(DEPARTED, tags).isPresent();
  }

  /// Whether the volume belongs to a policy.
  public static boolean hasPolicy(Collection<String> tags) {
    return valueOf(POLICY, tags).isPresent();
  }

  /// The UUID of the origin.
  public static Optional<String> originIn(Collection<String> tags) {
    return valueOf(ORIGIN, tags);
  }

  /// The UUID of a copy's source snapshot.
  public static Optional<String> copySourceIn(Collection<String> tags) {
    return valueOf(COPY, tags);
  }

  /// Whether the volume is an incomplete copy.
  public static boolean isIncompleteCopy(Collection<String> tags) {
    return valueOf(INCOMPLETE_COPY, tags).isPresent();
  }

  /// The uuid in the tag of [#incompleteCopy]; empty if it began empty, or is complete.
  public static Optional<String> copyBaseIn(Collection<String> tags) {
    return valueOf(INCOMPLETE_COPY, tags).filter(base -> !base.equals(NO_BASE));
  }

  /// The id of the plan that created the volume.
  public static Optional<String> planIdIn(Collection<String> tags) {
    return valueOf(RUN, tags);
  }

  /// The former name of a trashed volume; empty if it is not in the trash.
  public static Optional<String> trashedNameIn(Collection<String> tags) {
    return valueOf(TRASH, tags);
  }

  /// Whether a volume with these tags is in the trash.
  public static boolean isInTrash(Collection<String> tags) {
    return trashedNameIn(tags).isPresent();
  }

  /// The expiry time of a trashed volume; empty if it is not in the trash or the time is unknown.
  public static Optional<Instant> trashedUntilIn(Collection<String> tags) {
    return instantOf(TRASH_UNTIL, tags);
  }

  /// The creation time of the snapshot that this one copies or replaces; usually empty.
  public static Optional<Instant> createdIn(Collection<String> tags) {
    return instantOf(CREATED, tags);
  }

  private static Optional<Instant> instantOf(String key, Collection<String> tags) {
    return valueOf(key, tags)
        .filter(seconds -> seconds.matches("[0-9]{1,12}"))
        .map(seconds -> Instant.ofEpochSecond(Long.parseLong(seconds)));
  }

  static Optional<String> valueOf(String key, Collection<String> tags) {
    for (var tag : tags) {
      if (tag.startsWith(key)) {
        return Optional.of(tag.substring(key.length()));
      }
    }
    return Optional.empty();
  }

  /// Checks that a volume has no hold. A hold may be newer than the decision to delete: in a long
  /// batch, the last snapshot is deleted minutes later.
  ///
  /// @param name the volume's display name
  /// @throws Refused if it is held; the message names the holder
  public static void checkNotHeld(String name, Collection<String> tags) throws Refused {
    var holder = valueOf(HOLD, tags);
    if (holder.isPresent()) {
      throw new Refused(
          Message.of("%s is held by %s", name, HumanFormat.sanitize(holder.get())),
          RemedyAction.RELEASE_SNAPSHOT
              .of(name, holder.get())
              .withInstruction("release it first: {command}"));
    }
  }

  /// Checks that a volume may be overwritten. A trashed volume must be restorable unchanged, and
  /// new data would be purged with it.
  ///
  /// @throws Refused if it is in the trash
  public static void checkNotInTrash(Collection<String> tags) throws Refused {
    var name = trashedNameIn(tags);
    if (name.isPresent()) {
      throw new Refused(
          Message.of("%s is in the trash", HumanFormat.sanitize(name.get())),
          RemedyAction.RESTORE_FROM_TRASH
              .of(name.get())
              .withInstruction("restore it first ({command})"));
    }
  }

  /// Whether a trashed volume has been renamed, which indicates that it is still needed.
  public static boolean isRenamedInTrash(String name, Collection<String> tags) {
    return isInTrash(tags) && !name.startsWith(TrashPlanner.NAME_PREFIX);
  }

  /// Checks tags that a user wants to add or remove.
  ///
  /// @throws Refused if a tag is reserved
  public static void checkNotReserved(Collection<String> tags) throws Refused {
    for (var tag : tags) {
      if (isReserved(tag)) {
        throw new Refused(
            Message.of(
                "the tag %s is reserved by Lumeo and cannot be added or removed manually", tag));
      }
    }
  }

  /// Checks tags that a user has given.
  ///
  /// @throws Refused if one would store a grant or a property
  public static void checkNoSettings(Collection<String> tags) throws Refused {
    if (tags.stream()
        .anyMatch(tag -> PropertyTags.isProperty(tag) || VolumeGrant.parse(tag).isPresent())) {
      throw new Refused(
          Message.of(
              "grants and properties are not tags; grant, revoke or set them with their own commands"));
    }
  }

  /// As [#checkNotReserved] for a new volume, which may have [#MANAGED].
  ///
  /// @throws Refused if another reserved tag is present
  public static void checkForNewVolume(Collection<String> tags) throws Refused {
    checkNotReserved(tags.stream().filter(tag -> !tag.equals(MANAGED)).toList());
  }

  /// The unreserved tags: those of policies and users.
  public static Set<String> withoutReserved(Collection<String> tags) {
    return tags.stream().filter(tag -> !isReserved(tag)).collect(Collectors.toSet());
  }

  /// Whether this is one of the tags of a trashed volume.
  public static boolean isTrashTag(String tag) {
    return tag.startsWith(TRASH) || isTrashExpiryTag(tag) || tag.equals(TRASH_READ_ONLY);
  }

  /// Whether this is a trash expiry tag.
  public static boolean isTrashExpiryTag(String tag) {
    return tag.startsWith(TRASH_UNTIL);
  }

  /// Whether a tag is internal to Lumeo, including policy and hold tags.
  public static boolean isInternal(String tag) {
    return tag.startsWith("lumeo.");
  }

  /// Formats tags for listings: user tags and grants, then the policy and holds. Other internal
  /// tags are omitted.
  public static List<String> forDisplay(Collection<String> tags) {
    return forDisplay(tags, false);
  }

  /// Formats tags for listings, including damage that no tag records.
  ///
  /// @param isDamaged see [io.lumeo.storage.content.VolumeDamage#isDamaged]
  public static List<String> forDisplay(Collection<String> tags, boolean isDamaged) {
    if (tags.isEmpty() && !isDamaged) {
      return List.of();
    }
    var shown = new ArrayList<String>();
    var holds = new ArrayList<String>();
    for (var tag : tags) {
      if (!isInternal(tag)) {
        shown.add(tag);
      }
      VolumeGrant.parse(tag)
          .ifPresent(it ->
              shown.add("granted to " + it.grantee() + (it.readOnly() ? " (read-only)" : "")));
      if (tag.startsWith(HOLD)) {
        holds.add("held by " + tag.substring(HOLD.length()));
      }
    }
    valueOf(POLICY, tags).ifPresent(policy -> shown.add("policy " + policy));
    shown.addAll(holds);
    if (isEncrypted(tags)) {
      shown.add(isListedAsEncrypted(tags) ? "encrypted" : "no key");
    }
    if (tags.contains(SALVAGED)) {
      shown.add("salvaged");
    }
    if (tags.contains(CRASH_CONSISTENT)) {
      shown.add("crash-consistent");
    }
    if (tags.contains(FREEZE_FAILED)) {
      shown.add("freeze failed");
    }
    if (isDamaged || !DamageMark.in(tags).isEmpty()) {
      shown.add("damaged");
    }
    return List.copyOf(shown);
  }

  /// Formats the user tags for a sentence: `the tags a, b` or `no tags`.
  public static Message describe(Collection<String> tags) {
    var shown = tags.stream().filter(tag -> !isInternal(tag)).toList();
    return shown.isEmpty()
        ? Message.of("no tags")
        : Message.of("the tags %s", String.join(", ", shown));
  }

  private static boolean isReserved(String tag) {
    return Set.of(MANAGED, CLONE, VERIFY, REPAIRED, KEYLESS, PLAINTEXT).contains(tag)
        || tag.startsWith(COPY)
        || tag.startsWith(INCOMPLETE_COPY)
        || tag.startsWith(RUN)
        || tag.startsWith(ORIGIN)
        || tag.startsWith(CREATED)
        || tag.startsWith(IDENTITY)
        || tag.startsWith(SEQUENCE)
        || tag.startsWith(GENERATION)
        || LegacyHolderTags.isHolder(tag)
        || tag.startsWith(KEY_FILE)
        || tag.startsWith(SnapshotAliasMapper.TAG)
        || isTrashTag(tag);
  }
}
