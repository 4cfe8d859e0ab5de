package io.lumeo.service.backup;

import io.lumeo.agent.backup.RepositorySession;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.common.text.YamlWriter;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.ConfigurationImporter;
import io.lumeo.configuration.HostAccessSettings;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.copies.backup.RecoveryManifest;
import io.lumeo.copies.objects.ObjectStores;
import io.lumeo.service.config.ConfigurationFile;
import io.lumeo.service.config.FileConfigurationStore;
import io.lumeo.service.config.PoolConfigFiles;
import io.lumeo.service.local.HostResolver;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.naming.StorageAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The planned import of a backup's configuration into the one that covers the recovery's target.
///
/// @param before the files as they are now
/// @param system the target's name in the result
/// @param isSystemWide whether a pool returns to its directory in the machine's default
///   configuration, as with the packaged server
/// @param credentials of the repository that is being read, if the configuration has it
record ConfigurationRecovery(
    LocalServiceContext context,
    Path file,
    List<ConfigSourceFile> before,
    ConfigurationImporter.ImportResult result,
    String system,
    boolean isSystemWide,
    Optional<RepositorySpec> credentials,
    Path secrets) {
  private static final String LOCAL = "local";
  private static final String NEW_POOL = "pool";

  /// Plans the import. The target's pool need not exist yet.
  static ConfigurationRecovery plan(
      LocalServiceContext context,
      RepositorySession session,
      RecoveryManifest manifest,
      SnapshotCopyDestination target)
      throws IOException {
    var importer = new ConfigurationImporter(manifest.configuration(), manifest.system());
    var host =
        target.needsPool()
            ? HostResolver.inDirectory(
                LOCAL, StorageAddress.directoryOf(target.system()).orElseThrow())
            : context.open(target.system()).host().settings();
    var directory =
        host.location().selectingDirectory().map(path -> path.toAbsolutePath().normalize());
    var defaults =
        ConfigurationFile.of(context.selector().configuration(), context.environment())
            .path()
            .toAbsolutePath();
    boolean isSystemWide =
        directory.isPresent()
            && directory.equals(importer.poolDirectory())
            && defaults.toString().equals(manifest.configurationFile())
            && Files.exists(defaults);
    var covering =
        target.needsPool()
            ? Optional.<Path>empty()
            : context.findConfiguration(target.system()).flatMap(Configuration::file);
    var file =
        isSystemWide
            ? defaults
            : covering
                .or(() -> directory.map(pool -> pool.resolve(PoolConfigFiles.FILE)))
                .orElse(defaults);
    var before =
        Files.exists(file)
            ? new ConfigurationDirectory(file).read()
            : List.of(
                new ConfigSourceFile(
                    PoolConfigFiles.FILE,
                    directory
                        .map(PoolConfigFiles::initialText)
                        .orElse(
                            "state: %s\n"
                                .formatted(
                                    YamlWriter.quoted(
                                        context.stateDirectory(target.system()).toString())))));
    var state = new ConfigurationFile(file).parse(before).state();
    if (!isSystemWide) {
      var there = target.needsPool() ? null : target.open(context);
      importer.moveSystem(host, there == null ? NEW_POOL : there.inventory().nameOf(there.pool()));
    }
    importer.moveState(state);
    var secrets = state.resolve("repository-" + session.id().substring(0, 16));
    // The credentials of a REST server may have been part of its address.
    Function<String, Optional<String>> environment =
        ObjectStores.isRestServer(session.address())
            ? RepositorySession.environment(session.settings(), context.secrets())
            : context.secrets()::variable;
    var spec =
        RepositorySpec.of("restored", session.address(), session.password(), null, environment);
    boolean hasRepository =
        importer.moveRepository(manifest.repository(), spec.address(), spec.accessKeys(secrets));
    return new ConfigurationRecovery(
        context,
        file,
        before,
        importer.importInto(before),
        isSystemWide ? manifest.system() : host.name(),
        isSystemWide,
        Optional.of(spec).filter(_ -> hasRepository),
        secrets);
  }

  /// Validates the result.
  Configuration parse() throws StorageException {
    return new ConfigurationFile(file).parse(result.sources()).withFile(file);
  }

  /// The added settings that an administrator must approve.
  List<String> accessSettings() {
    return HostAccessSettings.describe(before, result.sources());
  }

  /// The secrets that the user must supply, each with a comment that names its setting.
  List<String> missingSecrets() {
    return result.secrets().entrySet().stream()
        .filter(secret ->
            !secret.getKey().startsWith(secrets.toString())
                && (secret.getKey().startsWith("env:") || !Files.exists(Path.of(secret.getKey()))))
        .map(secret -> HumanFormat.escape("%s # %s".formatted(secret.getKey(), secret.getValue())))
        .toList();
  }

  /// Without an agent, only the files are written: a state database that root created might be
  /// closed to the server.
  void install() throws IOException {
    var configuration = parse();
    if (credentials.isPresent()) {
      credentials.get().writeSecrets(secrets);
      RepositoryConfigEditor.grantToServer(
          credentials.get().address(), configuration.state(), context::warn);
    }
    if (context.hasAgent(configuration)) {
      new FileConfigurationStore(context.environment(), new ConfigurationFile(file))
          .replace(before, result.sources(), "restore from a backup");
    } else {
      new ConfigurationDirectory(file).replace(result.sources());
    }
  }
}
