package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.filesystem.FileSystemFreeze;
import io.lumeo.problem.Message;
import io.lumeo.storage.content.CloneBasedInspector;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanBuilder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Plans the creation of images, snapshots, clones and replicated snapshots.
record RbdCreationPlanner(CephPlanBuilder builder, RbdImageUsageProbe probe) {
  void createVolume(Change.CreateVolume change) throws StorageException {
    if (change.keyFile() != null || change.externalOrigin() != null) {
      throw unsupportedAttribute();
    }

    var label = builder.newLabel(builder.newVolume(change.name(), change.tags()));
    var path = builder.temporaryName();
    create(path, change.name(), change.sizeBytes());
    builder.publish(path, change.name(), label);
  }

  private void create(String path, String name, long sizeBytes) throws StorageException {
    var pool = builder.listing().namespace().pool();
    if (!builder.client().settings().manages(pool)) {
      throw new Refused(
          Message.of(
              "%s is only a data pool; create the volume in an RBD pool that uses it",
              pool.name()));
    }
    PlanBuilder.checkSize(sizeBytes);
    var size = HumanFormat.bytes(sizeBytes);
    builder.addCreateStep(
        Message.of("create volume '%s' of %s", name, size),
        path,
        builder.client().rbd("create", "--size", sizeBytes + "B", builder.spec(path)));
    builder.expect("an empty volume '%s' of %s", name, size);
  }

  /// A snapshot that a plan will take.
  ///
  /// @param imageBuilder the builder for the image's namespace
  private record PlannedSnapshot(
      CephPlanBuilder imageBuilder,
      RbdVolume image,
      String path,
      String name,
      RbdVolumeLabel label) {
    CephPlanStep.Target target() {
      return imageBuilder.target(path);
    }
  }

  void createSnapshots(List<Change.CreateSnapshot> changes) throws StorageException {
    var all = new ArrayList<PlannedSnapshot>();
    for (var change : changes) {
      var imageBuilder = builder.forImage(change.volume());
      var image = imageBuilder.requireWritable(change.volume());
      all.add(
          new PlannedSnapshot(
              imageBuilder,
              image,
              temporarySnapshot(image),
              change.name(),
              imageBuilder.newLabel(
                  imageBuilder.newSnapshot(image.uuid(), change.name(), change.tags()))));
      builder.expect("a snapshot '%s' of '%s'", change.name(), image.name());
    }
    if (changes.stream().anyMatch(change -> !change.readOnly())) {
      builder.note("Ceph snapshots are read-only; create a clone to write to one");
    }
    if (all.size() == 1) {
      addSnapshotStep(all.getFirst().image(), all.getFirst().path(), all.getFirst().name());
    } else {
      addGroupSnapshotStep(all);
    }
    all.forEach(
        planned -> planned.imageBuilder().publish(planned.path(), planned.name(), planned.label()));
  }

  private String temporarySnapshot(RbdVolume image) throws Refused {
    var _ = image.spec();
    return image.path() + "@" + builder.temporaryName();
  }

  private void addSnapshotStep(RbdVolume image, String path, String name) {
    builder.addCreateStep(
        Message.of("take snapshot '%s' of '%s'", name, image.name()),
        path,
        builder.client().rbd("snap", "create", "--no-progress", builder.spec(path)));
  }

  /// Ceph's group snapshots cannot be cloned before release 19, so this takes ordinary snapshots in
  /// sequence. They are consistent if no image but the last is written meanwhile. Locally mounted
  /// images are frozen; the others are compared afterwards, and one that is in use comes last.
  private void addGroupSnapshotStep(List<PlannedSnapshot> all) throws StorageException {
    var frozen = new ArrayList<CephPlanStep.Target>();
    var others = new ArrayDeque<CephPlanStep.Target>();
    var line = new ArrayList<String>();
    for (var planned : all) {
      var mountPoint = probe.mountPoint(planned.image());
      if (mountPoint.isPresent()) {
        frozen.add(planned.target());
        line.addAll(FileSystemFreeze.wrap(List.of(mountPoint.get()), List.of()));
        builder.note("the file system at %s is frozen during the snapshots", mountPoint.get());
      } else if (probe.user(planned.image()).isPresent()) {
        others.addLast(planned.target());
      } else {
        others.addFirst(planned.target());
      }
    }
    // A timeout on the host thaws the file systems if Ceph blocks, even if Lumeo dies.
    line.addAll(
        List.of("timeout", "--kill-after=5", "45", "xargs", "--delimiter=\\n", "--max-args=2"));
    line.addAll(builder.client().rbd("snap", "create"));
    var targets = Stream.concat(frozen.stream(), others.stream()).toList();
    builder.step(
        Message.of("take %d snapshots at one point in time", all.size()),
        new CephPlanStep(
            CephPlanStep.Action.GROUP_SNAPSHOT,
            targets,
            "",
            Integer.toString(frozen.size()),
            line,
            builder.client().rbd("snap", "rm", "--no-progress")));
  }

