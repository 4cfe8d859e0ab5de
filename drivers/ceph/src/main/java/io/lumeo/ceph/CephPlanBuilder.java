package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.OutOfSpace;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.ceph.report.OsdMap;
import io.lumeo.common.json.Json;
import io.lumeo.problem.Message;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.ExecutablePlan;
import io.lumeo.storage.plan.PlanBuilder;
import io.lumeo.storage.plan.PlanId;
import io.lumeo.storage.plan.VolumeNameAndTagUpdate;
import io.lumeo.storage.property.Property;
import io.lumeo.storage.property.PropertyTable;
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
final class CephPlanBuilder extends PlanBuilder<CephPlanStep, CephPlanBuilder> {
  private final CephClient client;
  private final RbdImageUsageProbe probe;
  private final RbdNamespaceListing listing;
  private final SharedPlanState shared;

  /// Shared by all builders of a plan.
  private static final class SharedPlanState {
    final String inspectorTag;
    final List<RbdNamespaceListing> listings;
    final Map<String, CephPlanBuilder> byImage = new HashMap<>();
    final List<RbdVolume> touched = new ArrayList<>();
    int temporaryNames;

    SharedPlanState(String inspectorTag, List<RbdNamespaceListing> listings) {
      this.inspectorTag = inspectorTag;
      this.listings = listings;
    }
  }

  /// @param listings the affected namespaces, starting with the plan's own
  CephPlanBuilder(
      PlanId id,
      CephClient client,
      RbdImageUsageProbe probe,
      String inspectorTag,
      List<RbdNamespaceListing> listings) {
    super(id);
    this.client = client;
    this.probe = probe;
    this.listing = listings.getFirst();
    this.shared = new SharedPlanState(inspectorTag, listings);
  }

  private CephPlanBuilder(CephPlanBuilder plan, String image) {
    super(plan);
    client = plan.client;
    probe = plan.probe;
    shared = plan.shared;
    listing =
        shared.listings.stream().filter(it -> it.contains(image)).findFirst().orElse(plan.listing);
  }

  /// The builder of the same plan for the snapshots of an image, which may be in another namespace.
  CephPlanBuilder forImage(String uuid) {
    return shared.byImage.computeIfAbsent(uuid, _ -> new CephPlanBuilder(this, uuid));
  }

  @Override
  protected List<Property<?>> supportedProperties() {
    return PropertyTable.supportedBy(Property.SystemKind.CEPH);
  }

  @Override
  protected VolumeRef volume(String uuid) throws StorageException {
    var imageListing = forImage(uuid).listing;
    return imageListing.ref(imageListing.get(uuid));
  }

  @Override
  protected Optional<VolumeRef> findByName(String storedName, @Nullable String owner) {
    return listing.findByName(storedName, owner);
  }

  @Override
  protected boolean isInNativeTrash(String uuid) throws StorageException {
    return listing.get(uuid).image().inRbdTrash();
  }

  @Override
  protected void checkRemovable(String uuid) throws StorageException {
    var item = listing.get(uuid);
    if (!item.isRemovable()) {
      throw new Refused(
          Message.of(
              "'%s' was not created by Lumeo (no tag lumeo.managed), and another tool may"
                  + " depend on it; remove it with rbd",
              item.name()));
    }
    probe.checkNotInUse(item);
  }

  @Override
  protected void update(VolumeNameAndTagUpdate update) throws StorageException {
    var item = touch(update.uuid());
    var name = update.storedName();
    var old = item.label();
    var tags = new TreeSet<>(old.tags());
    tags.removeAll(update.removedTags());
    tags.addAll(update.addedTags());
    if (item.isSnapshot()) {
      tags.remove(RbdVolume.PROTECTED);
    }
    var label =
        new RbdVolumeLabel(
            tags, old.uuid(), old.name() == null ? null : name, old.createdAt(), old.hidden());
    if (!label.equals(old)) {
      label(item, label);
    }
    if (update.leavesTrash() && item.image().inRbdTrash()) {
      step(
          update.title(),
          CephPlanStep.Action.RESTORE,
          item,
          "",
          client.rbd("trash", "restore", "--image", name, spec(item.image().id())));
    } else if (update.renames() && old.name() == null) {
      if (probe.mapping(item).isPresent()) {
        probe.checkNotInUse(item); // its device would keep the old name
      }
      renameInCeph(item, name);
    }
    boolean protect = update.tags().contains(RbdVolume.PROTECTED);
    if (item.isSnapshot() && protect != item.tags().contains(RbdVolume.PROTECTED)) {
      step(
          Message.of("change the protection of '%s'", item.name()),
          CephPlanStep.Action.PROTECT,
          item,
          protect,
          client.rbd("snap", protect ? "protect" : "unprotect", item.spec()));
    }
  }

