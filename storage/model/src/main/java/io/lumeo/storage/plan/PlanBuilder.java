package io.lumeo.storage.plan;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.AlreadyExists;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.holder.HolderRequest.RequestState;
import io.lumeo.block.holder.VolumeHolder;
import io.lumeo.block.holder.VolumeHolders;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.UnitFormat;
import io.lumeo.problem.Message;
import io.lumeo.problem.Remedy;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.content.DamageMark;
import io.lumeo.storage.naming.SnapshotAliasMapper;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTags;
import io.lumeo.storage.property.PropertyValidator;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Builds the plan of one change, and applies the rules for names and tags that are the same for
/// every driver. [TrashPlanner] has the rules for deletion. A driver supplies the protected
/// primitives.
///
/// Volumes are identified by uuid. Methods throw [StorageException] if a rule refuses the change.
/// Not thread-safe.
///
/// @param <S> the driver's step
/// @param <B> the driver's subclass
@SuppressWarnings("AnnotateFormatMethod")
public abstract class PlanBuilder<S, B extends PlanBuilder<S, B>> {
  private static final Pattern NAME =
      Pattern.compile("(?!\\.\\.?$)[A-Za-z0-9+_.][A-Za-z0-9+_.-]{0,126}");
  private static final Pattern TAG = Pattern.compile("[A-Za-z0-9+_.:/=@-]{1,255}");

  private final PlanId id;
  private final PlanContent<S> content;

  /// The volumes that this plan names, by stored name. The system does not have these names yet.
  private final Map<String, VolumeRef> claimed = new HashMap<>();

  private static final class PlanContent<S> {
    final Set<String> preconditions = new LinkedHashSet<>();
    final List<S> steps = new ArrayList<>();
    final List<Plan.Step> descriptions = new ArrayList<>();
    final List<String> expected = new ArrayList<>();
    final List<String> notes = new ArrayList<>();
    final List<String> warnings = new ArrayList<>();
    final Set<Message> messages = new LinkedHashSet<>();
    final SortedSet<String> volumes = new TreeSet<>();
  }

  /// The name and all tags that a volume is to be stored with.
  public record NameAndTags(String storedName, SortedSet<String> tags) {}

  /// An empty plan.
  protected PlanBuilder(PlanId id) {
    this.id = id;
    this.content = new PlanContent<>();
  }

  /// A builder that adds to the same plan as `other`, in another namespace.
  protected PlanBuilder(PlanBuilder<S, B> other) {
    this.id = other.id;
    this.content = other.content;
  }

  // --- primitives

  /// Looks up a volume or snapshot.
  ///
  /// @throws StorageException.NotFound if there is none
  protected abstract VolumeRef volume(String uuid) throws StorageException;

  /// The volume or snapshot that occupies a name. If the system has a namespace per volume, that of
  /// `owner` is searched, and [SnapshotAliasMapper] never needs an alias.
  ///
  /// @param owner the uuid of the volume whose snapshot needs the name; null if a volume needs it
  protected abstract Optional<VolumeRef> findByName(String storedName, @Nullable String owner)
      throws StorageException;

  /// Adds the steps that change a volume's name and tags.
  protected abstract void update(VolumeNameAndTagUpdate update) throws StorageException;

  /// Adds the steps that delete a volume permanently.
  protected abstract B remove(String uuid) throws StorageException;

  /// Runs the driver's own checks before a volume is trashed or deleted.
  ///
  /// @throws StorageException if it cannot be removed, for example because a client has it open
  protected void checkRemovable(String uuid) throws StorageException {}

  /// Whether the system keeps the volume in a trash of its own, where its name does not change.
  ///
  /// @throws StorageException if the volume cannot be looked up
  protected boolean isInNativeTrash(String uuid) throws StorageException {
    return false;
  }

