package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.text.ProcessText;
import io.lumeo.storage.StorageDriver;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;

/// The driver of `kind: ceph`: the RBD images of one cluster.
public final class CephDriver implements StorageDriver {
  private static final String DEFAULT_CONF = "/etc/ceph/ceph.conf";

  /// For the [java.util.ServiceLoader].
  public CephDriver() {}

  @Override
  public String kind() {
    return "ceph";
  }

  @Override
  public Map<String, String> options() {
    return Map.of(
        "client", "the ssh destination of the host that runs the Ceph tools (default: this host)",
        "privileges", "'sudo' to run the Ceph tools through sudo",
        "conf", "the absolute path of a non-default ceph.conf on the client host",
        "user", "the Ceph user, without 'client.' (default: admin)",
        "keyring", "the absolute path of a non-default keyring on the client host",
        "pools", "a comma-separated list of pools to manage (default: all RBD pools)");
  }

  @Override
  public boolean isConfiguredLocally() {
    return Files.exists(Path.of(DEFAULT_CONF));
  }

  /// Whether the options select this host's default Ceph configuration file. Another host or file
  /// may refer to the same cluster, but only a query could show that. Listing a cluster twice is
  /// safer than skipping one.
  @Override
  public boolean matchesLocalSystem(Map<String, String> options) {
    try {
      return !options.containsKey("client")
          && Files.isSameFile(
              Path.of(options.getOrDefault("conf", DEFAULT_CONF)), Path.of(DEFAULT_CONF));
    } catch (IOException | InvalidPathException _) {
      return false; // the error is reported when the system is opened
    }
  }

  @Override
  public StorageSystem open(
      String name, Map<String, String> options, Path state, InstantSource clock)
      throws StorageException {
    return open(name, options, state, clock, VolumeFileSystemInspector.NONE);
  }

  @Override
  public StorageSystem open(
      String name,
      Map<String, String> options,
      Path state,
      InstantSource clock,
      VolumeFileSystemInspector host)
      throws StorageException {
    var settings = CephSettings.of(name, options);
    rejectOtherConf(settings, ProcessText.variable("CEPH_CONF"));
    return new CephStorageSystem(
        name,
        new CephClient(settings.commands(), settings),
        settings.inspector(host),
        state,
        MachineIdentity.local(),
        clock);
  }

  /// Services and `sudo` lack the variable, so Lumeo does not follow it. Its user would then change
  /// another cluster than the one that `rbd` shows.
  static void rejectOtherConf(CephSettings settings, Optional<String> variable)
      throws StorageException {
    var other = variable.filter(file -> !file.isEmpty() && !file.equals(DEFAULT_CONF));
    if (other.isPresent() && settings.client().isEmpty() && settings.conf().isEmpty()) {
      throw new StorageException.InvalidArgument(
          "CEPH_CONF names %s, but this system uses %s; unset the variable, or set the system's 'conf' in the configuration"
              .formatted(other.get(), DEFAULT_CONF));
    }
  }

  /// Opens a cluster through the given host, ignoring the `client` and `privileges` options.
  ///
  /// @param inspector inspects volumes on that host
  public static StorageSystem openOnHost(
      CommandRunner host,
      String name,
      Map<String, String> options,
      Path state,
      InstantSource clock,
      VolumeFileSystemInspector inspector)
      throws StorageException {
    return new CephStorageSystem(
        name,
        new CephClient(host, CephSettings.of(name, options)),
        inspector,
        state,
        MachineIdentity.local(),
        clock);
  }
}
