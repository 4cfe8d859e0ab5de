package io.lumeo.service.backup;

import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.configuration.ConfigListEditor;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.copies.backup.BackupCatalog;
import io.lumeo.copies.restic.ResticRepository;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;

/// Adds and removes named repositories. Their secrets go to private files in the state directory,
/// which outlast them: one may be the last copy of a password.
record RepositoryConfigEditor(ServiceContext context) {
  RepositoryView add(RepositorySpec spec, String reason)
      throws StorageSystemException, IOException {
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
        throw new StorageSystemException.AlreadyExists(
            "repository '%s' already exists; choose another name".formatted(spec.name()));
      }
      var preview = editor(store.sources()).add(keys);
      store.parse(preview);
      store.checkWritable(preview);
      if (ResticRepository.exists(session.store())) {
        session.repository();
      } else if (session.catalog().requireExpected(session.store()).isEmpty()
          && !context.dryRun()) {
        session.create(context::warn);
      }
      if (!context.dryRun()) {
        session.trust();
        spec.writeSecrets(secrets);
        synchronized (store.monitor()) {
          var before = store.sources();
          store.replace(
              before,
              editor(before).add(keys),
              reason.isEmpty() ? "add repository '%s'".formatted(spec.name()) : reason);
        }
      }
      return new RepositoryView(spec.name(), session.address(), List.of(), true);
    }
  }

  RepositoryView remove(String name, String reason) throws StorageSystemException, IOException {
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
        throw new StorageSystemException.Refused(
            "repository '%s' is used by the policies %s; change or remove them first"
                .formatted(name, String.join(", ", view.policies())));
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

  private static ConfigListEditor editor(List<ConfigSourceFile> sources) {
    return new ConfigListEditor(sources, "repositories", "name");
  }
}
