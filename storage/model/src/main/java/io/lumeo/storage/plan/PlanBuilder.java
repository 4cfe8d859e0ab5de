package io.lumeo.storage.plan;

import io.lumeo.common.text.Units;
import io.lumeo.common.text.Words;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.AlreadyExists;
import io.lumeo.storage.StorageFailure.InvalidArgument;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.content.CloneInspector;
import io.lumeo.storage.naming.FlatNamespace;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.naming.VolumeRef;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Builds the plan of one change, and applies the rules for names and tags that are the same for
/// every driver. [TrashPlanner] has the rules for deletion. A driver supplies the protected
/// primitives.
///
/// Volumes are identified by uuid. Methods throw [StorageFailure] if a rule refuses the change. Not
/// thread-safe.
///
/// @param <S> the driver's step
/// @param <B> the driver's subclass
@SuppressWarnings("AnnotateFormatMethod")
public abstract class PlanBuilder<S, B extends PlanBuilder<S, B>> {
  private static final Pattern NAME =
      Pattern.compile("(?!\\.\\.?$)[A-Za-z0-9+_.][A-Za-z0-9+_.-]{0,126}");
  private static final Pattern TAG = Pattern.compile("[A-Za-z0-9+_.:/=@-]{1,255}");

  private final PlanId id;
  private final Content<S> content;

  /// The volumes that this plan names, by stored name. The system does not have these names yet.
  private final Map<String, VolumeRef> claimed = new HashMap<>();

  private static final class Content<S> {
    final Set<String> preconditions = new LinkedHashSet<>();
    final List<S> steps = new ArrayList<>();
    final List<Plan.Step> descriptions = new ArrayList<>();
    final List<String> expected = new ArrayList<>();
    final List<String> notes = new ArrayList<>();
    final SortedSet<String> volumes = new TreeSet<>();
  }

  /// The name and all tags that a volume is to be stored with.
  public record Naming(String storedName, SortedSet<String> tags) {}

  /// An empty plan.
  protected PlanBuilder(PlanId id) {
    this.id = id;
    this.content = new Content<>();
  }

  /// A builder that adds to the same plan as `other`, in another namespace.
  protected PlanBuilder(PlanBuilder<S, B> other) {
    this.id = other.id;
    this.content = other.content;
  }

  // --- primitives

  /// Looks up a volume or snapshot.
  ///
  /// @throws NotFound if there is none
  protected abstract VolumeRef volume(String uuid) throws StorageFailure;

  /// The volume or snapshot that occupies a name. If the system has a namespace per volume, that of
  /// `owner` is searched, and [FlatNamespace] never needs an alias.
  ///
  /// @param owner the uuid of the volume whose snapshot needs the name; null if a volume needs it
  protected abstract Optional<VolumeRef> findByName(String storedName, @Nullable String owner)
      throws StorageFailure;

  /// Adds the steps that change a volume's name and tags.
  protected abstract void update(VolumeUpdate update) throws StorageFailure;

  /// Adds the steps that delete a volume permanently.
  protected abstract B remove(String uuid) throws StorageFailure;

  /// Refuses to trash or delete a volume for the driver's own reasons, such as an open client.
  protected void checkRemovable(String uuid) throws StorageFailure {}

  /// Whether the system keeps the volume in a trash of its own, where its name does not change.
  protected boolean isInNativeTrash(String uuid) throws StorageFailure {
    return false;
  }

  /// Refuses a name that the system cannot store.
  ///
  /// @param renamed the uuid of the volume that gets the name; null for a new one
  protected void checkName(String name, @Nullable String renamed) throws StorageFailure {
    checkPortableName(name);
  }

  /// Refuses a name that addresses and NBD clients do not allow.
  public static void checkPortableName(String name) throws InvalidArgument {
    if (!NAME.matcher(name).matches()) {
      throw new InvalidArgument(
          "'%s' is not a volume name; use 1 to 127 letters, digits, '+', '_', '.' and '-', not starting with '-'"
              .formatted(Words.printable(name)));
    }
  }