  /// The holders of a volume, if the system records them.
  ///
  /// @throws StorageException if the volume does not exist
  protected VolumeHolders holders(String uuid) throws StorageException {
    return VolumeHolders.NONE;
  }

  /// Validates a name.
  ///
  /// @param renamed the UUID of the volume that gets the name; null for a new one
  /// @throws StorageException if the system cannot store the name
  protected void checkName(String name, @Nullable String renamed) throws StorageException {
    checkPortableName(name);
  }

  /// Validates a name for use in addresses and by NBD clients.
  ///
  /// @throws InvalidArgument if it is not allowed
  public static void checkPortableName(String name) throws InvalidArgument {
    if (!NAME.matcher(name).matches()) {
      throw new InvalidArgument(
          Message.of(
              "invalid volume name '%s': expected 1 to 127 letters, digits, '+', '_', '.' or"
                  + " '-', not starting with '-'",
              HumanFormat.sanitize(name)));
    }
  }

  /// Validates a tag.
  ///
  /// @throws Refused if the system cannot store it
  protected void checkTag(String tag) throws Refused {
    if (!TAG.matcher(tag).matches()) {
      throw new InvalidArgument(
          Message.of(
              "invalid tag '%s': use 1 to 255 letters, digits and +_.:/=@-",
              HumanFormat.sanitize(tag)));
    }
  }

  /// The properties that the driver enforces.
  protected List<Property<?>> supportedProperties() {
    return List.of();
  }

  /// A name as messages show it.
  protected String displayName(String name) {
    return name;
  }

  // --- the plan

  public final PlanId id() {
    return id;
  }

  /// Adds a precondition. It takes a [String#formatted] format.
  public final B require(String format, Object... values) {
    content.preconditions.add(format.formatted(values));
    return self();
  }

  /// Adds an expected effect. The parameters are those of [Message#of].
  public final B expect(String template, Object... values) {
    return expect(Message.of(template, values));
  }

  /// Adds an expected effect.
  public final B expect(Message effect) {
    content.expected.add(textOf(effect));
    return self();
  }

  /// Adds a note for the user. The parameters are those of [Message#of].
  public final B note(String template, Object... values) {
    return note(Message.of(template, values));
  }

  /// Adds a note for the user.
  public final B note(Message note) {
    content.notes.add(textOf(note));
    return self();
  }

  /// Records that the plan uses or changes a volume.
  protected final B addVolume(String uuid) {
    content.volumes.add(uuid);
    return self();
  }

  /// Appends a step. The other parameters are those of [Plan.Step].
  protected final B addStep(S step, Message title, List<String> arguments, List<String> undo) {
    content.steps.add(step);
    content.descriptions.add(new Plan.Step(textOf(title), arguments, undo));
    return self();
  }

  /// Unlike a note, a warning is also shown after the change.
  public final void warn(Message warning) {
    content.warnings.add(textOf(warning));
  }

  private String textOf(Message message) {
    content.messages.add(message);
    return message.text();
  }

  /// The uuids of [#addVolume], sorted.
  public final List<String> volumes() {
    return List.copyOf(content.volumes);
  }

  public final List<S> steps() {
    return List.copyOf(content.steps);
  }

