package io.lumeo.ceph;

import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.StorageSystemException.NotFound;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.naming.VolumeRef;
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
/// @param isNameBeside whether an image that was not read was last seen with a name
record Listing(
    Namespace namespace,
    List<Item> all,
    List<String> warnings,
    Set<String> unreadable,
    Predicate<String> isNameBeside) {
  static Listing of(
      Namespace namespace,
      List<Image> images,
      Map<String, Label> labels,
      List<String> warnings,
      Set<String> unreadable) {
    var all = new ArrayList<Item>();
    for (var image : images) {
      var own = labels.getOrDefault(image.id(), Label.NONE);
      var snapshots =
          image.snapshots().stream()
              .map(it ->
                  new Item(
                      namespace, image, it, labels.getOrDefault(Item.key(image, it), Label.NONE)))
              .toList();
      // An interrupted plan may have moved a copy's uuid to its snapshot without updating this
      // label.
      boolean isHandedOver =
          own.uuid() != null
              && snapshots.stream().anyMatch(it -> Objects.equals(it.label().uuid(), own.uuid()));
      all.add(new Item(namespace, image, null, isHandedOver ? Label.hiding(null) : own));
      all.addAll(snapshots);
    }
    return new Listing(namespace, all, warnings, unreadable, _ -> false);
  }

  static Listing empty(Namespace namespace) {
    return of(namespace, List.of(), Map.of(), List.of(), Set.of());
  }

  Listing beside(Predicate<String> isName) {
    return new Listing(namespace, all, warnings, unreadable, isName);
  }

  /// Whether the uuid identifies this namespace or one of its volumes.
  boolean has(String uuid) {
    return namespace.uuid().equals(uuid) || find(uuid).isPresent();
  }

  /// The snapshot of the volume `owner` with this name; the image, if `owner` is null.
  Optional<VolumeRef> findByName(String name, @Nullable String owner) {
    if (owner == null && isNameBeside.test(name)) {
      return Optional.of(new VolumeRef("", name, false, null, Set.of()));
    }
    return all.stream()
        .filter(item -> item.name().equals(name) && !item.image().inCephsTrash())
        .map(this::ref)
        .filter(volume -> Objects.equals(volume.owner(), owner))
        .findFirst();
  }

  VolumeRef ref(Item item) {
    var tags = item.tags();
    return new VolumeRef(
        item.uuid(),
        item.name(),
        item.isSnapshot(),
        VolumeTags.originIn(tags).orElse(item.isSnapshot() ? imageOf(item).uuid() : null),
        tags);
  }

  /// Whether that image or snapshot may be there although it is not listed.
  boolean mayLack(String path) {
    return unreadable.contains(Item.imageIn(path));
  }

  /// Returns the items that are not hidden.
  List<Item> volumes() {
    return all.stream().filter(item -> !isHidden(item)).toList();
  }

  static boolean isHidden(Item item) {
    return item.label().hidden() && !item.image().snapshots().isEmpty();
  }

  Optional<Item> find(String uuid) {
    return all.stream().filter(item -> !isHidden(item) && item.uuid().equals(uuid)).findFirst();
  }

  Item get(String uuid) throws NotFound {
    return find(uuid).orElseThrow(() -> gone(uuid, namespace.spec()));
  }

  static NotFound gone(String uuid, String where) {
    return new NotFound(
        "%s no longer exists on %s".formatted(HumanFormat.sanitize(uuid), where));
  }

  Optional<Item> byKey(String key) {
    return all.stream().filter(item -> item.key().equals(key)).findFirst();
  }

  Optional<Item> byPath(String path) {
    return all.stream()
        .filter(item -> !item.image().inCephsTrash() && item.path().equals(path))
        .findFirst();
  }

  /// The image of a snapshot, hidden or not.
  Item imageOf(Item snapshot) {
    return byKey(snapshot.image().id()).orElseThrow();
  }
}
