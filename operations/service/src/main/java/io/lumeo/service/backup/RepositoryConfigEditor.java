package io.lumeo.service.backup;

import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import io.lumeo.configuration.ConfigListEditor;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.filesystem.ExternalToolRunner;
import io.lumeo.problem.Message;
import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.ServiceContext;
import io.lumeo.service.policy.RepositoryPlacementCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Adds and removes named repositories. Their secrets go to private files in the state directory,
/// which outlast them: one may be the last copy of a password.
record RepositoryConfigEditor(ServiceContext context) {
  RepositoryView add(RepositorySpec spec, String reason) throws IOException {
    if (ObjectStores.isRestServer(spec.address())) {
      if (spec.accessKeyId() == null) {
        context.requireHostAccess("add a REST server without its own user");
      }
    } else if (!ObjectStores.isBucket(spec.address())) {
      context.requireHostAccess(
          ObjectStores.isRemote(spec.address())
              ? "add a repository that uses the server's SSH keys"
              : "add a repository in a directory");
    } else if (spec.accessKeyId() == null) {
      context.requireHostAccess("add a bucket without its own access key");
    }
    var store = context.configurationStore("");
    var state = store.read().state();
    var secrets = state.resolve("repository-%016x".formatted(context.random().nextLong()));
    try (var session =
        new RepositorySession(
            spec.settings(),
            false,
            context.secrets(),
            new BackupCatalog(state, context::warn),
            context.time())) {
      var keys = new LinkedHashMap<String, Object>();
      keys.put("name", spec.name());
      keys.put("address", session.address());
      keys.putAll(spec.accessKeys(secrets));
      if (store.read().allRepositories().stream()
          .anyMatch(other -> other.name().equals(spec.name()))) {
        throw new StorageException.AlreadyExists(
            "repository '%s' already exists; choose another name".formatted(spec.name()));
      }
      var preview = editor(store.sources()).add(keys);
      store.parse(preview);
      store.checkWritable(preview);
      if (!ResticRepository.exists(session.store())) {
        session.catalog().requireExpected(session.store()); // its disk may not be mounted
      }
      var warning = new RepositoryPlacementCheck(context).check(session).map(Message::text);
      BackupService.openOrCreate(context, session);
      if (!context.dryRun()) {
        session.trust();
        spec.writeSecrets(secrets);
        grantToServer(session.address(), state, context::warn);
        synchronized (store.monitor()) {
          var before = store.sources();
          store.replace(
              before,
              editor(before).add(keys),
              reason.isEmpty() ? "add repository '%s'".formatted(spec.name()) : reason);
        }
      }
      return new RepositoryView(
          spec.name(), session.address(), List.of(), true, warning.orElse(null));
    }
  }

  RepositoryView remove(String name, String reason) throws IOException {
    var store = context.configurationStore("");
    synchronized (store.monitor()) {
      var before = store.editor();
      var sources = editor(before.sources()).remove(name);
      var view =
          RepositoryView.of(
              before.configuration(),
              before.configuration().repositories().stream()
                  .filter(one -> one.name().equals(name))
                  .findFirst()
                  .orElseThrow());
      if (!view.policies().isEmpty()) {
        throw new StorageException.Refused(
            "repository '%s' is used by the policies %s"
                .formatted(name, String.join(", ", view.policies())),
            view.policies().stream()
                .map(policy ->
                    RemedyAction.EDIT_POLICY
                        .of(policy, name)
                        .withInstruction("stop its backups with '{command}'"))
                .toArray(Remedy[]::new));
      }
      store.checkWritable(sources);
      if (!context.dryRun()) {
        store.replace(
            before.sources(),
            sources,
            reason.isEmpty() ? "remove repository '%s'".formatted(name) : reason);
      }
      return view;
    }
  }

  /// Gives root's directory repository to the user of the state directory, as whom the server makes
  /// the scheduled backups.
  static void grantToServer(String address, Path state, Consumer<String> warnings)
      throws IOException {
    var user = Files.getOwner(state);
    if (!ObjectStores.isRemote(address)
        && TrustedDirectory.callerIsRoot()
        && !TrustedDirectory.isOwnedByCallerOrRoot(state)
        && TrustedDirectory.isOwnedByCallerOrRoot(Path.of(address), LinkOption.NOFOLLOW_LINKS)) {
      // The directory may have other content too.
      var command =
          new ArrayList<>(
              List.of("chown", "--recursive", "--no-dereference", "--reference", state.toString()));
      Stream.of("config", "data", "index", "keys", "locks", "snapshots", "damaged", "tmp")
          .map(name -> Path.of(address, name))
          .filter(Files::exists)
          .forEach(path -> command.add(path.toString()));
      var result = new ExternalToolRunner().run("coreutils", command);
      if (result.exitCode() == 0) {
        Files.setOwner(Path.of(address), user);
      }
      warnings.accept(
          result.exitCode() == 0
              ? "%s now belongs to user %s".formatted(address, user.getName())
              : "user %s makes the scheduled backups, and must be able to write to %s: %s"
                  .formatted(user.getName(), address, result.reason()));
    }
  }

  private static ConfigListEditor editor(List<ConfigSourceFile> sources) {
    return new ConfigListEditor(sources, "repositories", "name");
  }
}
