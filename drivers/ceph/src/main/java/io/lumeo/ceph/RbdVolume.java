package io.lumeo.ceph;

import io.lumeo.block.StorageException.Refused;
import io.lumeo.ceph.report.RbdImage;
import io.lumeo.ceph.report.RbdNamespace;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.storage.naming.RbdAddress;
import io.lumeo.storage.naming.VolumeTags;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// An image or one of its snapshots, with its label: a volume of the model.
///
/// @param snapshot null for the image itself
record RbdVolume(
    RbdNamespace namespace,
    RbdImage image,
    RbdImage.@Nullable RbdSnapshot snapshot,
    RbdVolumeLabel label) {
  /// A protected snapshot cannot be removed, which the model calls a hold.
  static final String PROTECTED = VolumeTags.hold("rbd-protect");

  /// Ceph's ids: `10a7c3` or `10a7c3.12`.
  static String key(RbdImage image, RbdImage.@Nullable RbdSnapshot snapshot) {
    return snapshot == null ? image.id() : image.id() + "." + snapshot.id();
  }

  String key() {
    return key(image, snapshot);
  }

  String uuid() {
    return label.uuid() == null ? namespace.uuidOf(key()) : label.uuid();
  }

  String name() {
    if (snapshot != null) {
      return snapshot.name();
    }
    return label.name() == null ? image.name() : label.name();
  }

  /// The name within the namespace: `db` or `db@monday`.
  String path() {
    return snapshot == null ? image.name() : image.name() + "@" + snapshot.name();
  }

  /// The name of the image in such a path.
  static String imageIn(String path) {
    return path.split("@", 2)[0];
  }

  /// Returns the QEMU address of an addressable volume.
  ///
  /// @param identity the options by which QEMU finds the cluster and its key
  String address(SortedMap<String, String> identity) {
    var name = snapshot == null ? null : snapshot.name();
    return new RbdAddress(namespace.spec(image.name()), name, identity).toString();
  }

  /// Returns the full spec for Ceph's tools.
  ///
  /// @throws Refused if they would misparse it
  String spec() throws Refused {
    if (!isAddressable()) {
      throw new Refused(
          "rbd cannot address '%s'; rename it without '/' and '@'"
              .formatted(HumanFormat.sanitize(path())));
    }
    return namespace.spec(path());
  }

  boolean isAddressable() {
    return (image.name() + (snapshot == null ? "" : snapshot.name())).matches("[^/@\\p{Cntrl}]+");
  }

  boolean isFoundByPath() {
    return isAddressable() && !image.inRbdTrash();
  }

  boolean isSnapshot() {
    return snapshot != null;
  }

  long sizeBytes() {
    return snapshot == null ? image.sizeBytes() : snapshot.sizeBytes();
  }

  /// Returns the label's tags, plus tags derived from Ceph's state.
  SortedSet<String> tags() {
    var tags = new TreeSet<>(label.tags());
    if (snapshot != null && snapshot.isProtected()) {
      tags.add(PROTECTED);
    }
    if (image.inRbdTrash() && !VolumeTags.isInTrash(tags)) {
      tags.add(VolumeTags.trash(image.name()));
    }
    return tags;
  }

  /// An unmanaged image may belong to a hypervisor or orchestrator that depends on it.
  boolean isRemovable() {
    return label.tags().contains(VolumeTags.MANAGED) || image.inRbdTrash();
  }
}
