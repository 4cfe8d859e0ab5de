package io.lumeo.ceph;

import io.lumeo.block.StorageException.NotFound;
import io.lumeo.ceph.report.RbdImage;
import io.lumeo.ceph.report.RbdNamespace;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.naming.VolumeRef;
import io.lumeo.storage.naming.VolumeTags;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The images, snapshots and labels of one namespace: all, or those that a change is about.
///
/// @param all every image, each before its snapshots
/// @param warnings one line each
/// @param unreadable the names of the images that `rbd` could not open
/// @param isNameTaken whether an image that was not read was last seen with a name
record RbdNamespaceListing(
    RbdNamespace namespace,
    List<RbdVolume> all,
    List<String> warnings,
    Set<String> unreadable,
    Predicate<String> isNameTaken) {
  static RbdNamespaceListing of(
      RbdNamespace namespace,
      List<RbdImage> images,
      Map<String, RbdVolumeLabel> labels,
      List<String> warnings,
      Set<String> unreadable) {
    var all = new ArrayList<RbdVolume>();
    for (var image : images) {
      var own = labels.getOrDefault(image.id(), RbdVolumeLabel.NONE);
      var snapshots =
          image.snapshots().stream()
              .map(it ->
                  new RbdVolume(
                      namespace,
                      image,
                      it,
                      labels.getOrDefault(RbdVolume.key(image, it), RbdVolumeLabel.NONE)))
              .toList();
      // An interrupted plan may have moved a copy's uuid to its snapshot without updating this
      // label.
      boolean isHandedOver =
          own.uuid() != null
              && snapshots.stream().anyMatch(it -> Objects.equals(it.label().uuid(), own.uuid()));
      all.add(
          new RbdVolume(
              namespace, image, null, isHandedOver ? RbdVolumeLabel.forHiddenImage(null) : own));
      all.addAll(snapshots);
    }
    return new RbdNamespaceListing(namespace, all, warnings, unreadable, _ -> false);
  }

  static RbdNamespaceListing empty(RbdNamespace namespace) {
    return of(namespace, List.of(), Map.of(), List.of(), Set.of());
  }

  RbdNamespaceListing withKnownNames(Predicate<String> isName) {
    return new RbdNamespaceListing(namespace, all, warnings, unreadable, isName);
  }

  /// Whether the uuid identifies this namespace or one of its volumes.
  boolean contains(String uuid) {
    return namespace.uuid().equals(uuid) || find(uuid).isPresent();
  }

  /// The snapshot of the volume `owner` with this name; the image, if `owner` is null.
  Optional<VolumeRef> findByName(String name, @Nullable String owner) {
    if (owner == null && isNameTaken.test(name)) {
      return Optional.of(new VolumeRef("", name, false, null, Set.of()));
    }
    return all.stream()
        .filter(item -> item.name().equals(name) && !item.image().inRbdTrash())
        .map(this::ref)
        .filter(volume -> Objects.equals(volume.owner(), owner))
        .findFirst();
  }

  VolumeRef ref(RbdVolume item) {
    var tags = item.tags();
    return new VolumeRef(
        item.uuid(),
        item.name(),
        item.isSnapshot(),
        VolumeTags.originIn(tags).orElse(item.isSnapshot() ? imageOf(item).uuid() : null),
        tags);
  }

  /// Whether that image or snapshot may be there although it is not listed.
  boolean mayBeUnlisted(String path) {
    return unreadable.contains(RbdVolume.imageIn(path));
  }

  /// Returns the items that are not hidden.
  List<RbdVolume> volumes() {
    return all.stream().filter(item -> !isHidden(item)).toList();
  }

  static boolean isHidden(RbdVolume item) {
    return item.label().hidden() && !item.image().snapshots().isEmpty();
  }

  Optional<RbdVolume> find(String uuid) {
    return all.stream().filter(item -> !isHidden(item) && item.uuid().equals(uuid)).findFirst();
  }

  RbdVolume get(String uuid) throws NotFound {
    return find(uuid).orElseThrow(() -> notFound(uuid, namespace.spec()));
  }

  static NotFound notFound(String uuid, String where) {
    return new NotFound("%s no longer exists on %s".formatted(HumanFormat.sanitize(uuid), where));
  }

  Optional<RbdVolume> byKey(String key) {
    return all.stream().filter(item -> item.key().equals(key)).findFirst();
  }

  Optional<RbdVolume> byPath(String path) {
    return all.stream()
        .filter(item -> !item.image().inRbdTrash() && item.path().equals(path))
        .findFirst();
  }

  /// The image of a snapshot, hidden or not.
  RbdVolume imageOf(RbdVolume snapshot) {
    return byKey(snapshot.image().id()).orElseThrow();
  }
}