  /// The finished plan. The parameters are those of [Plan].
  public final ExecutablePlan<S> build(String system, Change change, String pool, long sequence) {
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
            List.copyOf(content.notes),
            List.copyOf(content.warnings),
            List.copyOf(content.messages));
    return new ExecutablePlan<>(plan, content.volumes, content.steps);
  }

  // --- shared rules

  /// Checks that the properties of a change are valid, and that the content of the volumes that it
  /// uses is complete and intact. Every driver calls this first.
  ///
  /// @throws Refused if the change uses an incomplete copy
  /// @throws StorageException.Damaged if it would pass on known damage
  public final void checkContent(Change change) throws StorageException {
    PropertyValidator.check(change, supportedProperties());
    for (var uuid : IncompleteCopyValidator.usedBy(change)) {
      var volume = volume(uuid);
      IncompleteCopyValidator.check(displayName(volume.name()), volume.tags());
    }
    if (change instanceof Change.RollBack rollback) {
      checkIntact(Message.of("roll back to"), rollback.snapshot());
    } else if (change instanceof Change.CreateClone clone
        && !CloneBasedInspector.isInspectionClone(clone)) {
      checkIntact(Message.of("clone"), clone.source());
    }
  }

  private void checkIntact(Message action, String uuid) throws StorageException {
    var volume = volume(uuid);
    DamageMark.checkIntact(action, "'%s'".formatted(displayName(volume.name())), volume.tags());
  }

  /// Checks that a change does not break an attachment on another machine.
  ///
  /// @throws StorageException if it does, or the volume does not exist
  public final void checkNotAttached(Change change) throws StorageException {
    for (var uuid : change.disruptedVolumes()) {
      checkNotAttached(
          uuid,
          change instanceof Change.RollBack
              || change instanceof Change.ShrinkVolume
              || change instanceof Change.Activate);
    }
  }

  /// Checks that a volume has no holder, whether or not it is connected now.
  ///
  /// @param keepsName if false, a blocked guest counts too
  /// @throws StorageException.Busy if it has one
  public final void checkNotAttached(String uuid, boolean keepsName) throws StorageException {
    var name = displayName(volume(uuid).name());
    try {
      if (keepsName) {
        holders(uuid).requireUnused(name);
      } else {
        holders(uuid).requireEmpty(name);
      }
    } catch (StorageException e) {
      throw busy(e);
    }
  }

  /// The title of the step that changes a volume's holders, and its result.
  public record HolderUpdate(Message title, VolumeHolders next) {}

  /// Applies the rules of [VolumeHolders], and notes the consequences. Empty if nothing changes.
  ///
  /// @throws StorageException.Busy if a volume with another writer is published
  public final Optional<HolderUpdate> updateHolders(Change.UpdateHolders change)
      throws StorageException {
    var name = displayName(volume(change.volume()).name());
    var before = holders(change.volume());
    var selected = before.select(it -> change.targets().contains(it.id()));
    var names = String.join(", ", selected.stream().map(VolumeHolder::name).toList());
    var requestId = VolumeHolder.sanitize(Objects.requireNonNullElse(change.requestId(), ""));
    BiFunction<Message, RequestState, HolderUpdate> request =
        (title, step) ->
            new HolderUpdate(
                title, before.request(selected::contains, it -> it.ask(step, requestId)));
    var update =
        switch (change.action()) {
          case DETACH ->
              new HolderUpdate(
                  Message.of("detach '%s' from %s", name, names),
                  before.detach(selected::contains));
          case UNBLOCK ->
              new HolderUpdate(
                  Message.of("let %s use '%s' again", names, name),
                  before.release(
                      it -> selected.contains(it) && it.access() == VolumeHolder.Access.BLOCKED));
          case FREEZE ->
              request.apply(Message.of("freeze '%s' at %s", name, names), RequestState.FREEZE);
          case THAW -> request.apply(Message.of("thaw '%s' at %s", name, names), RequestState.THAW);
          case RECONNECT ->
              request.apply(
                  Message.of("reconnect '%s' at %s", name, names), RequestState.RECONNECT);
          case RESUME ->
              request.apply(Message.of("resume '%s' at %s", name, names), RequestState.NONE);
          case PUBLISH -> publish(name, before, String.join("", change.targets()));
        };
    if (update.next.equals(before)) {
      note("the holders of '%s' are unchanged", name);
      return Optional.empty();
    }
    if (change.action() == Change.HolderAction.DETACH) {
      note("all I/O fails there, and data that it has not written yet is lost");
    } else if (change.action() == Change.HolderAction.UNBLOCK) {
      note("a detached guest that still runs there could then overwrite newer data");
    }
    addVolume(change.volume());
    return Optional.of(update);
  }

  private static HolderUpdate publish(String name, VolumeHolders before, String node)
      throws StorageException {
    try {
      return new HolderUpdate(
          Message.of("reserve '%s' for node %s", name, node),
          before.attach(name, new VolumeHolder.KubernetesNode(node, node)));
    } catch (StorageException e) {
      throw busy(e);
    }
  }

  private static StorageException busy(StorageException refusal) {
    return new StorageException.Busy(
        refusal.reason(), refusal.problem().remedies().toArray(Remedy[]::new));
  }

  /// Checks that a deletion or a rollback may remove a volume.
  ///
  /// @throws Refused if it is held
  public final void checkNotHeld(String uuid) throws StorageException {
    var volume = volume(uuid);
    VolumeTags.checkNotHeld(displayName(volume.name()), volume.tags());
  }

  /// Validates a volume size.
  ///
  /// @throws InvalidArgument if it is not a positive multiple of 512
  public static void checkSize(long bytes) throws InvalidArgument {
    if (bytes <= 0 || bytes % UnitFormat.SECTOR_BYTES != 0) {
      throw new InvalidArgument(
          Message.of("invalid volume size of %d bytes; specify a positive multiple of 512", bytes));
    }
  }

  /// Checks that a volume can be modified, on a system with immutable snapshots.
  ///
  /// @throws Refused if it is a snapshot or is in the trash
  public final void checkWritable(String uuid) throws StorageException {
    var volume = volume(uuid);
    if (volume.isSnapshot()) {
      throw new Refused(
          Message.of(
              "'%s' is a snapshot and cannot change; clone it and change the clone",
              volume.name()));
    }
    VolumeTags.checkNotInTrash(volume.tags());
  }

  /// Validates and describes an extension, for which the driver then adds the step.
  ///
  /// @return the title of that step; empty if the volume already has that size
  /// @throws InvalidArgument if the size is smaller or not a multiple of 512
  public final Optional<Message> describeExtension(Change.ExtendVolume change, long currentBytes)
      throws StorageException {
    var name = volume(change.volume()).name();
    var from = HumanFormat.bytes(currentBytes);
    var to = HumanFormat.bytes(change.sizeBytes());
    if (change.sizeBytes() < currentBytes) {
      throw new InvalidArgument(
          Message.of(
              "cannot shrink '%s' from %s to %s: data beyond the new size would be lost",
              name, from, to));
    }
    if (change.sizeBytes() == currentBytes) {
      note("'%s' already has that size", name);
      return Optional.empty();
    }
    checkSize(change.sizeBytes());
    require("'%s' has a size of %d bytes", name, currentBytes)
        .expect("'%s' has a new size of %s (previously %s)", name, to, from);
    return Optional.of(Message.of("extend '%s' to %s", name, to));
  }

  /// Describes a rollback in place, and returns the title of the step that the driver adds for it.
  ///
  /// @throws StorageException.NotFound if the volume or the snapshot does not exist
  public final Message describeRollback(
      Change.RollBack change, long volumeBytes, long snapshotBytes) throws StorageException {
    var name = volume(change.volume()).name();
    var snapshot = volume(change.snapshot()).name();
    if (change.safetySnapshot() == null) {
      note("the current content of '%s' will be lost; a safety snapshot would keep it", name);
    }
    if (snapshotBytes != volumeBytes) {
      note("the size of '%s' will change to %s", name, HumanFormat.bytes(snapshotBytes));
    }
    expect("'%s' has the content of snapshot '%s' after the rollback", name, snapshot);
    return Message.of("roll '%s' back to '%s'", name, snapshot);
  }

  /// Adds the steps with which a driver replaces a volume's content.
  @FunctionalInterface
  public interface RollbackSteps {
    /// Adds them to the plan.
    void add() throws StorageException;
  }

  /// Adds a rollback in place, and gives the volume its [new tags][#tagsAfterRollback]. It is
  /// marked before it gets salvaged data, and unmarked after it has lost that, so that no
  /// interruption leaves such data unmarked.
  public final void rollBackInPlace(Change.RollBack change, RollbackSteps steps)
      throws StorageException {
    var volume = volume(change.volume());
    var tags = tagsAfterRollback(change);
    var title = Message.of("change the tags of '%s'", displayName(volume.name()));
    if (!volume.tags().containsAll(tags)) {
      retag(title, volume, tags);
    }
    steps.add();
    if (!tags.containsAll(volume.tags())) {
      retag(title, volume, tags);
    }
  }

  /// The tags of a volume after a rollback: it is salvaged exactly if the snapshot is.
  public final SortedSet<String> tagsAfterRollback(Change.RollBack change) throws StorageException {
    var tags = new TreeSet<>(volume(change.volume()).tags());
    tags.remove(VolumeTags.SALVAGED);
    if (volume(change.snapshot()).tags().contains(VolumeTags.SALVAGED)) {
      tags.add(VolumeTags.SALVAGED);
    }
    return tags;
  }

  /// Reserves a volume name for this plan.
  ///
  /// @throws Refused if it is invalid or taken
  public final void reserveName(String name) throws StorageException {
    claim(name, null, null, Set.of());
  }

  /// Names and tags an empty volume.
  ///
  /// @throws Refused if the name is taken, or the name or a tag is invalid
  public final NameAndTags newVolume(String name, Collection<String> tags) throws StorageException {
    return claim(name, null, null, newTags(tags));
  }

  /// Names and tags a snapshot of the volume `origin`.
  ///
  /// @throws Refused if the name is taken, or the name or a tag is invalid
  /// @throws StorageException.NotFound if the origin does not exist
  public final NameAndTags newSnapshot(String origin, String name, Collection<String> tags)
      throws StorageException {
    return claim(name, origin, null, derivedTags(origin, tags));
  }

  /// Names and tags a clone.
  ///
  /// @throws Refused if the name is taken, or the name or a tag is invalid
  /// @throws StorageException.NotFound if the source does not exist
  public final NameAndTags newClone(Change.CreateClone change) throws StorageException {
    var kept = PropertyTags.decode(volume(change.source()).tags()).keptBy(Property.Operation.CLONE);
    var tags =
        derivedTags(
            change.source(),
            CloneBasedInspector.isInspectionClone(change)
                ? Set.of()
                : change.settings().encode(PropertyTags.encode(change.tags(), kept)));
    tags.addAll(change.tags());
    tags.add(VolumeTags.CLONE);
    return claim(change.name(), null, null, tags);
  }

  /// Names and tags an incomplete copy. Its name belongs to its volume on the source.
  ///
  /// @throws Refused if the name is taken, or the name, a tag or the base is invalid
  public final NameAndTags newCopy(Change.BeginCopy change) throws StorageException {
    var base = change.base() == null ? null : volume(change.base());
    if (base != null && !base.isSnapshot() && VolumeTags.copySourceIn(base.tags()).isEmpty()) {
      throw new Refused(
          Message.of(
              "cannot use '%s' as a base for an incremental copy: it is not a complete copy of"
                  + " a snapshot",
              displayName(base.name())));
    }
    var tags = newTags(change.tags());
    tags.add(VolumeTags.origin(change.origin()));
    tags.add(VolumeTags.copy(change.snapshot()));
    tags.add(VolumeTags.created(change.createdAt()));
    tags.add(
        VolumeTags.incompleteCopy(
            base == null ? null : VolumeTags.copySourceIn(base.tags()).orElse(base.uuid())));
    return claim(change.name(), change.origin(), null, tags);
  }

  /// Validates the caller's tags, and adds those by which Lumeo recognizes what this plan created.
  ///
  /// @throws Refused if a tag is invalid or reserved
  public final SortedSet<String> newTags(Collection<String> tags) throws Refused {
    VolumeTags.checkForNewVolume(tags);
    for (var tag : tags) {
      checkTag(tag);
    }
    var all = new TreeSet<>(tags);
    all.add(VolumeTags.MANAGED);
    all.add(VolumeTags.planTag(id));
    return all;
  }

  private SortedSet<String> derivedTags(String origin, Collection<String> tags)
      throws StorageException {
    var all = VolumeTags.withInherited(newTags(tags), volume(origin).tags());
    all.add(VolumeTags.origin(origin));
    DamageMark.in(volume(origin).tags()).forEach(mark -> all.add(mark.tag()));
    return all;
  }

  /// Plans a rename.
  ///
  /// @throws Refused if the volume is in the trash, or the name is invalid or taken
  public final B rename(Change.Rename change) throws StorageException {
    var volume = volume(change.volume());
    var from = displayName(volume.name());
    var to = displayName(change.newName());
    if (from.equals(to)) {
      return note("'%s' already has that name", from);
    }
    VolumeTags.checkNotInTrash(volume.tags());
    var naming = claim(change.newName(), volume.owner(), volume.uuid(), volume.tags());
    update(
        new VolumeNameAndTagUpdate(
            Message.of("rename '%s' to '%s'", from, to),
            volume,
            naming.storedName(),
            naming.tags()));
    return expect("'%s' is renamed to '%s'", from, to)
        .note("existing connections are not affected; new connections must use the new name");
  }

  /// Plans a change of tags, which includes holds. A tag that is both added and removed is kept.
  ///
  /// @throws Refused if a tag is invalid or reserved
  public final B setTags(Change.SetTags change) throws StorageException {
    var volume = volume(change.volume());
    var name = displayName(volume.name());
    var changed = Stream.concat(change.add().stream(), change.remove().stream()).toList();
    VolumeTags.checkNotReserved(changed);
    VolumeTags.checkNoSettings(changed);
    if (VolumeTags.isEncrypted(changed)) {
      throw new Refused(
          Message.of(
              "encryption of '%s' cannot be turned on or off; copy its files to a new volume",
              name));
    }
    for (var tag : changed) {
      checkTag(tag);
    }
    var tags = new TreeSet<>(volume.tags());
    tags.removeAll(change.remove());
    tags.addAll(change.add());
    if (tags.equals(volume.tags())) {
      return note("the tags of '%s' are unchanged", name);
    }

    var holder = VolumeTags.holderIn(changed).filter(_ -> changed.size() == 1).orElse(null);
    if (holder == null) {
      return retag(Message.of("change the tags of '%s'", name), volume, tags)
          .expect("'%s' has %s", name, VolumeTags.describe(tags));
    }
    return change.remove().isEmpty()
        ? retag(Message.of("hold '%s' for %s", name, holder), volume, tags)
            .expect("'%s' is held by %s", name, holder)
        : retag(Message.of("release the hold on '%s' by %s", name, holder), volume, tags)
            .expect("'%s' is released by %s", name, holder);
  }

  /// Plans a change of grants, for a system that Lumeo serves over NBD.
  ///
  /// @throws Refused if a grant is invalid
  public final B setGrants(Change.SetGrants change) throws StorageException {
    var volume = volume(change.volume());
    var name = displayName(volume.name());
    var tags = new TreeSet<>(volume.tags());
    change.remove().forEach(grant -> tags.remove(grant.tag()));
    for (var grant : change.add()) {
      checkTag(grant.tag());
      tags.add(grant.tag());
    }
    if (tags.equals(volume.tags())) {
      return note("the grants of '%s' are unchanged", name);
    }
    if (change.add().isEmpty()) {
      var grantee = change.remove().getFirst().grantee();
      return retag(Message.of("revoke the access of %s to '%s'", grantee, name), volume, tags)
          .expect("%s has no access to '%s'", grantee, name);
    }
    var grant = change.add().getFirst();
    var access = Message.of(grant.readOnly() ? "read-only access to '%s'" : "access to '%s'", name);
    if (grant.expires() != null) {
      access = Message.of("%s until %s", access, grant.expires());
    }
    return retag(Message.of("grant %s %s", grant.grantee(), access), volume, tags)
        .expect("%s has %s", grant.grantee(), access);
  }

  /// Completes the plan of a change of properties. It sets those that are stored in tags; the
  /// driver has added the steps for the others.
  ///
  /// @throws StorageException.Unsupported if a snapshot would get such a property
  public final B setProperties(Change.SetProperties change) throws StorageException {
    var inTags = change.properties().filter(Property::isStoredInTag);
    if (!inTags.isEmpty()) {
      var volume = volume(change.target());
      var name = displayName(volume.name());
      if (volume.isSnapshot() && !inTags.withoutDefaults().isEmpty()) {
        throw new StorageException.Unsupported(
            Message.of(
                "cannot set %s for '%s', which is a snapshot; clone it, and set that for the clone",
                inTags, name));
      }
      var tags = PropertyTags.encode(volume.tags(), inTags);
      if (!tags.equals(volume.tags())) {
        retag(Message.of("set %s for '%s'", inTags, name), volume, tags)
            .expect("'%s' has %s", name, inTags);
      }
    }
    return content.steps.isEmpty()
        ? note(
            change.isOfPool()
                ? "the pool already has these properties"
                : "the volume already has these properties")
        : self();
  }

  final B retag(Message title, VolumeRef volume, SortedSet<String> tags) throws StorageException {
    update(new VolumeNameAndTagUpdate(title, volume, volume.storedName(), tags));
    return self();
  }

  /// Validates a name and chooses the stored name for it. This takes at most two lookups, however
  /// many snapshots there are.
  ///
  /// @param owner see [VolumeRef#owner]
  /// @param renamed the uuid of the volume that gets the name; null for a new one
  /// @throws AlreadyExists if the name is taken
  final NameAndTags claim(
      String name, @Nullable String owner, @Nullable String renamed, Collection<String> tags)
      throws StorageException {
    checkName(name, renamed);
    var advice =
        Message.of(
            VolumeTags.isInTrash(tags)
                ? "rename the existing one first, then restore"
                : "choose another name");
    var other = findConflict(name, owner, renamed);
    var storedName = name;
    if (owner != null) {
      var alias = SnapshotAliasMapper.alias(owner, name);
      if (other.filter(one -> owner.equals(one.owner())).isPresent()
          || findConflict(alias, owner, renamed).isPresent()) {
        throw new AlreadyExists(
            Message.of("snapshot '%s' already exists on this volume; %s", name, advice));
      }
      if (other.isPresent()) {
        storedName = alias;
        checkName(alias, renamed);
        note(
            "'%s' is stored as '%s' because its name is already used in the pool",
            name, displayName(alias));
      }
    } else if (other.isPresent()) {
      throw new AlreadyExists(
          Message.of(
              other.get().isSnapshot()
                  ? "snapshot '%s' already exists; %s"
                  : "volume '%s' already exists; %s",
              displayName(name),
              advice));
    }
    claimed.put(storedName, new VolumeRef("", storedName, owner != null, owner, Set.of()));
    return new NameAndTags(storedName, SnapshotAliasMapper.tagged(tags, storedName, name));
  }

  private Optional<VolumeRef> findConflict(
      String storedName, @Nullable String owner, @Nullable String renamed) throws StorageException {
    return claimed.containsKey(storedName)
        ? Optional.of(claimed.get(storedName))
        : findByName(storedName, owner).filter(one -> !one.uuid().equals(renamed));
  }

  @SuppressWarnings("unchecked") // B is the subclass
  private B self() {
    return (B) this;
  }
}
