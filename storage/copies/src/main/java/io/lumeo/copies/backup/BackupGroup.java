package io.lumeo.copies.backup;

import io.lumeo.copies.restic.ResticSnapshot;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/// A policy's snapshots of one point in time, such as a database and its log. They are uploaded one
/// by one, so the repository may have only some of them.
///
/// @param host see [VolumeBackup#host]
/// @param policy see [VolumeBackup#policy]
/// @param scheduledAt identifies the policy's run, to the second
/// @param size the number of volumes
public record BackupGroup(String host, String policy, Instant scheduledAt, int size) {
  private static final String RUN = "lumeo.group";
  private static final String SIZE = "lumeo.group-size";

  /// The members of each group that has exactly one backup of each of its volumes, ordered by their
  /// histories.
  public static Map<BackupGroup, List<VolumeBackup>> completeIn(Collection<VolumeBackup> backups) {
    var groups =
        backups.stream()
            .filter(backup -> backup.group() != null)
            .sorted(Comparator.comparing(VolumeBackup::history))
            .collect(
                Collectors.groupingBy(
                    backup -> Objects.requireNonNull(backup.group()),
                    HashMap::new,
                    Collectors.toList()));
    groups.entrySet().removeIf(group -> !group.getKey().isComplete(group.getValue()));
    return groups;
  }

  static Optional<BackupGroup> of(ResticSnapshot snapshot) {
    var policy = snapshot.tag(VolumeBackup.POLICY).map(VolumeBackup::sanitizeName);
    var run = snapshot.tag(RUN).filter(seconds -> seconds.matches("-?\\d{1,11}"));
    var size = snapshot.tag(SIZE).filter(count -> count.matches("\\d{1,9}"));
    return policy.isEmpty() || run.isEmpty() || size.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new BackupGroup(
                snapshot.host(),
                policy.get(),
                Instant.ofEpochSecond(Long.parseLong(run.get())),
                Integer.parseInt(size.get())));
  }

  List<String> tags() {
    return List.of(RUN + "=" + scheduledAt.getEpochSecond(), SIZE + "=" + size);
  }

  private boolean isComplete(List<VolumeBackup> members) {
    return members.stream().map(VolumeBackup::snapshotUuid).distinct().count() == size
        && members.stream().map(VolumeBackup::history).distinct().count() == size;
  }
}
