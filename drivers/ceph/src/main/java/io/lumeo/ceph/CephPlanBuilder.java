package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.common.json.Json;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.OutOfSpace;
import io.lumeo.storage.StorageSystemException.Refused;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.Plan;
import io.lumeo.storage.plan.PlanBuilder;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.VolumeUpdate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Builds a plan of Ceph steps for one RBD namespace.
///
/// Ceph's own trash does not accept snapshots, so Lumeo does not use it. Images that other tools
/// moved there can be restored and removed.
final class CephPlanBuilder extends PlanBuilder<Step, CephPlanBuilder> {
  private final CephClient client;
  private final Witness witness;
  private final Listing listing;
  private final Sheet sheet;

  /// Shared by all builders of a plan.
  private static final class Sheet {
    final String inspectorTag;
    final List<Listing> listings;
    final Map<String, CephPlanBuilder> byImage = new HashMap<>();
    final List<Item> touched = new ArrayList<>();
    int temporaryNames;

    Sheet(String inspectorTag, List<Listing> listings) {
      this.inspectorTag = inspectorTag;
      this.listings = listings;
    }
  }

  /// @param listings the affected namespaces, starting with the plan's own
  CephPlanBuilder(
      PlanId id, CephClient client, Witness witness, String inspectorTag, List<Listing> listings) {
    super(id);
    this.client = client;
    this.witness = witness;
    this.listing = listings.getFirst();
    this.sheet = new Sheet(inspectorTag, listings);
  }

  private CephPlanBuilder(CephPlanBuilder plan, String image) {
    super(plan);
    client = plan.client;
    witness = plan.witness;
    sheet = plan.sheet;
    listing = sheet.listings.stream().filter(it -> it.has(image)).findFirst().orElse(plan.listing);
  }

  /// The builder of the same plan for the snapshots of an image, which may be in another namespace.
  CephPlanBuilder at(String uuid) {
    return sheet.byImage.computeIfAbsent(uuid, _ -> new CephPlanBuilder(this, uuid));
  }

  @Override
  protected VolumeRef volume(String uuid) throws StorageSystemException {
    var there = at(uuid).listing;
    return there.ref(there.get(uuid));
  }

  @Override
  protected Optional<VolumeRef> findByName(String storedName, @Nullable String owner) {
    return listing.findByName(storedName, owner);
  }

  @Override
  protected boolean isInNativeTrash(String uuid) throws StorageSystemException {
    return listing.get(uuid).image().inCephsTrash();
  }

  @Override
  protected void checkRemovable(String uuid) throws StorageSystemException {
    var item = listing.get(uuid);
    if (!item.isRemovable()) {
      throw new Refused(
          ("'%s' was not created by Lumeo (no tag lumeo.managed), and another tool may"
              + " depend on it; remove it with rbd")
              .formatted(item.name()));
    }
    witness.checkIdle(item);
  }

  @Override
  protected void update(VolumeUpdate update) throws StorageSystemException {
    var item = touch(update.uuid());
    var name = update.storedName();
    var old = item.label();
    var tags = new TreeSet<>(old.tags());
    tags.removeAll(update.removedTags());
    tags.addAll(update.addedTags());
    if (item.isSnapshot()) {
      tags.remove(Item.PROTECTED);
    }
    var label =
        new Label(
            tags, old.uuid(), old.name() == null ? null : name, old.createdAt(), old.hidden());
    if (!label.equals(old)) {
      label(item, label);
    }
    if (update.leavesTrash() && item.image().inCephsTrash()) {
      step(
          update.title(),
          Step.Action.RESTORE,
          item,
          "",
          client.rbd("trash", "restore", "--image", name, spec(item.image().id())));
    } else if (update.renames() && old.name() == null) {
      if (witness.mapping(item).isPresent()) {
        witness.checkIdle(item); // its device would keep the old name
      }
      renameInCeph(item, name);
    }
    boolean protect = update.tags().contains(Item.PROTECTED);
    if (item.isSnapshot() && protect != item.tags().contains(Item.PROTECTED)) {
      step(
          "change the protection of '%s'".formatted(item.name()),
          Step.Action.PROTECT,
          item,
          protect,
          client.rbd("snap", protect ? "protect" : "unprotect", item.spec()));
    }
  }

