package io.lumeo.ceph;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Refused;
import io.lumeo.storage.StorageSystemException.Unsupported;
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
record CreationPlans(CephPlanBuilder draft, Witness witness) {
  void volume(Change.CreateVolume change) throws StorageSystemException {
    if (change.keyFile() != null || change.externalOrigin() != null || change.setsQuota()) {
      throw unsupportedAttribute();
    }

    var label = draft.newLabel(draft.newVolume(change.name(), change.tags()));
    var path = draft.temporaryName();
    create(path, change.name(), change.sizeBytes());
    draft.publish(path, change.name(), label);
  }

  private void create(String path, String name, long sizeBytes) throws StorageSystemException {
    var pool = draft.listing().namespace().pool();
    if (!draft.client().settings().looksAfter(pool)) {
      throw new Refused(
          "%s is only a data pool; create the volume in an RBD pool that uses it"
              .formatted(pool.name()));
    }
    PlanBuilder.checkSize(sizeBytes);
    var size = HumanFormat.bytes(sizeBytes);
    draft.make(
        "create volume '%s' of %s".formatted(name, size),
        path,
        draft.client().rbd("create", "--size", sizeBytes + "B", draft.spec(path)));
    draft.expect("an empty volume '%s' of %s", name, size);
  }

  /// A snapshot that a plan will take.
  ///
  /// @param there the builder for the image's namespace
  private record Wanted(CephPlanBuilder there, Item image, String path, String name, Label label) {
    Step.Target target() {
      return there.target(path);
    }
  }

  void snapshots(List<Change.CreateSnapshot> changes) throws StorageSystemException {
    var all = new ArrayList<Wanted>();
    for (var change : changes) {
      if (change.store() != null) {
        throw new Unsupported(
            "Ceph snapshots are thin and need no store; omit the store size");
      }

      var there = draft.at(change.volume());
      var image = there.writable(change.volume());
      all.add(
          new Wanted(
              there,
              image,
              temporarySnapshot(image),
              change.name(),
              there.newLabel(there.newSnapshot(image.uuid(), change.name(), change.tags()))));
      draft.expect("a snapshot '%s' of '%s'", change.name(), image.name());
    }
    if (changes.stream().anyMatch(change -> !change.readOnly())) {
      draft.note("Ceph snapshots are read-only; create a clone to write to one");
    }
    if (all.size() == 1) {
      take(all.getFirst().image(), all.getFirst().path(), all.getFirst().name());
    } else {
      takeAtOnce(all);
    }
    all.forEach(one -> one.there().publish(one.path(), one.name(), one.label()));
  }

  private String temporarySnapshot(Item image) throws Refused {
    var _ = image.spec();
    return image.path() + "@" + draft.temporaryName();
  }

  private void take(Item image, String path, String name) {
    draft.make(
        "take snapshot '%s' of '%s'".formatted(name, image.name()),
        path,
        draft.client().rbd("snap", "create", "--no-progress", draft.spec(path)));
  }

  /// Ceph's group snapshots cannot be cloned before release 19, so this takes ordinary snapshots in
  /// sequence. They are consistent if no image but the last is written meanwhile. Locally mounted
  /// images are frozen; the others are compared afterwards, and one that is in use comes last.
  private void takeAtOnce(List<Wanted> all) throws StorageSystemException {
    var frozen = new ArrayList<Step.Target>();
    var others = new ArrayDeque<Step.Target>();
    var line = new ArrayList<String>();
    for (var one : all) {
      var mountPoint = witness.mountPoint(one.image());
      if (mountPoint.isPresent()) {
        frozen.add(one.target());
        line.addAll(Scripts.frozen(mountPoint.get()));
        draft.note("the file system at %s is frozen during the snapshots", mountPoint.get());
      } else if (witness.user(one.image()).isPresent()) {
        others.addLast(one.target());
      } else {
        others.addFirst(one.target());
      }
    }
    // A timeout on the host thaws the file systems if Ceph blocks, even if Lumeo dies.
    line.addAll(
        List.of("timeout", "--kill-after=5", "45", "xargs", "--delimiter=\\n", "--max-args=2"));
    line.addAll(draft.client().rbd("snap", "create"));
    var targets = Stream.concat(frozen.stream(), others.stream()).toList();
    draft.step(
        "take %d snapshots at one point in time".formatted(all.size()),
        new Step(
            Step.Action.SNAPSHOT_AT_ONCE,
            targets,
            "",
            Integer.toString(frozen.size()),
            line,
            draft.client().rbd("snap", "rm", "--no-progress")));
  }

