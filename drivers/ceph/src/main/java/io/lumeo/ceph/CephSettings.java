package io.lumeo.ceph;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.InvalidArgument;
import io.lumeo.ceph.report.OsdMap;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.commands.SshCommandRunner;
import io.lumeo.common.text.ProcessText;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The options of one cluster. They hold only the path of a key, so no key can leak into arguments,
/// logs or records. Unset strings are empty.
///
/// @param client the ssh destination of the host that runs the Ceph tools
/// @param pools the pool names; empty for all RBD pools
record CephSettings(
    String client, boolean sudo, String conf, String user, String keyring, List<String> pools) {
  private static final String PATH = "/[\\w./+@-]+";

  /// @throws InvalidArgument if an option is invalid; the message omits the value, which may be a
  ///   key
  static CephSettings of(String system, Map<String, String> options) throws InvalidArgument {
    var patterns =
        Map.of(
            "client",
            "\\w\\S*",
            "privileges",
            "sudo",
            "conf",
            PATH,
            "user",
            "\\w[\\w.-]*",
            "keyring",
            PATH,
            "pools",
            "[^,/@]+(,[^,/@]+)*");
    for (var option : options.entrySet()) {
      if (!option.getValue().matches(patterns.getOrDefault(option.getKey(), ".*"))) {
        throw new InvalidArgument(
            "invalid option '%s' of %s: expected %s"
                .formatted(
                    option.getKey(), system, new CephDriver().options().get(option.getKey())));
      }
    }
    return new CephSettings(
        options.getOrDefault("client", ""),
        options.containsKey("privileges"),
        options.getOrDefault("conf", ""),
        options.getOrDefault("user", ""),
        options.getOrDefault("keyring", ""),
        Stream.of(options.getOrDefault("pools", "").split(",", -1))
            .map(String::strip)
            .filter(name -> !name.isEmpty())
            .toList());
  }

  /// Whether a pool's images are listed. An erasure-coded pool can hold only image data.
  boolean manages(OsdMap.RadosPool pool) {
    return pool.isReplicated() && (pools.isEmpty() ? pool.isForRbd() : pools.contains(pool.name()));
  }

  CommandRunner commands() throws InvalidArgument {
    if (client.isEmpty()) {
      return sudo ? LocalCommandRunner.withSudo() : LocalCommandRunner.direct();
    }
    try {
      var ssh =
          SshCommandRunner.forDestination(
              client, SshCommandRunner.defaultRuntimeDirectory(ProcessText::variable));
      return sudo ? ssh.withSudo() : ssh;
    } catch (IllegalArgumentException e) {
      throw new InvalidArgument(String.valueOf(e.getMessage()));
    }
  }

  /// Volumes are inspected on the host that runs the Ceph tools.
  VolumeFileSystemInspector inspector(VolumeFileSystemInspector here) throws StorageException {
    return client.isEmpty() && !sudo ? here : here.forHost(client.isEmpty() ? null : client, sudo);
  }

  /// Returns the options that are set, under the names that Ceph and QEMU use.
  SortedMap<String, String> connectionOptions() {
    var given = new TreeMap<>(Map.of("conf", conf, "id", user, "keyring", keyring));
    given.values().removeIf(String::isEmpty);
    return given;
  }
}