  /// Ceph's snapshots cannot outlive their image, so an image with snapshots is emptied and hidden,
  /// and removed with the last of them.
  @Override
  protected CephPlanBuilder remove(String uuid) throws StorageSystemException {
    var item = touch(uuid);
    var image = item.image();
    if (image.inCephsTrash()) {
      removeBy(item, client.rbd("trash", "rm", "--no-progress", spec(image.id())));
    } else if (item.isSnapshot() || image.snapshots().isEmpty()) {
      removeBy(item, removal(client, item.spec()));
      var holder = listing.imageOf(item);
      if (item.isSnapshot() && Listing.isHidden(holder) && image.snapshots().size() == 1) {
        removeBy(holder, removal(client, holder.spec()));
      }
    } else {
      label(item, Label.hiding(uuid));
      new SizePlans(this, witness).shrink(item, 0);
      renameInCeph(item, "lumeo-deleted-" + id().shortId());
      note("its snapshots are kept, under an empty image that only rbd shows");
    }
    return expect("'%s' is removed", item.name()).note("this cannot be undone");
  }

  private void removeBy(Item item, List<String> arguments) {
    step("permanently remove '%s'".formatted(item.name()), Step.Action.REMOVE, item, "", arguments);
  }

  CephClient client() {
    return client;
  }

  /// See [Locks#inspectorTag].
  String inspectorTag() {
    return sheet.inspectorTag;
  }

  Listing listing() {
    return listing;
  }

  String spec(String path) {
    return listing.namespace().spec(path);
  }

  Step.Target target(String path) {
    return new Step.Target(listing.namespace().uuid(), path);
  }

  // --- validation

  /// Records that the plan reads or changes a volume, and returns it.
  Item touch(String uuid) throws StorageSystemException {
    var item = listing.get(uuid);
    addVolume(uuid);
    sheet.touched.add(item);
    require("'%s' is %s", item.name(), uuid);
    return item;
  }

  /// Like [#touch], for a volume that Ceph's tools must find by name.
  Item usable(String uuid) throws StorageSystemException {
    var item = touch(uuid);
    if (item.image().inCephsTrash()) {
      VolumeTags.checkNotInTrash(item.tags());
    }
    return item;
  }

  /// Like [#touch], for an image that will be written.
  Item writable(String uuid) throws StorageSystemException {
    checkWritable(uuid);
    return touch(uuid);
  }

  // --- new volumes

  /// Returns a name unique to this plan. An interrupted plan can thus find what it created, and no
  /// volume gets its final name before its label.
  String temporaryName() {
    return "lumeo-new-" + id().shortId() + "-" + ++sheet.temporaryNames;
  }

  /// The label of a new image or snapshot. Its uuid is the same whenever the plan is built again.
  Label newLabel(NameAndTags naming) {
    var tags = new TreeSet<>(naming.tags());
    tags.remove(Item.PROTECTED);
    var key = id() + "/" + VolumeTags.originIn(tags).orElse("") + "@" + naming.storedName();
    var uuid = UUID.nameUUIDFromBytes(key.getBytes(UTF_8)).toString();
    addVolume(uuid);
    return new Label(tags, uuid, null, id().timestamp(), false);
  }

  // --- steps

  /// @param path a temporary path
  void make(String title, String path, List<String> arguments) {
    step(
        title,
        new Step(
            Step.Action.MAKE,
            List.of(target(path)),
            "",
            "",
            arguments,
            removal(client, spec(path))));
  }

  /// Labels a volume created by [#make].
  void labelNew(String path, String name, Label label) {
    var text = Json.writeString(label);
    step(
        "change the tags of '%s'".formatted(name),
        new Step(
            Step.Action.LABEL,
            List.of(target(path)),
            "",
            text,
            labels("setomapval", Step.NEW_KEY, text),
            labels("rmomapkey", Step.NEW_KEY)));
  }

