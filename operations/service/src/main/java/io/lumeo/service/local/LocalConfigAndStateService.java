package io.lumeo.service.local;

import io.lumeo.agent.StateBackupArchive;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.settings.PolicySettings;
import io.lumeo.configuration.syntax.ConfigError;
import io.lumeo.policies.RetentionPolicy;
import io.lumeo.service.config.ConfigurationChecker;
import io.lumeo.state.StateDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Validates and activates the configuration files on this machine, and backs up and restores them
/// with the state database and the audit log.
public record LocalConfigAndStateService(LocalServiceContext context) {

  /// The contents of a valid configuration.
  ///
  /// @param retention the rules in force for each policy, copy and backup, including defaults
  public record ConfigurationSummary(
      String file,
      int hosts,
      int policies,
      int growthRules,
      int channels,
      int reports,
      List<String> retention) {
    static ConfigurationSummary of(Path file, Configuration configuration) {
      return new ConfigurationSummary(
          file.toString(),
          configuration.hosts().size(),
          configuration.policies().size(),
          configuration.growth().size(),
          configuration.channels().size(),
          configuration.reports().size(),
          configuration.policies().stream().flatMap(ConfigurationSummary::retentionOf).toList());
    }

    private static Stream<String> retentionOf(PolicySettings policy) {
      var rules = new LinkedHashMap<String, RetentionPolicy>();
      rules.put("", policy.retention());
      policy.copies().forEach(it -> rules.put(" on " + it.to(), it.retention()));
      policy.backups().forEach(it -> rules.put(" in backup " + it.name(), it.retention()));
      return rules.entrySet().stream()
          .map(it ->
              "policy '%s' keeps%s: %s"
                  .formatted(
                      policy.id(), it.getKey(), String.join(", ", it.getValue().describe())));
    }

    public String message() {
      var counts =
          "%s is valid: %s, %s, %s, %s, %s"
              .formatted(
                  file,
                  HumanFormat.count(hosts, "system"),
                  HumanFormat.count(policies, "policy"),
                  HumanFormat.count(growthRules, "growth rule"),
                  HumanFormat.count(channels, "channel"),
                  HumanFormat.count(reports, "report"));
      return counts + retention.stream().map(line -> "\n" + line).collect(Collectors.joining());
    }
  }

  /// The result of a state backup.
  public record StateBackupResult(String archive, int files, long sizeBytes) {}

  /// The result of a state restore.
  ///
  /// @param replacedFiles the new paths of the replaced files
  public record StateRestoreResult(String configuration, int files, List<String> replacedFiles) {}

  /// Validates the files, and checks policies, growth rules and trim schedules against their
  /// systems.
  ///
  /// @param errors receives all errors before the first is thrown
  public ConfigurationSummary check(Consumer<List<ConfigError>> errors) throws IOException {
    var file = context.file();
    return switch (new ConfigurationReader().read(file.sources())) {
      case ConfigParseResult.Valid(var configuration) -> {
        new ConfigurationChecker(context)
            .checkAll(configuration, Optional.empty())
            .forEach(context::warn);
        yield ConfigurationSummary.of(file.path(), configuration);
      }
      case ConfigParseResult.Invalid(var found) -> {
        errors.accept(found);
        throw file.invalid(found);
      }
    };
  }

  /// The main file.
  ///
  /// @throws IOException if the selected directory has no pool or is untrusted
  public Path path() throws IOException {
    return context.file().path();
  }

  /// Activates the files as they are. Only obstacles that the active version lacks prevent that.
  ///
  /// @return the active version; empty if a dry run would change it
  public Optional<Version> apply(String reason) throws IOException {
    var store = context.configurationStore("");
    var configuration = store.parse(store.sources());
    new ConfigurationChecker(context)
        .checkAll(configuration, store.lastApplied(configuration))
        .forEach(context::warn);
    return context.dryRun()
        ? store.latestIfSame(store.sources())
        : Optional.of(store.apply(reason));
  }

  /// Writes a new archive. The agent may keep running.
  ///
  /// @throws IOException if the file exists or cannot be written, or the state cannot be read
  public StateBackupResult backUp(Path file) throws IOException {
    if (Files.exists(file)) {
      throw new StorageException.AlreadyExists(
          "%s already exists; choose another name".formatted(file));
    }
    var source = context.file();
    var archive =
        StateBackupArchive.backUp(
            source.path(), source.read(), context.environment().secrets(), file);
    return new StateBackupResult(file.toString(), archive.files(), archive.bytes());
  }

  /// Restores an archive, after confirmation. The agent must be stopped.
  ///
  /// @param keep whether to keep the current configuration
  /// @throws IOException if the archive is missing or damaged, the state is in use, or the caller
  ///   declines
  public StateRestoreResult restore(Path file, boolean keep) throws IOException {
    context.requireNoDryRun("restoring the state");
    if (Files.notExists(file)) {
      throw new StorageException.NotFound("archive %s does not exist".formatted(file));
    }
    var archived = StateBackupArchive.verify(file);
    var checked = keep ? archived.into(context.configuration()) : archived;
    var state = context.environment().stateLocation(checked.configuration());
    var writer = StateDatabase.ownerPid(state);
    if (writer.isPresent()) {
      throw new StorageException.Busy(
          "%s is in use by process %d; stop that process first"
              .formatted(state, writer.getAsLong()));
    }
    var main = context.file().path();
    context.confirm("Lumeo's current state will be replaced by %s".formatted(file));
    var now = context.now();
    var done = StateBackupArchive.restore(checked, main, context.environment().secrets(), now);
    var aside = done.putAside().stream().map(Path::toString).toList();
    return new StateRestoreResult(main.toString(), done.files(), aside);
  }
}
