package io.lumeo.service;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Reads, replaces and activates the files of one configuration.
public interface ConfigurationStore {
  /// The absolute path of the main file, if it is known.
  Optional<Path> path();

  /// Reads the configuration.
  Configuration read() throws IOException;

  /// The files as they are now, the main one first.
  List<ConfigSourceFile> sources() throws IOException;

  /// Parses sources as if they were these files.
  ///
  /// @throws StorageException.InvalidArgument if the sources have errors
  Configuration parse(List<ConfigSourceFile> sources) throws StorageException;

  /// Returns an editor for the current files.
  PolicyEditor editor() throws IOException;

  /// Checks that [#replace] could write these files.
  void checkWritable(List<ConfigSourceFile> sources) throws IOException;

  /// Writes and activates other files. Nothing is written if they have errors.
  ///
  /// @param before the files that `sources` were derived from
  Version replace(List<ConfigSourceFile> before, List<ConfigSourceFile> sources, String reason)
      throws IOException;

  /// Activates an earlier version as a new one.
  Version rollBack(int number, ConfigurationHistory history, String reason) throws IOException;

  /// The monitor that serializes read-modify-write cycles within this process.
  default Object monitor() {
    return this;
  }
}