  /// Labels a volume created by [#make] and gives it its final name. An image is not rolled back
  /// after that, since a client may have written to it.
  void publish(String path, String name, Label label) {
    labelNew(path, name, label);
    rename(path, "", "assign the name '%s'".formatted(name), name, path.contains("@"));
  }

  void label(Item item, Label label) {
    var text = Json.writeString(label);
    step(
        "change the tags of '%s'".formatted(item.name()),
        new Step(
            Step.Action.LABEL,
            List.of(target(item.path())),
            item.key(),
            text,
            labels("setomapval", item.key(), text),
            labels("setomapval", item.key(), Json.writeString(item.label()))));
  }

  private List<String> labels(String verb, String... arguments) {
    return client.rados(
        listing.namespace(),
        Stream.concat(Stream.of(verb, Label.OBJECT), Stream.of(arguments)).toArray(String[]::new));
  }

  private void renameInCeph(Item item, String name) throws StorageSystemException {
    var _ = item.spec();
    rename(item.path(), item.key(), "rename '%s' to '%s'".formatted(item.name(), name), name, true);
  }

  private void rename(String path, String key, String title, String name, boolean isUndoable) {
    var to = path.substring(0, path.indexOf('@') + 1) + name;
    step(
        title,
        new Step(
            Step.Action.RENAME,
            List.of(target(path)),
            key,
            to,
            renaming(path, to),
            isUndoable ? renaming(to, path) : List.of()));
  }

  private List<String> renaming(String from, String to) {
    return from.contains("@")
        ? client.rbd("snap", "rename", spec(from), spec(to))
        : client.rbd("rename", spec(from), spec(to));
  }

  /// Ceph keeps a removed parent, hidden, until its last clone is removed.
  static List<String> removal(CephClient client, String spec) {
    return spec.contains("@")
        ? client.rbd("snap", "rm", "--no-progress", spec)
        : client.rbd("rm", "--no-progress", "--rbd-move-parent-to-trash-on-remove=true", spec);
  }

  /// Adds an irreversible step on an existing volume.
  void step(String title, Step.Action action, Item item, Object value, List<String> arguments) {
    step(
        title,
        new Step(
            action,
            List.of(target(item.path())),
            item.key(),
            value.toString(),
            arguments,
            List.of()));
  }

  void step(String title, Step step) {
    addStep(step, new Plan.Step(title, step.arguments(), step.undo()));
  }

  /// @throws OutOfSpace if the pool is full and a step would block
  ExecutablePlan<Step> finish(String system, Change change, long sequence) throws OutOfSpace {
    var namespace = listing.namespace();
    if (!(change instanceof Change.ExtendPoolData)) {
      checkRoom();
    }
    return build(system, change, namespace.uuid(), sequence);
  }

  /// Labels and names are stored in an image's own pool; only its data is in the data pool.
  private void checkRoom() throws OutOfSpace {
    var actions =
        steps().stream().map(Step::action).filter(it -> it != Step.Action.REMOVE).toList();
    var written = new ArrayList<OsdMap.RadosPool>();
    if (!actions.isEmpty()) {
      sheet.listings.forEach(it -> written.add(it.namespace().pool()));
    }
    if (!Set.of(Step.Action.LABEL, Step.Action.RENAME, Step.Action.PROTECT, Step.Action.RESTORE)
        .containsAll(actions)) {
      sheet.touched.stream()
          .map(item -> item.image().dataPool())
          .filter(Objects::nonNull)
          .forEach(written::add);
    }
    for (var pool : written) {
      if (pool.isFull()) {
        throw new OutOfSpace(
            ("pool %s is full and accepts only deletions; raise its quota, add an OSD, or"
                + " delete a snapshot with --now")
                .formatted(pool.name()),
            0);
      }
    }
  }
}
