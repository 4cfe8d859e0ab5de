package io.lumeo.service.config;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationHistory;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.PolicyEditor;
import io.lumeo.configuration.syntax.SourceText;
import io.lumeo.storage.StorageFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The files of one configuration, and the way to activate changes to them.
public interface ConfigurationStore {
  /// The absolute path of the main file, if it is known.
  Optional<Path> path();

  Configuration read() throws IOException;

  /// The files as they are now, the main one first.
  List<SourceText> sources() throws IOException;

  /// Parses sources as if they were these files.
  ///
  /// @throws StorageException.InvalidArgument if the sources have errors
  Configuration parse(List<SourceText> sources) throws StorageException;

  PolicyEditor editor() throws IOException;

  /// Throws if [#replace] could not write these files.
  void checkWritable(List<SourceText> sources) throws StorageFailure, IOException;

  /// Writes and activates other files. Nothing is written if they have errors.
  ///
  /// @param before the files that `sources` were derived from
  Version replace(List<SourceText> before, List<SourceText> sources, String reason)
      throws IOException;

  /// Activates an earlier version as a new one.
  Version rollBack(int number, ConfigurationHistory history, String reason) throws IOException;

  /// The monitor that serializes read-modify-write cycles within this process.
  default Object monitor() {
    return this;
  }
}