  /// Ceph's snapshots cannot outlive their image, so an image with snapshots is emptied and hidden,
  /// and removed with the last of them.
  @Override
  protected CephPlanBuilder remove(String uuid) throws StorageException {
    var item = touch(uuid);
    var image = item.image();
    if (image.inRbdTrash()) {
      addRemoveStep(item, client.rbd("trash", "rm", "--no-progress", spec(image.id())));
    } else if (item.isSnapshot() || image.snapshots().isEmpty()) {
      addRemoveStep(item, removeCommand(client, item.spec()));
      var holder = listing.imageOf(item);
      if (item.isSnapshot()
          && RbdNamespaceListing.isHidden(holder)
          && image.snapshots().size() == 1) {
        addRemoveStep(holder, removeCommand(client, holder.spec()));
      }
    } else {
      label(item, RbdVolumeLabel.forHiddenImage(uuid));
      new RbdResizePlanner(this, probe).shrink(item, 0);
      renameInCeph(item, "lumeo-deleted-" + id().shortId());
      note(
          "the volume's snapshots are kept in an empty image that is visible only with the"
              + " rbd tool");
    }
    return expect("'%s' is removed", item.name()).note("this cannot be undone");
  }

  private void addRemoveStep(RbdVolume item, List<String> arguments) {
    step(
        Message.of("permanently remove '%s'", item.name()),
        CephPlanStep.Action.REMOVE,
        item,
        "",
        arguments);
  }

  CephClient client() {
    return client;
  }

  /// See [RbdNamespaceLockManager#inspectorTag].
  String inspectorTag() {
    return shared.inspectorTag;
  }

  RbdNamespaceListing listing() {
    return listing;
  }

  String spec(String path) {
    return listing.namespace().spec(path);
  }

  CephPlanStep.Target target(String path) {
    return new CephPlanStep.Target(listing.namespace().uuid(), path);
  }

  // --- validation

  /// Records that the plan reads or changes a volume, and returns it.
  RbdVolume touch(String uuid) throws StorageException {
    var item = listing.get(uuid);
    addVolume(uuid);
    shared.touched.add(item);
    require("'%s' is %s", item.name(), uuid);
    return item;
  }

  /// Like [#touch], for a volume that Ceph's tools must find by name.
  RbdVolume requireUsable(String uuid) throws StorageException {
    var item = touch(uuid);
    if (item.image().inRbdTrash()) {
      VolumeTags.checkNotInTrash(item.tags());
    }
    return item;
  }

  /// Like [#touch], for an image that will be written.
  RbdVolume requireWritable(String uuid) throws StorageException {
    checkWritable(uuid);
    return touch(uuid);
  }

  // --- new volumes

  /// Returns a name unique to this plan. An interrupted plan can thus find what it created, and no
  /// volume gets its final name before its label.
  String temporaryName() {
    return "lumeo-new-" + id().shortId() + "-" + ++shared.temporaryNames;
  }

  /// The label of a new image or snapshot. Its uuid is the same whenever the plan is built again.
  RbdVolumeLabel newLabel(NameAndTags naming) {
    var tags = new TreeSet<>(naming.tags());
    tags.remove(RbdVolume.PROTECTED);
    var key = id() + "/" + VolumeTags.originIn(tags).orElse("") + "@" + naming.storedName();
    var uuid = UUID.nameUUIDFromBytes(key.getBytes(UTF_8)).toString();
    addVolume(uuid);
    return new RbdVolumeLabel(tags, uuid, null, id().timestamp(), false);
  }

  // --- steps

  /// @param path a temporary path
  void addCreateStep(Message title, String path, List<String> arguments) {
    step(
        title,
        new CephPlanStep(
            CephPlanStep.Action.CREATE,
            List.of(target(path)),
            "",
            "",
            arguments,
            removeCommand(client, spec(path))));
  }

