package io.lumeo.cli.cluster;

import io.lumeo.agent.ChangeService;
import io.lumeo.agent.Intent;
import io.lumeo.cli.Console;
import io.lumeo.cli.SystemOptions;
import io.lumeo.cli.storage.StorageSystems;
import io.lumeo.cli.storage.StorageSystems.Target;
import io.lumeo.cluster.driver.ClusterAdministration;
import io.lumeo.cluster.driver.ClusterDriver;
import io.lumeo.storage.Address;
import io.lumeo.storage.NameResolver;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import java.io.IOException;
import java.time.InstantSource;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The cluster that a command line means. Where a configuration names it, changes go into that
/// configuration's audit record.
///
/// @param target empty if it was named by its credentials
record ChosenCluster(
    StorageSystem system, ClusterAdministration administration, Optional<Target> target) {
  /// By `--credentials`; else the default system if that is a cluster; else the only one.
  static ChosenCluster of(ClusterOptions options, StorageSystems systems, Console console)
      throws StorageFailure, IOException {
    var credentials = options.credentials;
    if (credentials != null) {
      var folder = credentials.toAbsolutePath();
      var system =
          new ClusterDriver()
              .open(
                  "cluster",
                  Map.of("credentials", folder.toString()),
                  folder,
                  InstantSource.system());
      return new ChosenCluster(system, ClusterAdministration.of(system), Optional.empty());
    }
    var clusters =
        systems.all(new SystemOptions(options), console::warn).stream()
            .filter(target -> target.reader().extension(ClusterAdministration.class).isPresent())
            .toList();
    if (clusters.isEmpty()) {
      throw new StorageFailure.NotFound(
          "there is no cluster here; name its folder with --dir, its configuration with --config, or give --credentials");
    }
    var first = clusters.getFirst();
    if (clusters.size() > 1 && !first.prefix().isEmpty()) {
      throw new StorageFailure.InvalidArgument(
          "there are several clusters; name one with --host: "
              + String.join(", ", clusters.stream().map(Target::prefix).toList()));
    }
    return of(first);
  }

  /// The one that an address names; without a SYSTEM, as above.
  static ChosenCluster of(
      ClusterOptions options, Address address, StorageSystems systems, Console console)
      throws StorageFailure, IOException {
    if (address.system().isEmpty()) {
      return of(options, systems, console);
    }
    if (options.credentials != null) {
      throw new StorageFailure.InvalidArgument(
          "%s and --credentials each name a cluster; give only one of them"
              .formatted(address.quoted()));
    }
    return of(systems.locate(new SystemOptions(options), address.system()));
  }

  private static ChosenCluster of(Target target) throws StorageFailure {
    return new ChosenCluster(
        target.reader(), ClusterAdministration.of(target.reader()), Optional.of(target));
  }

  /// Looks up its volumes and snapshots, also by a time: `db@latest`.
  NameResolver names() throws StorageFailure {
    var outline = system.outline();
    return target.isPresent()
        ? target.get().names(outline)
        : new NameResolver(outline)
            .selectingByTime(() -> ZonedDateTime.now(ZoneId.systemDefault()));
  }

  /// Makes a change and records it, under the verb that REST has for it.
  ///
  /// @param object `nodes/datanode-1`, or `cluster`
  /// @param what for the record: `limit repair to 1 MiB a second`
  <T> T change(String verb, String object, String what, ChangeService.Unplanned<T> change)
      throws StorageFailure, IOException {
    if (target.isEmpty()) {
      return change.run();
    }
    var writable = target.get().writable();
    var author = writable.author();
    var intent =
        new Intent(
            author.actor(),
            author.source(),
            verb,
            system.name(),
            List.of("systems/%s/%s".formatted(system.name(), object)));
    return writable.changes().perform(intent, author.reason() + ": " + what, change);
  }
}