  void createClone(Change.CreateClone change) throws StorageException {
    var source = builder.requireUsable(change.source());
    var label = builder.newLabel(builder.newClone(change));
    if (CloneBasedInspector.isInspectionClone(change)) {
      label.tags().add(builder.inspectorTag());
    }
    var path = builder.temporaryName();
    if (source.isSnapshot()) {
      addCloneStep(source, source.spec(), path, change.name());
      builder.publish(path, change.name(), label);
    } else {
      // Ceph clones only snapshots, and keeps a removed one for its clones.
      var bridge = temporarySnapshot(source);
      var from = builder.spec(bridge);
      addSnapshotStep(source, bridge, bridge.substring(bridge.indexOf('@') + 1));
      addCloneStep(source, from, path, change.name());
      builder.publish(path, change.name(), label);
      builder.step(
          Message.of("permanently remove '%s'", bridge),
          new CephPlanStep(
              CephPlanStep.Action.REMOVE,
              List.of(builder.target(bridge)),
              "",
              "",
              CephPlanBuilder.removeCommand(builder.client(), from),
              List.of()));
    }
    builder.expect("a writable clone '%s' of '%s'", change.name(), source.name());
  }

  /// Format 2 clones need no protected parent. Without `--data-pool`, Ceph would use the default
  /// data pool.
  private void addCloneStep(RbdVolume source, String from, String path, String name) {
    var dataPool = Objects.requireNonNullElse(source.image().dataPool(), source.namespace().pool());
    var line =
        builder
            .client()
            .rbd(
                "clone",
                "--rbd-default-clone-format=2",
                "--data-pool=" + dataPool.name(),
                from,
                builder.spec(path));
    builder.addCreateStep(Message.of("clone '%s' as '%s'", source.name(), name), path, line);
  }

  /// The replicated snapshots of a volume belong to one hidden image, which also receives the next.
  /// If that image no longer matches the base, a clone of the base is used instead.
  void beginCopy(Change.BeginCopy change) throws StorageException {

    var created = builder.newLabel(builder.newCopy(change));
    var label =
        new RbdVolumeLabel(
            created.tags(), created.uuid(), change.name(), created.createdAt(), false);

    var path = "lumeo-copies-" + builder.id().shortId();
    if (change.base() == null) {

      create(path, change.name(), change.sizeBytes());
      builder.labelNew(path, change.name(), label);
      return;
    }
    var base = builder.requireUsable(change.base());

    var copied = VolumeTags.copySourceIn(base.tags());

    var image = builder.listing().imageOf(base);
    if (copied.isPresent()
        && RbdNamespaceListing.isHidden(image)
        && probe.imageMatchesSnapshot(base)) {
      builder.label(image, label);
    } else {
      addCloneStep(base, base.spec(), path, change.name());
      builder.labelNew(path, change.name(), label);
    }
    builder.expect("a volume '%s', based on '%s', to receive the copy", change.name(), base.name());
  }

  /// Makes a copy read-only and, if `complete`, removes the tag that marks it as incomplete.
  void sealCopy(String uuid, boolean complete) throws StorageException {
    var image = builder.requireUsable(uuid);
    var tags = new TreeSet<>(image.label().tags());
    if (!VolumeTags.isIncompleteCopy(tags)) {
      builder.note("'%s' is not an incoming replicated snapshot", image.name());
      return;
    }
    if (complete) {
      tags.removeIf(tag -> VolumeTags.isIncompleteCopy(List.of(tag)));
    }
    if (image.isSnapshot()) {
      builder.label(image, image.label().withTags(tags));
      return;
    }

    var path = temporarySnapshot(image);
    addSnapshotStep(image, path, image.name());
    builder.publish(
        path,
        image.name(),
        new RbdVolumeLabel(tags, image.uuid(), null, builder.id().timestamp(), false));
    builder.label(image, RbdVolumeLabel.forHiddenImage(null));
    builder.expect("'%s' is a read-only snapshot", image.name());
  }

  private static Unsupported unsupportedAttribute() {
    return new Unsupported(
        Message.of(
            "encryption and external origins are not supported for Ceph images; omit"
                + " the option"));
  }
}
