package io.lumeo.storage.naming;

import io.lumeo.common.text.Words;
import io.lumeo.problem.RemedyAction;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.TrashPlanner;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Lumeo's own volume tags. They are stored with the volume, by LVM or in the pool's catalog, so
/// they survive a rename, a move to another host and the loss of Lumeo's state.
public final class OwnTags {
  /// Lumeo made it. Policies remove nothing without this tag, and on LVM nobody does.
  public static final String MANAGED = "lumeo.managed";

  /// A clone: LVM itself calls it a snapshot like any other.
  public static final String CLONE = "lumeo.clone";

  /// It was read-only when it was moved to the trash.
  public static final String TRASH_READ_ONLY = "lumeo.trash-read-only";

  /// A throw-away clone that an inspection looks into.
  public static final String VERIFY = "lumeo.verify";

  /// The metadata that a repaired pool had before.
  public static final String REPAIRED = "lumeo.repaired";

  /// A copy that was found to differ from its source snapshot. It no longer counts as a copy, and
  /// no policy deletes it: the source may be the one that changed.
  public static final String DIVERGED = "lumeo.diverged";

  private static final String FINGERPRINT = "lumeo.fingerprint=";
  private static final String SECTOR_SIZE = "lumeo.sector-size=";
  private static final String ARRIVING = "lumeo.arriving=";
  private static final String NOTHING = "nothing";
  private static final String COPY = "lumeo.copy=";
  private static final String SAME_AS = "lumeo.same-as=";
  private static final String FROM = "lumeo.from=";
  private static final String CONTENT = "lumeo.content=";
  private static final String RUN = "lumeo.run=";
  private static final String ORIGIN = "lumeo.origin=";
  private static final String CREATED = "lumeo.created=";
  private static final String IDENTITY = "lumeo.id=";
  private static final String SEQUENCE = "lumeo.sequence=";
  private static final String TRASH = "lumeo.trash=";
  private static final String TRASH_UNTIL = "lumeo.trash-until=";
  private static final String HOLD = "lumeo.hold=";
  private static final String POLICY = "lumeo.policy=";
  private static final String INSTALLATION = "lumeo.installation=";
  private static final String KEY_FILE = "lumeo.key-file=";

  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,18}");

  private OwnTags() {}

  /// Made by this plan.
  public static String run(PlanId plan) {
    return RUN + plan;
  }

  /// What it is a snapshot or clone of: LVM forgets it after a merge.
  public static String origin(String uuid) {
    return ORIGIN + uuid;
  }

  /// Stores [io.lumeo.storage.Volume.Attributes#sequence] where the system has no counter of its
  /// own.
  public static String sequence(long number) {
    return SEQUENCE + number;
  }

  /// The number in the tag of [#sequence].
  public static Optional<Long> sequenceIn(Collection<String> tags) {
    return valueOf(SEQUENCE, tags)
        .filter(number -> NUMBER.matcher(number).matches())
        .map(Long::valueOf);
  }

  /// Marks the replacement that a rollback creates for the volume or snapshot with this uuid.
  public static String identity(String uuid) {
    return IDENTITY + uuid;
  }

  /// The uuid in the tag of [#identity].
  public static Optional<String> identityIn(Collection<String> tags) {
    return valueOf(IDENTITY, tags);
  }

  /// A copy of that snapshot, which is on another system or was.
  public static String copy(String snapshotUuid) {
    return COPY + snapshotUuid;
  }

  /// An incomplete copy, with the snapshot that it is based on.
  ///
  /// @param base the base's uuid on the source, its own if it is no copy, or null if the copy began
  ///   empty
  public static String arriving(@Nullable String base) {
    return ARRIVING + (base == null ? NOTHING : base);
  }

  /// No copy, but with the content of that snapshot of another system: its volume came from there.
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

  /// In the trash, and called so before.
  public static String trash(String name) {
    return TRASH + name;
  }

  /// In the trash until then, to the second.
  public static String trashUntil(Instant expiry) {
    return TRASH_UNTIL + expiry.getEpochSecond();
  }

  /// Made by this installation of Lumeo, one of those that may look after the host.
  public static String installation(String id) {
    return INSTALLATION + id;
  }

  /// Encrypted, and its key is in this file of the host.
  public static String keyFile(String path) {
    return KEY_FILE + path;
  }

  /// Where on the host the key of an encrypted volume is, as far as anybody has said.
  public static Optional<String> keyFileIn(Collection<String> tags) {
    return valueOf(KEY_FILE, tags);
  }

  /// Tags as one installation sees them. On another installation's volumes, policy and trash tags
  /// get that one's id appended, `web@3f2a…`, so that nothing here acts on them.
  public static SortedSet<String> seenBy(String installation, SortedSet<String> tags) {
    var other = otherThan(installation, tags);
    return other.isEmpty()
        ? tags
        : tags.stream()
            .map(tag ->
                tag.startsWith(POLICY) || tag.startsWith(TRASH_UNTIL)
                    ? tag + "@" + other.get()
                    : tag)
            .collect(Collectors.toCollection(TreeSet::new));
  }

  /// The installation that made something, if that is another one.
  public static Optional<String> otherThan(String installation, Collection<String> tags) {
    return valueOf(INSTALLATION, tags).filter(maker -> !maker.equals(installation));
  }

  /// Held by somebody: no policy deletes it.
  public static String hold(String holder) {
    return HOLD + holder;
  }

  /// Whether somebody holds it.
  public static boolean isHeld(Collection<String> tags) {
    return valueOf(HOLD, tags).isPresent();
  }

  /// Who holds it; the first, if several do.
  public static Optional<String> holderIn(Collection<String> tags) {
    return valueOf(HOLD, tags);
  }

  /// The tag that says which volume a copy is of.
  ///
  /// @param volume as its system names it: `vg0/home`
  public static String copiedFrom(String system, String volume) {
    return FROM + system + ":" + volume;
  }

  /// The volume of another system that a copy is of: `alpha:vg0/home`.
  public static Optional<String> copiedFromIn(Collection<String> tags) {
    return valueOf(FROM, tags);
  }

  /// The name of that volume alone: `home`.
  public static Optional<String> copiedVolumeIn(Collection<String> tags) {
    return copiedFromIn(tags)
        .map(from -> from.substring(Math.max(from.lastIndexOf(':'), from.lastIndexOf('/')) + 1));
  }

  /// The tag of a copy whose source names its content by a sum.
  public static String content(String sum) {
    return CONTENT + sum;
  }

  /// The sum in the tag of [#content].
  public static Optional<String> contentIn(Collection<String> tags) {
    return valueOf(CONTENT, tags);
  }

  /// The tag of a copy whose content was written for another sector size than its pool has.
  public static String sectorSize(int bytes) {
    return SECTOR_SIZE + bytes;
  }

  /// The tags of a new snapshot or clone: `tags`, and the [#sectorSize] of its source unless they
  /// name one.
  public static SortedSet<String> withInherited(
      Collection<String> tags, Collection<String> sourceTags) {
    var all = new TreeSet<>(tags);
    sectorSizeIn(tags)
        .or(() -> sectorSizeIn(sourceTags))
        .map(OwnTags::sectorSize)
        .ifPresent(all::add);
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

  /// Whether a policy makes or made it.
  public static boolean isOfPolicy(Collection<String> tags) {
    return valueOf(POLICY, tags).isPresent();
  }

  /// The uuid of what it was made from.
  public static Optional<String> originIn(Collection<String> tags) {
    return valueOf(ORIGIN, tags);
  }

  /// The uuid of the snapshot, on another system, that it is a copy of.
  public static Optional<String> copiedIn(Collection<String> tags) {
    return valueOf(COPY, tags);
  }

  /// Whether it is a copy that is not whole yet.
  public static boolean isArriving(Collection<String> tags) {
    return valueOf(ARRIVING, tags).isPresent();
  }

  /// The uuid in the tag of [#arriving]; empty if it began empty, or is complete.
  public static Optional<String> arrivingOnIn(Collection<String> tags) {
    return valueOf(ARRIVING, tags).filter(base -> !base.equals(NOTHING));
  }

  /// The plan that made it.
  public static Optional<String> runIn(Collection<String> tags) {
    return valueOf(RUN, tags);
  }

  /// What it was called before it went to the trash; empty when it is not there.
  public static Optional<String> trashedNameIn(Collection<String> tags) {
    return valueOf(TRASH, tags);
  }

  /// Whether a volume with these tags is in the trash.
  public static boolean isInTrash(Collection<String> tags) {
    return trashedNameIn(tags).isPresent();
  }

  /// When what is in the trash may go; empty when it is not in the trash, or nobody can tell.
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

  /// Refuses to remove a held volume. A hold may be newer than the decision to remove: in a long
  /// batch, the last snapshot goes minutes later.
  ///
  /// @param name of what is to be removed, for people
  /// @throws Refused naming who holds it
  public static void checkNotHeld(String name, Collection<String> tags) throws Refused {
    var holder = valueOf(HOLD, tags);
    if (holder.isPresent()) {
      throw new Refused(
          "%s is held by %s".formatted(name, Words.printable(holder.get())),
          RemedyAction.RELEASE_SNAPSHOT
              .of(name, holder.get())
              .withInstruction("release it first: {command}"));
    }
  }

  /// Refuses to overwrite a volume in the trash: it must come back as it went, and what is put into
  /// it there is purged with it.
  public static void checkNotInTrash(Collection<String> tags) throws Refused {
    var name = trashedNameIn(tags);
    if (name.isPresent()) {
      throw new Refused(
          "%s is in the trash".formatted(Words.printable(name.get())),
          RemedyAction.RESTORE_FROM_TRASH.of().withInstruction("restore it first ({command})"));
    }
  }

  /// Whether a volume in the trash has been renamed, which shows that somebody wants it.
  public static boolean isRenamedInTrash(String name, Collection<String> tags) {
    return isInTrash(tags) && !name.startsWith(TrashPlanner.NAME_PREFIX);
  }

  /// Refuses to add or remove any of Lumeo's reserved tags.
  ///
  /// @throws Refused naming the first that is
  public static void checkNotReserved(Collection<String> tags) throws Refused {
    for (var tag : tags) {
      if (isReserved(tag)) {
        throw new Refused(
            "the tag %s is Lumeo's own record of what it made; no one sets or takes it by hand"
                .formatted(tag));
      }
    }
  }

  /// As [#checkNotReserved] for a new volume, which may have [#MANAGED].
  public static void checkOfNew(Collection<String> tags) throws Refused {
    checkNotReserved(tags.stream().filter(tag -> !tag.equals(MANAGED)).toList());
  }

  /// The unreserved tags: those of policies and users.
  public static Set<String> without(Collection<String> tags) {
    return tags.stream().filter(tag -> !isReserved(tag)).collect(Collectors.toSet());
  }

  /// Whether a tag says that something is in the trash.
  public static boolean isOfTrash(String tag) {
    return tag.startsWith(TRASH) || isOfTrashTime(tag) || tag.equals(TRASH_READ_ONLY);
  }

  /// Whether a tag says until when something is in the trash.
  public static boolean isOfTrashTime(String tag) {
    return tag.startsWith(TRASH_UNTIL);
  }

  /// Whether a tag is a record of Lumeo's: of its own, of a policy, or of who holds what.
  public static boolean isRecord(String tag) {
    return tag.startsWith("lumeo.");
  }

  /// The tags as lists show them: those of people, then a hold and a policy in words. Lumeo's other
  /// records are left out.
  public static List<String> forPeople(Collection<String> tags) {
    if (tags.isEmpty()) {
      return List.of();
    }
    var shown = new ArrayList<String>();
    var holds = new ArrayList<String>();
    for (var tag : tags) {
      if (!isRecord(tag)) {
        shown.add(tag);
      }
      if (tag.startsWith(HOLD)) {
        holds.add("held by " + tag.substring(HOLD.length()));
      }
    }
    valueOf(POLICY, tags).ifPresent(policy -> shown.add("policy " + policy));
    shown.addAll(holds);
    return List.copyOf(shown);
  }

  /// The tags of people in a sentence: `the tags a, b` or `no tags`.
  public static String inWords(Collection<String> tags) {
    var shown = tags.stream().filter(tag -> !isRecord(tag)).toList();
    return shown.isEmpty() ? "no tags" : "the tags " + String.join(", ", shown);
  }

  private static boolean isReserved(String tag) {
    return Set.of(MANAGED, CLONE, VERIFY, REPAIRED).contains(tag)
        || tag.startsWith(COPY)
        || tag.startsWith(ARRIVING)
        || tag.startsWith(RUN)
        || tag.startsWith(ORIGIN)
        || tag.startsWith(CREATED)
        || tag.startsWith(IDENTITY)
        || tag.startsWith(SEQUENCE)
        || tag.startsWith(KEY_FILE)
        || tag.startsWith(FlatNamespace.TAG)
        || isOfTrash(tag);
  }
}
