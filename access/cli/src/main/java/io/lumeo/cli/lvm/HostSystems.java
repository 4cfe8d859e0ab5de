package io.lumeo.cli.lvm;

import io.lumeo.agent.Author;
import io.lumeo.agent.ChangeService;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import java.io.IOException;

/// Finds the storage of the host that a command is about.
public interface HostSystems {
  /// The host's storage. Nothing is asked of the host yet.
  ///
  /// @throws StorageFailure.NotFound if there is no such host
  /// @throws IOException if the configuration that names it cannot be read
  StorageSystem open(HostOptions options) throws StorageFailure, IOException;

  /// The same, with the means to change it.
  Writable openToChange(HostOptions options) throws StorageFailure, IOException;

  /// A host's storage, the service that changes it, and in whose name.
  record Writable(StorageSystem system, ChangeService changes, Author author) {}
}