  /// Refuses a tag that the system cannot store.
  protected void checkTag(String tag) throws Refused {
    if (!TAG.matcher(tag).matches()) {
      throw new InvalidArgument(
          "'%s' cannot be a tag: use 1 to 255 letters, digits and +_.:/=@-"
              .formatted(Words.printable(tag)));
    }
  }

  /// A name as messages show it.
  protected String displayName(String name) {
    return name;
  }

  // --- the plan

  public final PlanId id() {
    return id;
  }

  /// Adds a precondition. This and the next methods take [String#formatted] formats.
  public final B require(String format, Object... values) {
    content.preconditions.add(format.formatted(values));
    return self();
  }

  /// Adds an expected effect.
  public final B expect(String format, Object... values) {
    content.expected.add(format.formatted(values));
    return self();
  }

  /// Adds a note for the user.
  public final B note(String format, Object... values) {
    content.notes.add(format.formatted(values));
    return self();
  }

  /// Records that the plan uses or changes a volume.
  protected final B addVolume(String uuid) {
    content.volumes.add(uuid);
    return self();
  }

  /// Appends a step, with its description for users.
  protected final B addStep(S step, Plan.Step description) {
    content.steps.add(step);
    content.descriptions.add(description);
    return self();
  }

  /// The uuids of [#addVolume], sorted.
  public final List<String> volumes() {
    return List.copyOf(content.volumes);
  }

  public final List<S> steps() {
    return List.copyOf(content.steps);
  }

  /// The finished plan. The parameters are those of [Plan].
  public final Draft<S> build(String system, Change change, String pool, long sequence) {
    var plan =
        new Plan(
            id.text(),
            system,
            change,
            pool,
            sequence,
            List.copyOf(content.preconditions),
            List.copyOf(content.descriptions),
            List.copyOf(content.expected),
            List.copyOf(content.notes));
    return new Draft<>(plan, content.volumes, content.steps);
  }

  // --- shared rules

  /// Applies [IncompleteCopies]. Every driver calls this first.
  public final void checkNoIncompleteCopy(Change change) throws StorageFailure {
    for (var uuid : IncompleteCopies.usedBy(change)) {
      var volume = volume(uuid);
      IncompleteCopies.check(displayName(volume.name()), volume.tags());
    }
  }

  /// Refuses to remove a held volume, as a deletion or a rollback would.
  public final void checkNotHeld(String uuid) throws StorageFailure {
    var volume = volume(uuid);
    OwnTags.checkNotHeld(displayName(volume.name()), volume.tags());
  }

  /// Refuses a size that is not a positive number of sectors.
  public static void checkSize(long bytes) throws InvalidArgument {
    if (bytes <= 0 || bytes % Units.SECTOR_BYTES != 0) {
      throw new InvalidArgument(
          "a volume cannot have %d bytes; give a positive multiple of 512".formatted(bytes));
    }
  }

  /// Refuses a snapshot or a volume in the trash, where snapshots are immutable.
  public final void checkWritable(String uuid) throws StorageFailure {
    var volume = volume(uuid);
    if (volume.isSnapshot()) {
      throw new Refused(
          "'%s' is a snapshot and cannot change; clone it and change the clone"
              .formatted(volume.name()));
    }
    OwnTags.checkNotInTrash(volume.tags());
  }

