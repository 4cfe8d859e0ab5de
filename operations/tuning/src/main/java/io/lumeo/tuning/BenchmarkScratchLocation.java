package io.lumeo.tuning;

import java.util.List;
import java.util.Optional;

/// The location of scratch volumes: an existing group, or empty devices.
public sealed interface BenchmarkScratchLocation {

  /// The free extents of an existing volume group; nothing else in it is touched.
  record ExistingGroup(String name) implements BenchmarkScratchLocation {}

  /// Empty devices that form a temporary volume group.
  ///
  /// @param paths at least one, `/dev/…`
  /// @param fast an additional, faster device for metadata
  record EmptyDevices(List<String> paths, Optional<String> fast)
      implements BenchmarkScratchLocation {
    public EmptyDevices {
      paths = List.copyOf(paths);
      if (paths.isEmpty()) {
        throw new IllegalArgumentException("a benchmark needs at least one device");
      }
    }
  }
}