  void cloneOf(Change.CreateClone change) throws StorageSystemException {
    if (change.setsQuota()) {
      throw unsupportedAttribute();
    }

    var source = draft.usable(change.source());
    var label = draft.newLabel(draft.newClone(change));
    if (CloneBasedInspector.isInspectionClone(change)) {
      label.tags().add(draft.inspectorTag());
    }
    var path = draft.temporaryName();
    if (source.isSnapshot()) {
      share(source, source.spec(), path, change.name());
      draft.publish(path, change.name(), label);
    } else {
      // Ceph clones only snapshots, and keeps a removed one for its clones.
      var bridge = temporarySnapshot(source);
      var from = draft.spec(bridge);
      take(source, bridge, bridge.substring(bridge.indexOf('@') + 1));
      share(source, from, path, change.name());
      draft.publish(path, change.name(), label);
      draft.step(
          "permanently remove '%s'".formatted(bridge),
          new Step(
              Step.Action.REMOVE,
              List.of(draft.target(bridge)),
              "",
              "",
              CephPlanBuilder.removal(draft.client(), from),
              List.of()));
    }
    draft.expect("a writable clone '%s' of '%s'", change.name(), source.name());
  }

  /// Format 2 clones need no protected parent. Without `--data-pool`, Ceph would use the default
  /// data pool.
  private void share(Item source, String from, String path, String name) {
    var dataPool = Objects.requireNonNullElse(source.image().dataPool(), source.namespace().pool());
    var line =
        draft
            .client()
            .rbd(
                "clone",
                "--rbd-default-clone-format=2",
                "--data-pool=" + dataPool.name(),
                from,
                draft.spec(path));
    draft.make("clone '%s' as '%s'".formatted(source.name(), name), path, line);
  }

  /// The replicated snapshots of a volume belong to one hidden image, which also receives the next.
  /// If that image no longer matches the base, a clone of the base is used instead.
  void beginCopy(Change.BeginCopy change) throws StorageSystemException {

    var made = draft.newLabel(draft.newCopy(change));
    var label = new Label(made.tags(), made.uuid(), change.name(), made.createdAt(), false);

    var path = "lumeo-copies-" + draft.id().shortId();
    if (change.base() == null) {

      create(path, change.name(), change.sizeBytes());
      draft.labelNew(path, change.name(), label);
      return;
    }
    var base = draft.usable(change.base());

    var copied = VolumeTags.copySourceIn(base.tags());

    var image = draft.listing().imageOf(base);
    if (copied.isPresent() && Listing.isHidden(image) && witness.isImageStill(base)) {
      draft.label(image, label);
    } else {
      share(base, base.spec(), path, change.name());
      draft.labelNew(path, change.name(), label);
    }
    draft.expect(
        "a volume '%s', based on '%s', to receive the copy",
        change.name(), base.name());
  }

  /// Makes a copy read-only and, if `complete`, removes the tag that marks it as incomplete.
  void sealCopy(String uuid, boolean complete) throws StorageSystemException {
    var image = draft.usable(uuid);
    var tags = new TreeSet<>(image.label().tags());
    if (!VolumeTags.isIncompleteCopy(tags)) {
      draft.note("'%s' is not an incoming replicated snapshot", image.name());
      return;
    }
    if (complete) {
      tags.removeIf(tag -> VolumeTags.isIncompleteCopy(List.of(tag)));
    }
    if (image.isSnapshot()) {
      draft.label(image, image.label().withTags(tags));
      return;
    }

    var path = temporarySnapshot(image);
    take(image, path, image.name());
    draft.publish(
        path, image.name(), new Label(tags, image.uuid(), null, draft.id().timestamp(), false));
    draft.label(image, Label.hiding(null));
    draft.expect("'%s' is a read-only snapshot", image.name());
  }

  private static Unsupported unsupportedAttribute() {
    return new Unsupported(
        "encryption, quotas and external origins are not supported for Ceph images; omit"
            + " the option");
  }
}
