package io.lumeo.service.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.changes.AuditIntent;
import io.lumeo.changes.ChangeService;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.cluster.driver.ClusterDriver;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.local.ResolvedStorageSystem;
import io.lumeo.service.server.ServerServiceContext;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.naming.StorageAddress;
import io.lumeo.storage.naming.VolumeNameResolver;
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
public record SelectedCluster(
    ServiceContext context,
    StorageSystem system,
    ClusterAdmin administration,
    Optional<ResolvedStorageSystem> target,
    List<String> commandOptions) {

  /// Selects a cluster of a server, which audits each request itself.
  ///
  /// @throws IOException if the system is not a cluster, or if the system does not exist
  public static SelectedCluster of(ServerServiceContext context, String name) throws IOException {
    var system = context.open(name).host().system();
    return new SelectedCluster(
        context, system, ClusterAdmin.of(system), Optional.empty(), context.commandOptions());
  }

  /// Selects the cluster of `--credentials`, otherwise the default system if it is a cluster,
  /// otherwise the only cluster.
  ///
  /// @throws StorageException if no cluster is found or the choice is ambiguous
  public static SelectedCluster of(LocalServiceContext context, @Nullable Path credentials)
      throws IOException {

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
      return new SelectedCluster(
          context, system, ClusterAdmin.of(system), Optional.empty(), options);
    }
    var clusters =
        context.locator().all(context::warn).stream()
            .filter(target -> target.reader().extension(ClusterAdmin.class).isPresent())
            .toList();
    if (clusters.isEmpty()) {
      throw new StorageException.NotFound(
          "no cluster found; specify one with --dir, --config or --credentials",
          RemedyAction.ISSUE_CREDENTIALS
              .of()
              .withInstruction("if the credentials are lost, run '{command}' on a master"));
    }
    var first = clusters.getFirst();
    if (clusters.size() > 1 && !first.prefix().isEmpty()) {
      throw new StorageException.InvalidArgument(
          "several clusters found; select one with --system: "
              + String.join(", ", clusters.stream().map(ResolvedStorageSystem::prefix).toList()));
    }
    return located(context, first);
  }

  /// Selects the cluster of an address, or the default cluster if the address has no SYSTEM.
  ///
  /// @throws StorageException if no cluster is found or the choice is ambiguous
  public static SelectedCluster of(
      LocalServiceContext context, @Nullable Path credentials, StorageAddress address)
      throws IOException {
    if (address.system().isEmpty()) {
      return of(context, credentials);
    }
    if (credentials != null) {
      throw new StorageException.InvalidArgument(
          "%s and --credentials both specify a cluster; use only one".formatted(address.quoted()));
    }
    return located(context, context.locator().locate(address.system()));
  }

  private static SelectedCluster located(LocalServiceContext context, ResolvedStorageSystem target)
      throws IOException {
    return new SelectedCluster(
        context,
        target.reader(),
        ClusterAdmin.of(target.reader()),
        Optional.of(target),
        context.commandOptions());
  }

  /// Looks up its volumes and snapshots, also by a time: `db@latest`.
  VolumeNameResolver names() throws StorageException {
    var outline = system.basicInventory();
    return target.isPresent()
        ? target.get().names(outline)
        : new VolumeNameResolver(outline)
            .withTimeSelection(() -> ZonedDateTime.now(ZoneId.systemDefault()));
  }

  /// Applies a change and audits it under the same verb as the REST API.
  ///
  /// @param object `nodes/datanode-1`, or `cluster`
  /// @param description the text for the audit log
  <T> T change(
      String verb, String object, String description, ChangeService.UnplannedChange<T> change)
      throws IOException {
    context.requireNoDryRun(verb);
    if (target.isEmpty()) {
      return change.run();
    }
    var changes = context.changes(target.get().configured().configuration());
    var author = context.author();
    var intent =
        new AuditIntent(
            author.actor(),
            author.source(),
            verb,
            system.name(),
            List.of("systems/%s/%s".formatted(system.name(), object)));
    return changes.perform(intent, author.reason() + ": " + description, change);
  }

  /// Looks up a volume by its name, never by a time: a repeated script must not hit another
  /// snapshot.
  String uuidOf(String volume) throws StorageException {
    return new VolumeNameResolver(system.basicInventory()).volumeOrSnapshot(volume).uuid();
  }

  Remedy remedy(RemedyAction action, String argument, String instruction) {
    return action.of(argument).withOptions(commandOptions).withInstruction(instruction);
  }
}
