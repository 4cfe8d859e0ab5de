package io.lumeo.service.cluster;

import io.lumeo.agent.change.ChangeService;
import io.lumeo.agent.change.Intent;
import io.lumeo.cluster.driver.ClusterAdministration;
import io.lumeo.cluster.driver.ClusterDriver;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.local.LocalContext;
import io.lumeo.service.local.LocatedSystem;
import io.lumeo.service.server.ServerContext;
import io.lumeo.storage.StorageFailure;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.naming.Address;
import io.lumeo.storage.naming.NameResolver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The cluster of a request.
///
/// @param target whose audit log gets the changes; empty if the caller audits them or there is none
/// @param commandOptions with which the command of a remedy selects the same cluster
public record ChosenCluster(
    ServiceContext context,
    StorageSystem system,
    ClusterAdministration administration,
    Optional<LocatedSystem> target,
    List<String> commandOptions) {

  /// A system of a server, which audits each request itself.
  public static ChosenCluster of(ServerContext context, String name)
      throws StorageFailure, IOException {
    var system = context.open(name).host().system();
    return new ChosenCluster(
        context,
        system,
        ClusterAdministration.of(system),
        Optional.empty(),
        context.commandOptions());
  }

  /// By `--credentials`; else the default system if that is a cluster; else the only one.
  public static ChosenCluster of(LocalContext context, @Nullable Path credentials)
      throws StorageFailure, IOException {

    if (credentials != null) {
      var directory = credentials.toAbsolutePath();
      var system =
          new ClusterDriver()
              .open(
                  "cluster",
                  Map.of("credentials", directory.toString()),
                  directory,
                  InstantSource.system());
      var options = new ArrayList<>(context.commandOptions());
      options.addAll(List.of("--credentials", credentials.toString()));
      return new ChosenCluster(
          context, system, ClusterAdministration.of(system), Optional.empty(), options);
    }
    var clusters =
        context.locator().all(context::warn).stream()
            .filter(target -> target.reader().extension(ClusterAdministration.class).isPresent())
            .toList();
    if (clusters.isEmpty()) {
      throw new StorageFailure.NotFound(
          "there is no cluster here; name its directory with --dir, its configuration with --config, or give --credentials");
    }
    var first = clusters.getFirst();
    if (clusters.size() > 1 && !first.prefix().isEmpty()) {
      throw new StorageFailure.InvalidArgument(
          "there are several clusters; name one with --host: "
              + String.join(", ", clusters.stream().map(LocatedSystem::prefix).toList()));
    }
    return located(context, first);
  }

  /// The one that an address names; without a SYSTEM, as above.
  public static ChosenCluster of(LocalContext context, @Nullable Path credentials, Address address)
      throws StorageFailure, IOException {
    if (address.system().isEmpty()) {
      return of(context, credentials);
    }
    if (credentials != null) {
      throw new StorageFailure.InvalidArgument(
          "%s and --credentials each name a cluster; give only one of them"
              .formatted(address.quoted()));
    }
    return located(context, context.locator().locate(address.system()));
  }

  private static ChosenCluster located(LocalContext context, LocatedSystem target)
      throws StorageFailure, IOException {
    return new ChosenCluster(
        context,
        target.reader(),
        ClusterAdministration.of(target.reader()),
        Optional.of(target),
        context.commandOptions());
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
    context.requireNoDryRun(verb);
    if (target.isEmpty()) {
      return change.run();
    }
    var changes = context.changes(target.get().configured().configuration());
    var author = context.author();
    var intent =
        new Intent(
            author.actor(),
            author.source(),
            verb,
            system.name(),
            List.of("systems/%s/%s".formatted(system.name(), object)));
    return changes.perform(intent, author.reason() + ": " + what, change);
  }

  /// Looks up a volume by its name, never by a time: a repeated script must not hit another
  /// snapshot.
  String uuidOf(String volume) throws StorageFailure {
    return new NameResolver(system.outline()).volumeOrSnapshot(volume).uuid();
  }

  Remedy remedy(RemedyAction action, String argument, String instruction) {
    return action.of(argument).withOptions(commandOptions).withInstruction(instruction);
  }
}
