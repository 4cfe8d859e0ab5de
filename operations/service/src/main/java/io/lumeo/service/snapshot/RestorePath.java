package io.lumeo.service.snapshot;

import io.lumeo.block.StorageException;
import io.lumeo.storage.Volume;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The path of a file to restore. It starts at the root of the volume's file system, or is a path
/// on the host under one of the volume's mount points. A leading `/./` always means the root.
///
/// @param given as the user wrote it
/// @param workingDirectory absolute
public record RestorePath(String given, String workingDirectory) {
  /// The paths in the volume that it may denote, starting with [#given].
  public List<String> candidates(List<String> mountPoints) {
    if (given.startsWith("/./")) {
      return List.of(given);
    }
    var onHost = onHost();
    var paths = new LinkedHashSet<>(List.of(given));
    for (var mountPoint : mountPoints) {
      var prefix = names(mountPoint);
      if (onHost.size() >= prefix.size() && onHost.subList(0, prefix.size()).equals(prefix)) {
        var rest = onHost.subList(prefix.size(), onHost.size());
        if (!rest.equals(names(given))) {
          paths.add("/" + String.join("/", rest));
        }
      }
    }
    return List.copyOf(paths);
  }

  /// The directories above it on the host, any of which could be a mount point.
  public List<String> parents() {
    var onHost = onHost();
    return IntStream.range(0, onHost.size())
        .mapToObj(end -> "/" + String.join("/", onHost.subList(0, end)))
        .toList();
  }

  /// Returns the only candidate that exists, or [#given] if none does.
  ///
  /// @throws StorageException.InvalidArgument if several exist
  public String resolve(List<String> mountPoints, Predicate<String> exists)
      throws StorageException {
    var found = candidates(mountPoints).stream().filter(exists).toList();
    if (found.size() > 1) {
      var choices = found.stream().map(path -> "/./" + String.join("/", names(path))).toList();
      throw new StorageException.InvalidArgument(
          "%s is ambiguous: it exists both from the volume's root and under its mount point; specify %s"
              .formatted(given, String.join(" or ", choices)));
    }
    return found.isEmpty() ? given : found.getFirst();
  }

  /// The mount points of a volume.
  public static List<String> mountPoints(Volume volume) {
    var fileSystem = volume.fileSystem();
    return fileSystem == null ? List.of() : fileSystem.mountPoints();
  }

  /// Not a `Path`, which cannot hold every name in the C locale.
  private List<String> onHost() {
    var normalized = new ArrayList<String>();
    for (var name : names(given.startsWith("/") ? given : workingDirectory + "/" + given)) {
      if (!name.equals("..")) {
        normalized.add(name);
      } else if (!normalized.isEmpty()) {
        normalized.removeLast();
      }
    }
    return normalized;
  }

  private static List<String> names(String path) {
    return Stream.of(path.split("/", -1))
        .filter(name -> !name.isEmpty() && !name.equals("."))
        .toList();
  }
}
