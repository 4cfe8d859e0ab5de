package io.lumeo.ceph;

import io.lumeo.commands.Commands;
import io.lumeo.storage.StorageDriver;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.content.VolumeInspector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;

/// The driver of `kind: ceph`: the RBD images of one cluster.
public final class CephDriver implements StorageDriver {
  private static final String USUAL_CONF = "/etc/ceph/ceph.conf";

  /// For the [java.util.ServiceLoader].
  public CephDriver() {}

  @Override
  public String kind() {
    return "ceph";
  }

  @Override
  public Map<String, String> options() {
    return Map.of(
        "client",
            "the ssh destination of the host that runs Ceph's programs; this host if left out",
        "privileges", "'sudo' to run them through sudo",
        "conf", "the absolute path of ceph.conf on that host, if it is not the usual one",
        "user", "the Ceph user, without 'client.'; admin if left out",
        "keyring",
            "the absolute path of that user's keyring on that host, if it is not the usual one",
        "pools",
            "the pools to look after, with commas between them; all that are marked for RBD if left out");
  }

  @Override
  public boolean isOnThisHost() {
    return Files.exists(Path.of(USUAL_CONF));
  }

  /// Another host or file may lead to the same cluster, but only asking would tell. To show one
  /// twice is better than to leave one unexamined.
  @Override
  public boolean isThatOfThisHost(Map<String, String> options) {
    try {
      return !options.containsKey("client")
          && Files.isSameFile(
              Path.of(options.getOrDefault("conf", USUAL_CONF)), Path.of(USUAL_CONF));
    } catch (IOException | InvalidPathException _) {
      return false; // whoever opens the system hears what is wrong with its file
    }
  }

  @Override
  public StorageSystem open(
      String name, Map<String, String> options, Path state, InstantSource clock)
      throws StorageFailure {
    return open(name, options, state, clock, VolumeInspector.NONE);
  }

  @Override
  public StorageSystem open(
      String name,
      Map<String, String> options,
      Path state,
      InstantSource clock,
      VolumeInspector host)
      throws StorageFailure {
    var settings = CephSettings.of(name, options);
    return new CephSystem(
        name,
        new CephClient(settings.commands(), settings),
        settings.inspector(host),
        state,
        Machine.here(),
        clock);
  }

  /// The same on a host that the caller has reached, whatever `client` and `privileges` say.
  ///
  /// @param inspector looks into volumes on that host
  /// @throws StorageFailure if the options are wrong
  public static StorageSystem on(
      Commands host,
      String name,
      Map<String, String> options,
      Path state,
      InstantSource clock,
      VolumeInspector inspector)
      throws StorageFailure {
    return new CephSystem(
        name,
        new CephClient(host, CephSettings.of(name, options)),
        inspector,
        state,
        Machine.here(),
        clock);
  }
}
