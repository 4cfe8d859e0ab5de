package io.lumeo.ceph;

import io.lumeo.common.text.Words;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageFailure.Refused;
import io.lumeo.storage.StorageFailure.Unsupported;
import io.lumeo.storage.content.CloneInspector;
import io.lumeo.storage.naming.OwnTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanBuilder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Plans that make something: images, snapshots, clones, and copies from other systems.
record CreationPlans(CephPlanBuilder draft, Witness witness) {
  void volume(Change.CreateVolume change) throws StorageFailure {
    if (change.keyFile() != null || change.externalOrigin() != null || change.setsQuota()) {
      throw unsupportedAttribute();
    }

    var label = draft.newLabel(draft.newVolume(change.name(), change.tags()));
    var path = draft.temporaryName();
    create(path, change.name(), change.sizeBytes());
    draft.publish(path, change.name(), label);
  }

  private void create(String path, String name, long sizeBytes) throws StorageFailure {
    var pool = draft.listing().namespace().pool();
    if (!draft.client().settings().looksAfter(pool)) {
      throw new Refused(
          "%s is shown only for the data of images; make the volume in the pool that has their names"
              .formatted(pool.name()));
    }
    PlanBuilder.checkSize(sizeBytes);
    var size = Words.bytes(sizeBytes);
    draft.make(
        "make volume '%s' of %s".formatted(name, size),
        path,
        draft.client().rbd("create", "--size", sizeBytes + "B", draft.spec(path)));
    draft.expect("an empty volume '%s' of %s", name, size);
  }

  /// A snapshot that a plan is to take.
  ///
  /// @param there the plan from the namespace of the image
  private record Wanted(CephPlanBuilder there, Item image, String path, String name, Label label) {
    Step.Target target() {
      return there.target(path);
    }
  }

  void snapshots(List<Change.CreateSnapshot> changes) throws StorageFailure {
    var all = new ArrayList<Wanted>();
    for (var change : changes) {
      if (change.store() != null) {
        throw new Unsupported(
            "the snapshots of Ceph are thin and need no store; leave the store's size out");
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
      draft.note("nobody can write to a snapshot of Ceph; make a clone of it for that");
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

  /// Ceph's group snapshots cannot be cloned before release 19, so these are ordinary ones, taken
  /// one after another. They are of one instant if no image but the last is written meanwhile.
  /// Those that are mounted here are frozen; the others are compared afterwards, and one that is in
  /// use comes last.
  private void takeAtOnce(List<Wanted> all) throws StorageFailure {
    var frozen = new ArrayList<Step.Target>();
    var others = new ArrayDeque<Step.Target>();
    var line = new ArrayList<String>();
    for (var one : all) {
      var mountPoint = witness.mountPoint(one.image());
      if (mountPoint.isPresent()) {
        frozen.add(one.target());
        line.addAll(Scripts.frozen(mountPoint.get()));
        draft.note("the file system at %s is frozen meanwhile", mountPoint.get());
      } else if (witness.user(one.image()).isPresent()) {
        others.addLast(one.target());
      } else {
        others.addFirst(one.target());
      }
    }
    // The host's own limit, so that nothing stays frozen for a Ceph that waits, whatever becomes of
    // Lumeo.
    line.addAll(
        List.of("timeout", "--kill-after=5", "45", "xargs", "--delimiter=\\n", "--max-args=2"));
    line.addAll(draft.client().rbd("snap", "create"));
    var targets = Stream.concat(frozen.stream(), others.stream()).toList();
    draft.step(
        "take %d snapshots at one instant".formatted(all.size()),
        new Step(
            Step.Action.SNAPSHOT_AT_ONCE,
            targets,
            "",
            Integer.toString(frozen.size()),
            line,
            draft.client().rbd("snap", "rm", "--no-progress")));
  }

  void cloneOf(Change.CreateClone change) throws StorageFailure {
    if (change.setsQuota()) {
      throw unsupportedAttribute();
    }

    var source = draft.usable(change.source());
    var label = draft.newLabel(draft.newClone(change));
    if (CloneInspector.isOfInspection(change)) {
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
          "remove '%s' for good".formatted(bridge),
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

  /// Clones of format 2 need no protected parent. By itself Ceph would give one the default data
  /// pool.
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

  /// The copies of one volume are the snapshots of one hidden image, which receives the next. Only
  /// if that no longer is what the base is does a clone of the base take its place.
  void beginCopy(Change.BeginCopy change) throws StorageFailure {

    var made = draft.newLabel(draft.newCopy(change));
    var label = new Label(made.tags(), made.uuid(), change.name(), made.createdAt(), false);

    var path = "lumeo-copies-" + draft.id().brief();
    if (change.base() == null) {

      create(path, change.name(), change.sizeBytes());
      draft.labelNew(path, change.name(), label);
      return;
    }
    var base = draft.usable(change.base());

    var copied = OwnTags.copiedIn(base.tags());

    var image = draft.listing().imageOf(base);
    if (copied.isPresent() && Listing.isHidden(image) && witness.isImageStill(base)) {
      draft.label(image, label);
    } else {
      share(base, base.spec(), path, change.name());
      draft.labelNew(path, change.name(), label);
    }
    draft.expect(
        "a volume '%s' that begins as '%s', which a copy is written to",
        change.name(), base.name());
  }

  /// Makes a copy read-only and, if `complete`, removes the tag that marks it as incomplete.
  void sealCopy(String uuid, boolean complete) throws StorageFailure {
    var image = draft.usable(uuid);
    var tags = new TreeSet<>(image.label().tags());
    if (!OwnTags.isArriving(tags)) {
      draft.note("'%s' is not about to become a copy", image.name());
      return;
    }
    if (complete) {
      tags.removeIf(tag -> OwnTags.isArriving(List.of(tag)));
    }
    if (image.isSnapshot()) {
      draft.label(image, image.label().withTags(tags));
      return;
    }

    var path = temporarySnapshot(image);
    take(image, path, image.name());
    draft.publish(
        path, image.name(), new Label(tags, image.uuid(), null, draft.id().moment(), false));
    draft.label(image, Label.hiding(null));
    draft.expect("'%s' is a snapshot, and nobody writes to it", image.name());
  }

  private static Unsupported unsupportedAttribute() {
    return new Unsupported(
        "Lumeo gives the images of Ceph no encryption, quota or external origin; leave that out");
  }
}
