package io.lumeo.agent;

import io.lumeo.block.StorageException;
import io.lumeo.configuration.settings.HostSettings;
import java.io.IOException;
import java.util.Optional;

/// Gives the worker of one host access to the others.
@FunctionalInterface
interface HostDirectory {
  /// Returns a host that copies can go to.
  Optional<ManagedHost> find(String name);

  /// Returns a host to read from. By default that must be one that [#find] knows.
  default ManagedHost open(HostSettings settings) throws IOException {
    return find(settings.name())
        .orElseThrow(() ->
            new StorageException.NotFound("system '%s' is not managed".formatted(settings.name())));
  }
}