  /// Checks and describes an extension in sectors, for which the driver then adds the step.
  ///
  /// @return the title of that step; empty if the volume has the size already
  public final Optional<String> extension(Change.ExtendVolume change, long currentBytes)
      throws StorageFailure {
    var name = volume(change.volume()).name();
    var from = Words.bytes(currentBytes);
    var to = Words.bytes(change.sizeBytes());
    if (change.sizeBytes() < currentBytes) {
      throw new InvalidArgument(
          "'%s' has %s and is not made smaller to %s: what lies beyond would be lost"
              .formatted(name, from, to));
    }
    if (change.sizeBytes() == currentBytes) {
      note("'%s' is as large as that already", name);
      return Optional.empty();
    }
    checkSize(change.sizeBytes());
    require("'%s' has %d bytes", name, currentBytes)
        .expect("'%s' has %s instead of %s", name, to, from);
    return Optional.of("extend '%s' to %s".formatted(name, to));
  }

  /// Describes a rollback in place, and returns the title of the step that the driver adds for it.
  public final String rollback(Change.RollBack change, long volumeBytes, long snapshotBytes)
      throws StorageFailure {
    var name = volume(change.volume()).name();
    var snapshot = volume(change.snapshot()).name();
    if (change.safetySnapshot() == null) {
      note("what '%s' holds now is lost; a safety snapshot would keep it", name);
    }
    if (snapshotBytes != volumeBytes) {
      note("'%s' has %s then", name, Words.bytes(snapshotBytes));
    }
    expect("'%s' is what '%s' is", name, snapshot);
    return "roll '%s' back to '%s'".formatted(name, snapshot);
  }

  /// Refuses a volume name that is invalid or taken.
  public final void reserveName(String name) throws StorageFailure {
    claim(name, null, null, Set.of());
  }

  /// Names and tags an empty volume.
  public final Naming newVolume(String name, Collection<String> tags) throws StorageFailure {
    return claim(name, null, null, newTags(tags));
  }

  /// Names and tags a snapshot of the volume `origin`.
  public final Naming newSnapshot(String origin, String name, Collection<String> tags)
      throws StorageFailure {
    return claim(name, origin, null, derivedTags(origin, tags));
  }

  /// Names and tags a clone.
  public final Naming newClone(Change.CreateClone change) throws StorageFailure {
    var tags =
        derivedTags(
            change.source(), CloneInspector.isOfInspection(change) ? Set.of() : change.tags());
    tags.addAll(change.tags());
    tags.add(OwnTags.CLONE);
    return claim(change.name(), null, null, tags);
  }

  /// Names and tags an incomplete copy. Its name belongs to its volume on the source.
  public final Naming newCopy(Change.BeginCopy change) throws StorageFailure {
    var base = change.base() == null ? null : volume(change.base());
    if (base != null && !base.isSnapshot() && OwnTags.copiedIn(base.tags()).isEmpty()) {
      throw new Refused(
          "'%s' is no whole copy of a snapshot, so nothing can be built on it"
              .formatted(displayName(base.name())));
    }
    var tags = newTags(change.tags());
    tags.add(OwnTags.origin(change.origin()));
    tags.add(OwnTags.copy(change.snapshot()));
    tags.add(OwnTags.created(change.createdAt()));
    tags.add(
        OwnTags.arriving(base == null ? null : OwnTags.copiedIn(base.tags()).orElse(base.uuid())));
    return claim(change.name(), change.origin(), null, tags);
  }

  /// Validates the caller's tags, and adds those by which Lumeo recognizes what this plan created.
  public final SortedSet<String> newTags(Collection<String> tags) throws Refused {
    OwnTags.checkOfNew(tags);
    for (var tag : tags) {
      checkTag(tag);
    }
    var all = new TreeSet<>(tags);
    all.add(OwnTags.MANAGED);
    all.add(OwnTags.run(id));
    return all;
  }

  private SortedSet<String> derivedTags(String origin, Collection<String> tags)
      throws StorageFailure {
    var all = OwnTags.withInherited(newTags(tags), volume(origin).tags());
    all.add(OwnTags.origin(origin));
    return all;
  }

