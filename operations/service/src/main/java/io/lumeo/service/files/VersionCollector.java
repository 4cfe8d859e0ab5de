package io.lumeo.service.files;

import io.lumeo.service.files.FileHistory.FileVersion;
import io.lumeo.service.files.FileHistory.VersionPlace;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Merges the files that were found in a series of snapshots into their distinct versions.
final class VersionCollector {
  private final Map<FileState, FileVersion> versions = new LinkedHashMap<>();
  private Set<FileState> previous = Set.of();

  /// Adds the next snapshot. A state that returns, as after a rollback, is the same version.
  void add(VersionPlace place, Set<FileState> files) {
    var paths = files.stream().map(FileState::path).collect(Collectors.toSet());
    for (var file : previous) {
      if (!paths.contains(file.path())) {
        var seen = Objects.requireNonNull(versions.get(file));
        versions.put(file, version(file, seen.snapshots(), seen.first(), seen.last(), place));
      }
    }
    for (var file : files) {
      var seen = versions.get(file);
      versions.put(
          file,
          seen == null
              ? version(file, 1, place, place, null)
              : version(file, seen.snapshots() + 1, seen.first(), place, null));
    }
    previous = files;
  }

  /// By path, and then in the order of their first snapshots.
  List<FileVersion> versions() {
    return versions.values().stream().sorted(Comparator.comparing(FileVersion::diskPath)).toList();
  }

  private static FileVersion version(
      FileState file,
      int snapshots,
      VersionPlace first,
      VersionPlace last,
      @Nullable VersionPlace deletedIn) {
    return new FileVersion(
        file.path().path(),
        file.path().partition(),
        file.type(),
        file.sizeBytes(),
        file.modifiedAt(),
        snapshots,
        first,
        last,
        deletedIn);
  }
}
