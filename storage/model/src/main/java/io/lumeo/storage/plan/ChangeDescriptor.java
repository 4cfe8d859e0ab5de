package io.lumeo.storage.plan;

import io.lumeo.storage.Inventory;
import io.lumeo.storage.StorageCapability;
import io.lumeo.storage.Volume;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The facts about a [Change] that are the same on every system: how it is audited, and what a
/// driver must support to plan it.
///
/// @param verb the audit verb, such as `pool.extend`. A verb that ends in `delete`, `purge`, `trim`
///   or `extend` is recorded on a full disk too.
/// @param snapshotVerb the audit verb if the subject is a snapshot
/// @param subject the UUID of the affected volume, pool or volume group
/// @param targets the UUIDs that the audit record names
public record ChangeDescriptor(
    String verb,
    String snapshotVerb,
    String subject,
    List<String> targets,
    Set<StorageCapability> requiredCapabilities) {

  /// Describes a change that every driver supports.
  public static ChangeDescriptor of(String verb, String subject) {
    return new ChangeDescriptor(verb, verb, subject, List.of(subject), Set.of());
  }

  /// Like [#of], with the verb `volume.ACTION` or `snapshot.ACTION`, depending on the subject.
  public static ChangeDescriptor ofVolumeOrSnapshot(String action, String subject) {
    return new ChangeDescriptor(
        "volume." + action, "snapshot." + action, subject, List.of(subject), Set.of());
  }

  /// Returns a copy that names other objects in the audit record.
  public ChangeDescriptor withTargets(List<String> targets) {
    return new ChangeDescriptor(verb, snapshotVerb, subject, targets, requiredCapabilities);
  }

  /// Returns a copy that also requires `capability`.
  public ChangeDescriptor requiring(StorageCapability capability) {
    var all =
        Stream.concat(requiredCapabilities.stream(), Stream.of(capability))
            .collect(Collectors.toUnmodifiableSet());
    return new ChangeDescriptor(verb, snapshotVerb, subject, targets, all);
  }

  /// Returns the verb for the audit record.
  ///
  /// @param seen tells snapshots from volumes; without it, the subject counts as a volume
  public String auditVerb(Optional<Inventory> seen) {
    var isSnapshot =
        seen.flatMap(all -> all.volume(subject)).filter(Volume::isSnapshot).isPresent();
    return isSnapshot ? snapshotVerb : verb;
  }
}