  /// Plans a rename.
  public final B rename(Change.Rename change) throws StorageFailure {
    var volume = volume(change.volume());
    var from = displayName(volume.name());
    var to = displayName(change.newName());
    if (from.equals(to)) {
      return note("'%s' is called so already", from);
    }
    OwnTags.checkNotInTrash(volume.tags());
    var naming = claim(change.newName(), volume.owner(), volume.uuid(), volume.tags());
    update(
        new VolumeUpdate(
            "rename '%s' to '%s'".formatted(from, to), volume, naming.storedName(), naming.tags()));
    return expect("'%s' is called '%s'", from, to)
        .note("clients that are connected stay so; who connects anew uses the new name");
  }

  /// Plans a change of tags, which includes holds. A tag that is both added and removed is kept.
  public final B setTags(Change.SetTags change) throws StorageFailure {
    var volume = volume(change.volume());
    var name = displayName(volume.name());
    var changed = Stream.concat(change.add().stream(), change.remove().stream()).toList();
    OwnTags.checkNotReserved(changed);
    for (var tag : changed) {
      checkTag(tag);
    }
    var tags = new TreeSet<>(volume.tags());
    tags.removeAll(change.remove());
    tags.addAll(change.add());
    if (tags.equals(volume.tags())) {
      return note("the tags of '%s' are so already", name);
    }
    var holder = OwnTags.holderIn(changed).filter(_ -> changed.size() == 1).orElse(null);
    if (holder == null) {
      return retag("change the tags of '%s'".formatted(name), volume, tags)
          .expect("'%s' has %s", name, OwnTags.inWords(tags));
    }
    return change.remove().isEmpty()
        ? retag("hold '%s' for %s".formatted(name, holder), volume, tags)
            .expect("'%s' is held by %s", name, holder)
        : retag("release '%s' for %s".formatted(name, holder), volume, tags)
            .expect("'%s' is released by %s", name, holder);
  }

  final B retag(String title, VolumeRef volume, SortedSet<String> tags) throws StorageFailure {
    update(new VolumeUpdate(title, volume, volume.storedName(), tags));
    return self();
  }

  /// Validates a name and chooses the stored name for it. This takes at most two lookups, however
  /// many snapshots there are.
  ///
  /// @param owner see [VolumeRef#owner]
  /// @param renamed the uuid of the volume that gets the name; null for a new one
  /// @throws AlreadyExists if the name is taken
  final Naming claim(
      String name, @Nullable String owner, @Nullable String renamed, Collection<String> tags)
      throws StorageFailure {
    checkName(name, renamed);
    var advice =
        OwnTags.isInTrash(tags) ? "rename that one first, then restore" : "choose another name";
    var other = occupant(name, owner, renamed);
    var storedName = name;
    if (owner != null) {
      var alias = FlatNamespace.alias(owner, name);
      if (other.filter(one -> owner.equals(one.owner())).isPresent()
          || occupant(alias, owner, renamed).isPresent()) {
        throw new AlreadyExists(
            "the volume has a snapshot '%s' already; %s".formatted(name, advice));
      }
      if (other.isPresent()) {
        storedName = alias;
        checkName(alias, renamed);
        note(
            "'%s' is stored as '%s', since the pool has that name already",
            name, displayName(alias));
      }
    } else if (other.isPresent()) {
      throw new AlreadyExists(
          "there is a %s '%s' already; %s"
              .formatted(
                  other.get().isSnapshot() ? "snapshot" : "volume", displayName(name), advice));
    }
    claimed.put(storedName, new VolumeRef("", storedName, owner != null, owner, Set.of()));
    return new Naming(storedName, FlatNamespace.tagged(tags, storedName, name));
  }

  private Optional<VolumeRef> occupant(
      String storedName, @Nullable String owner, @Nullable String renamed) throws StorageFailure {
    return claimed.containsKey(storedName)
        ? Optional.of(claimed.get(storedName))
        : findByName(storedName, owner).filter(one -> !one.uuid().equals(renamed));
  }

  @SuppressWarnings("unchecked") // B is the subclass
  private B self() {
    return (B) this;
  }
}