  /// Labels a volume created by [#addCreateStep].
  void labelNew(String path, String name, RbdVolumeLabel label) {
    var text = Json.writeString(label);
    step(
        Message.of("change the tags of '%s'", name),
        new CephPlanStep(
            CephPlanStep.Action.LABEL,
            List.of(target(path)),
            "",
            text,
            omapCommand("setomapval", CephPlanStep.NEW_KEY, text),
            omapCommand("rmomapkey", CephPlanStep.NEW_KEY)));
  }

  /// Labels a volume created by [#addCreateStep] and gives it its final name. An image is not
  /// rolled back after that, since a client may have written to it.
  void publish(String path, String name, RbdVolumeLabel label) {
    labelNew(path, name, label);
    rename(path, "", Message.of("assign the name '%s'", name), name, path.contains("@"));
  }

  void label(RbdVolume item, RbdVolumeLabel label) {
    var text = Json.writeString(label);
    step(
        Message.of("change the tags of '%s'", item.name()),
        new CephPlanStep(
            CephPlanStep.Action.LABEL,
            List.of(target(item.path())),
            item.key(),
            text,
            omapCommand("setomapval", item.key(), text),
            omapCommand("setomapval", item.key(), Json.writeString(item.label()))));
  }

  private List<String> omapCommand(String verb, String... arguments) {
    return client.rados(
        listing.namespace(),
        Stream.concat(Stream.of(verb, RbdVolumeLabel.OBJECT), Stream.of(arguments))
            .toArray(String[]::new));
  }

  private void renameInCeph(RbdVolume item, String name) throws StorageException {
    var _ = item.spec();
    rename(
        item.path(), item.key(), Message.of("rename '%s' to '%s'", item.name(), name), name, true);
  }

  private void rename(String path, String key, Message title, String name, boolean isUndoable) {
    var to = path.substring(0, path.indexOf('@') + 1) + name;
    step(
        title,
        new CephPlanStep(
            CephPlanStep.Action.RENAME,
            List.of(target(path)),
            key,
            to,
            renameCommand(path, to),
            isUndoable ? renameCommand(to, path) : List.of()));
  }

  private List<String> renameCommand(String from, String to) {
    return from.contains("@")
        ? client.rbd("snap", "rename", spec(from), spec(to))
        : client.rbd("rename", spec(from), spec(to));
  }

  /// Ceph keeps a removed parent, hidden, until its last clone is removed.
  static List<String> removeCommand(CephClient client, String spec) {
    return spec.contains("@")
        ? client.rbd("snap", "rm", "--no-progress", spec)
        : client.rbd("rm", "--no-progress", "--rbd-move-parent-to-trash-on-remove=true", spec);
  }

  /// Adds an irreversible step on an existing volume.
  void step(
      Message title,
      CephPlanStep.Action action,
      RbdVolume item,
      Object value,
      List<String> arguments) {
    step(
        title,
        new CephPlanStep(
            action,
            List.of(target(item.path())),
            item.key(),
            value.toString(),
            arguments,
            List.of()));
  }

  void step(Message title, CephPlanStep step) {
    addStep(step, title, step.arguments(), step.undo());
  }

  /// @throws OutOfSpace if the pool is full and a step would block
  ExecutablePlan<CephPlanStep> finish(String system, Change change, long sequence)
      throws OutOfSpace {
    var namespace = listing.namespace();
    if (!(change instanceof Change.ExtendPoolData)) {
      checkFreeSpace();
    }
    return build(system, change, namespace.uuid(), sequence);
  }

  /// Labels and names are stored in an image's own pool; only its data is in the data pool.
  private void checkFreeSpace() throws OutOfSpace {
    var actions =
        steps().stream()
            .map(CephPlanStep::action)
            .filter(it -> it != CephPlanStep.Action.REMOVE)
            .toList();
    var written = new ArrayList<OsdMap.RadosPool>();
    if (!actions.isEmpty()) {
      shared.listings.forEach(it -> written.add(it.namespace().pool()));
    }
    if (!Set.of(
            CephPlanStep.Action.LABEL,
            CephPlanStep.Action.RENAME,
            CephPlanStep.Action.PROTECT,
            CephPlanStep.Action.RESTORE)
        .containsAll(actions)) {
      shared.touched.stream()
          .map(item -> item.image().dataPool())
          .filter(Objects::nonNull)
          .forEach(written::add);
    }
    for (var pool : written) {
      if (pool.isFull()) {
        throw new OutOfSpace(
            Message.of(
                "pool %s is full and accepts only deletions; raise its quota, add an OSD, or"
                    + " delete a snapshot with --now",
                pool.name()));
      }
    }
  }
}
